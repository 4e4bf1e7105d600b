import { BackupError } from '../../../errors';
import type { JsonObject } from '../../../model';
import { serverRules } from '../../../nats/api/serverRules';
import type { SeenMirror } from '../../../results/recoveryResults';
import type { RestoreResult } from '../../../results/runResults';
import { groupDigits } from '../../../util/text/format';
import { optionName } from '../../../util/userTerms';
import type { PlannedStream, RestorePlan, RestoreRequest } from '../../restore/plan/restorePlan';
import { assertSameServerIdentity } from '../../server/knownServer';
import { describeUnusableBucket, findUsableBucketName } from './bucketMirror';
import type { MirrorOnServer } from './inspectMirror';

/** Options for promoting a mirror. */
export interface MirrorPromotionOptions {
  /** Name of the promoted stream: either the origin's name or the mirror's own. */
  as: string;
  /** Subjects of the promoted stream. Default: the origin's subjects, as far as they can be determined. */
  subjects?: string[];
  /** Stream names that the user confirmed: the lost origin if it is deleted, and the mirror if it is changed. */
  confirmed: string[];
  /** Streams that may be deleted although the cluster does not report them as lost. */
  assumeLost?: string[];
}

/** How a mirror replaces its origin. */
type Promotion =
  /** The mirror is updated in place and immediately becomes a regular stream. */
  | { way: 'update'; subjects: string[] }
  /** The mirror is backed up, then restored with these options. */
  | { way: 'copy'; restore: CopyRestoreOptions };

export type CopyRestoreOptions = Pick<
  RestoreRequest,
  'renameTo' | 'overrides' | 'confirmedDeletions' | 'assumeLost'
> & {
  existing: 'fail' | 'replace';
};

/** Returns the names to offer for the promoted stream. The first is the least disruptive for clients. */
export function listPromotedNameChoices(mirror: SeenMirror): string[] {
  const names = listPossibleNames(mirror);
  const bucketName = findUsableBucketName(mirror);
  return bucketName !== undefined && names.includes(bucketName) ? [bucketName] : names;
}

function listPossibleNames({ name, origin, originIs, serverVersion }: SeenMirror): string[] {
  if (originIs === 'reset') return [origin];
  const canKeepName = originIs !== 'lost' || serverRules(serverVersion).supportsMirrorPromotion;
  return [...new Set([origin, ...(canKeepName ? [name] : [])])];
}

/**
 * Decides how to promote a mirror, based on its inspected state. Sends no requests.
 *
 * @throws BackupError if the origin is not lost or the promotion would lose messages; `confirmationRequired` if a name
 * is not confirmed.
 */
export function decidePromotion(mirrorStatus: SeenMirror, options: MirrorPromotionOptions): Promotion {
  const { name, origin, originIs, serverVersion: version } = mirrorStatus;
  const { as, confirmed } = options;
  const subjects = options.subjects ?? mirrorStatus.subjects;
  assertPromotable(mirrorStatus);
  if (subjects.length === 0) {
    const text = `Cannot infer the subjects of ${origin} because mirror ${name} is empty, or has too many subjects to list from this server. Specify the subjects.`;
    throw new BackupError('invalidOption', text, { option: 'subjects' });
  }
  const keepsName = as === name;
  if (!keepsName && as !== origin) {
    const text = `The option ${optionName('as')} must be ${origin} (to replace the origin with a copy) or ${name} (to promote the mirror itself).`;
    throw new BackupError('invalidOption', text, { option: 'as' });
  }
  if (!listPossibleNames(mirrorStatus).includes(as)) {
    const reason =
      originIs === 'reset'
        ? `Stream ${origin} still uses its subjects`
        : `nats-server ${version} cannot convert mirror ${name} to a regular stream`;
    const text = `${reason}. Promote it under the name ${origin}.`;
    throw new BackupError('notSupported', text, { option: 'as' });
  }
  const replacesOrigin = originIs === 'lost' || originIs === 'reset';
  const affected = [...(replacesOrigin ? [origin] : []), ...(keepsName ? [name] : [])];
  for (const each of affected) if (!confirmed.includes(each)) throw notConfirmedError(mirrorStatus, each);
  if (keepsName && serverRules(version).supportsMirrorPromotion) return { way: 'update', subjects };
  const isReplaced = keepsName || replacesOrigin;
  return {
    way: 'copy',
    restore: {
      ...(keepsName ? {} : { renameTo: { [name]: as } }),
      existing: isReplaced ? 'replace' : 'fail',
      overrides: { config: buildPromotionOverrides(mirrorStatus, subjects) },
      confirmedDeletions: [as],
      ...(options.assumeLost && { assumeLost: options.assumeLost }),
    },
  };
}

/**
 * Checks that a mirror's origin is still lost. Call this with the restore plan for promoting a mirror by copying, if
 * the user does not review that plan.
 *
 * @throws BackupError `changedMeanwhile` if the origin is available again and would be replaced like any other stream.
 */
function assertOriginStillLost({ originIs, origin }: SeenMirror, planned: readonly PlannedStream[]): void {
  const isOriginAvailable = planned.some(
    ({ name, action, unanswered }) => name === origin && action === 'replace' && !unanswered,
  );
  if (originIs !== 'lost' || !isOriginAvailable) return;
  throw new BackupError(
    'changedMeanwhile',
    `Stream ${origin} is available again and is unchanged. Inspect it before you try again.`,
  );
}

/** Adds a warning to the result of a promotion that left a bucket which clients cannot use. */
export function withPromotionWarnings(result: RestoreResult, mirror: SeenMirror, as: string): RestoreResult {
  const added = describeUnusableBucket(mirror, as);
  if (added.length === 0) return result;
  return {
    ...result,
    streams: result.streams.map((each) => ({ ...each, warnings: [...(each.warnings ?? []), ...added] })),
  };
}

/** Returns the configuration overrides that turn a mirror into a regular stream. A null value removes the field. */
export function buildPromotionOverrides({ isDirect, origin }: SeenMirror, subjects: string[]): JsonObject {
  return {
    mirror: null,
    mirror_direct: null,
    subjects,
    ...(isDirect ? { allow_direct: true } : {}),
    // Key-value and object store clients purge with a rollup header, which a mirror does not necessarily allow.
    ...(/^(KV|OBJ)_/.test(origin) ? { allow_rollup_hdrs: true } : {}),
  };
}

function assertPromotable({ name, origin, originIs, hearsOrigin, lag }: SeenMirror): void {
  if (originIs === 'there') {
    const text = `Stream ${origin} is not lost, so its mirror ${name} does not need to be promoted.`;
    throw new BackupError('streamExists', text, { option: 'stream' });
  }
  if (hearsOrigin !== true || lag === 0) return;
  const text = `${name} is still mirroring ${origin} and is missing ${groupDigits(lag)} of its messages. Wait until it has caught up.`;
  throw new BackupError('changedMeanwhile', text);
}

function notConfirmedError({ name, originIs }: SeenMirror, stream: string): BackupError {
  const consequence =
    stream === name
      ? `permanently stops its mirroring`
      : `deletes stream ${stream} ${originIs === 'reset' ? 'after' : 'without'} a safety backup`;
  const text = `Promoting mirror ${name} ${consequence}. Specify ${stream} in the option ${optionName('confirm')}.`;
  return new BackupError('confirmationRequired', text, { option: 'confirm' });
}

/**
 * Checks that the plan for copying a mirror is for the inspected server, and that the origin has not returned.
 *
 * @throws BackupError `changedMeanwhile`
 */
export function assertPromotionPlanHolds(mirror: MirrorOnServer, plan: RestorePlan): void {
  if (mirror.server !== undefined) assertSameServerIdentity(plan.context, mirror.server, plan.server);
  assertOriginStillLost(mirror, plan.streams);
}
