import { BackupError } from '../../errors';
import type { JsonObject } from '../../model';
import { serverRules } from '../../nats/api/serverRules';
import type { SeenMirror } from '../../recoveryResults';
import type { PlannedStream, RestoreRequest } from '../restore/restorePlan';
import { groupDigits } from '../../util/groupDigits';

/** What somebody wants of a mirror. */
export interface WantedPromotion {
  /** The name under which its messages go on: that of its origin, or its own. */
  as: string;
  /** Instead of those that the origin takes, as far as that is seen. */
  subjects?: string[];
  /** Names that were typed, or repeated: of what is given up, and of the mirror where that itself is changed. */
  confirmed: string[];
  /** Streams that may be deleted although the cluster does not report them as lost. */
  assumeLost?: string[];
}

/** How a mirror takes the place of its origin. */
export type Promotion =
  /** It is updated, and a stream of its own at once. */
  | { way: 'update'; subjects: string[] }
  /** It is backed up, and restored so. */
  | { way: 'copy'; restore: RestoreOfCopy };

type RestoreOfCopy = Pick<RestoreRequest, 'renameTo' | 'overrides' | 'cleanUp' | 'assumeLost'> & {
  existing: 'fail' | 'replace';
};

/** The names under which work can go on; the first one costs others the least. */
export function namesToGoOn({ name, origin, originIs, serverVersion }: SeenMirror): string[] {
  const canBeItself = originIs !== 'lost' || serverRules(serverVersion).mirrorsBecomeStreams;
  return [...new Set([origin, ...(canBeItself ? [name] : [])])];
}

/**
 * Decides by what was seen. Asks nobody.
 *
 * @throws BackupError where nothing is lost, or something would be; `confirmationRequired` for a name that is not confirmed
 */
export function decidePromotion(seen: SeenMirror, wanted: WantedPromotion): Promotion {
  const { name, origin, originIs, serverVersion: version } = seen;
  const { as, confirmed } = wanted;
  const subjects = wanted.subjects ?? seen.subjects;
  assertNeeded(seen);
  if (subjects.length === 0) {
    const text = `Nothing tells which subjects ${origin} takes: mirror ${name} has no message. Name them.`;
    throw new BackupError('invalidOption', text, { option: 'subjects' });
  }
  const isItself = as === name;
  if (!isItself && as !== origin) {
    const text = `The option "as" must be ${origin}, for a copy in its place, or ${name}, for the mirror itself.`;
    throw new BackupError('invalidOption', text, { option: 'as' });
  }
  if (!namesToGoOn(seen).includes(as)) {
    const text = `nats-server ${version} cannot make mirror ${name} a stream of its own. Let it go on as ${origin}.`;
    throw new BackupError('notSupported', text, { option: 'as' });
  }
  const touched = [...(originIs === 'lost' ? [origin] : []), ...(isItself ? [name] : [])];
  for (const each of touched) if (!confirmed.includes(each)) throw notConfirmed(seen, each);
  if (isItself && serverRules(version).mirrorsBecomeStreams) return { way: 'update', subjects };
  const isReplaced = isItself || originIs === 'lost';
  return {
    way: 'copy',
    restore: {
      ...(isItself ? {} : { renameTo: { [name]: as } }),
      existing: isReplaced ? 'replace' : 'fail',
      overrides: { config: ofItsOwn(seen, subjects) },
      cleanUp: [as],
      ...(wanted.assumeLost && { assumeLost: wanted.assumeLost }),
    },
  };
}

/**
 * To be asked of the plan of a copy that nobody looks at before it is carried out.
 *
 * @throws BackupError `changedMeanwhile` where the lost origin answers by now, and would be replaced as any other stream
 */
export function assertStillLost({ originIs, origin }: SeenMirror, planned: readonly PlannedStream[]): void {
  const answers = planned.some(
    ({ name, action, unanswered }) => name === origin && action === 'replace' && !unanswered,
  );
  if (originIs !== 'lost' || !answers) return;
  throw new BackupError('changedMeanwhile', `Stream ${origin} answers again, and was left as it is. Look at it first.`);
}

/** What is otherwise in the configuration of a mirror once it is a stream of its own; null takes a field away. */
export function ofItsOwn({ isDirect, origin }: SeenMirror, subjects: string[]): JsonObject {
  return {
    ...{ mirror: null, mirror_direct: null, subjects },
    ...(isDirect ? { allow_direct: true } : {}),
    // Clients of a bucket purge with a header that a mirror need not allow.
    ...(/^(KV|OBJ)_/.test(origin) ? { allow_rollup_hdrs: true } : {}),
  };
}

function assertNeeded({ name, origin, originIs, hearsOrigin, lag }: SeenMirror): void {
  if (originIs === 'there') {
    const text = `Stream ${origin} is not lost, so that its mirror ${name} need not take its place.`;
    throw new BackupError('streamExists', text, { option: 'stream' });
  }
  if (hearsOrigin !== true || lag === 0) return;
  const text = `${name} still reads ${origin}, and lacks ${groupDigits(lag)} of its messages. Wait until it has them.`;
  throw new BackupError('changedMeanwhile', text);
}

function notConfirmed({ name }: SeenMirror, stream: string): BackupError {
  const what = stream === name ? `permanently stops its mirroring` : `deletes stream ${stream} without a safety backup`;
  const text = `Promoting mirror ${name} ${what}. Name ${stream} in the option "confirm".`;
  return new BackupError('confirmationRequired', text, { option: 'confirm' });
}
