import { rename } from 'node:fs/promises';
import { inspectSource } from '../../../../backupSet/read/inspectSource';
import type { SourceStream } from '../../../../backupSet/read/source';
import { originStreamNamesOf } from '../../../../config/names/origins';
import {
  BackupError,
  isCancelled,
  isDamageCode,
  toPlainError,
  type ErrorCode,
  type PlainError,
} from '../../../../errors';
import { bigintOf } from '../../../../nats/api/replies';
import { optionName } from '../../../../util/userTerms';
import { canContinueFromMirror, findMirrorObstacle } from '../../../repairPlan/selectMirror';
import type { OperationContext } from '../../../run/operationContext';
import { isOutage } from '../../../server/outages';
import { withApi } from '../../../server/withApi';
import type { OpenedBackup } from '../../../source/openBackup';
import { resolveNextSequence, type NextSequence } from '../../rewrite/nextSequence';
import {
  discardRestorePlan,
  mirrorReportOf,
  rejectPlannedStream,
  withAdvice,
  type MirrorBackup,
  type PlannedStream,
  type RestorePlan,
  type RestoreRequest,
} from '../restorePlan';
import {
  adviseOnUnusedMirror,
  describeRestoredTail,
  mirrorObstacles,
  postponedByMirrorError,
  type UnusedMirror,
} from './describeMirror';
import { withPlanningBackup } from './withPlanningBackup';
import { toMergedArchive } from './writeMergedArchive';

/** A mirror cannot be backed up. With the code `notSupported`, the server cannot take its snapshot, as of one in memory before 2.15. */
class MirrorBackupError extends BackupError {}

/**
 * Plans a restore with a temporary backup of each mirror that the request names. A mirror that cannot be used keeps no stream
 * from being repaired, unless the user has requested it or the cause can pass. A repair would close the loss, so that its repeat
 * would no longer read the mirror.
 *
 * @throws BackupError `invalidOption` if a requested mirror does not fit the backup; an error of `createPlan`.
 */
export async function planWithMirrors(
  request: RestoreRequest,
  backup: OpenedBackup,
  createPlan: (request: RestoreRequest) => Promise<RestorePlan>,
  ctx: OperationContext,
): Promise<RestorePlan> {
  if (request.fromMirror !== undefined)
    return await planRequested(request, request.fromMirror, backup, createPlan, ctx);
  const { mirrors, unused } = await backUpMirrors(request, backup, ctx);
  if (mirrors.size + unused.size === 0) return await createPlan(request);
  let plan = await createPlan({ ...request, mirrors });
  const refusals = plan.streams.flatMap(({ name, error }) => {
    const mirror = mirrors.get(name)?.archive.stream;
    return error && mirror && !isDamageCode(error.code) ? { name, mirror, error } : [];
  });
  if (refusals.length > 0) {
    await discardRestorePlan({ streams: plan.streams.map(withoutMirrorBackup) });
    for (const { name, mirror, error } of refusals) {
      mirrors.delete(name);
      const config = error.steps?.find((step) => step.kind === 'restore')?.config;
      unused.set(name, { name: mirror, cause: error, ...(config && { config }) });
    }
    plan = await createPlan({ ...request, mirrors });
  }
  const advise = (planned: PlannedStream) => {
    const { name = '', doubt } = mirrorReportOf(planned) ?? {};
    const mirror = doubt ? { name, obstacle: doubt } : unused.get(planned.name);
    if (planned.action === 'refused') return planned;
    if (mirror && 'cause' in mirror && canPass(mirror.cause))
      return rejectPlannedStream(planned, postponedByMirrorError(planned.name, mirror, backup.path));
    return mirror ? withAdvice(planned, adviseOnUnusedMirror(planned.name, mirror, backup.path)) : withTail(planned);
  };
  return { ...plan, streams: plan.streams.map(advise) };
}

function canPass(error: PlainError): boolean {
  return isOutage(error) || ['diskFull', 'fileAccess', 'outOfResources'].includes(error.code);
}

/** Returns a stream whose plan can be discarded while a later plan still needs the backup of its mirror. */
export function withoutMirrorBackup(planned: PlannedStream): PlannedStream {
  const { merge } = planned;
  return merge ? { ...planned, merge: { ...merge, options: { ...merge.options, mirrors: undefined } } } : planned;
}

function withTail(planned: PlannedStream): PlannedStream {
  return planned.merge ? planned : { ...planned, warnings: [...planned.warnings, ...describeRestoredTail(planned)] };
}

/** Backs up the mirrors that a repair has chosen. Both results are keyed by the name of the origin. */
async function backUpMirrors(
  request: RestoreRequest,
  backup: OpenedBackup,
  ctx: OperationContext,
): Promise<{ mirrors: Map<string, MirrorBackup>; unused: Map<string, UnusedMirror> }> {
  const mirrors = new Map(request.mirrors);
  const unused = new Map<string, UnusedMirror>();
  // The stream is paused, and its first plan has decided.
  if (request.liveBackup !== undefined) return { mirrors, unused };
  for (const stream of request.streams ?? []) {
    const { name, obstacle, isProven = false } = request.repairs?.get(stream)?.mirror ?? {};
    if (name === undefined) continue;
    const saved = await findSavedStream(backup, stream, request.streams, ctx.signal);
    try {
      if (obstacle || !canContinueFromMirror(saved?.config))
        unused.set(stream, { name, obstacle: obstacle ?? 'unmergeable' });
      else mirrors.set(stream, await backUpMirror(request, name, !isProven, backup, ctx));
    } catch (error) {
      if (isCancelled(error)) throw error;
      const cause = toPlainError(error);
      unused.set(stream, {
        name,
        cause,
        isUnsupported: error instanceof MirrorBackupError && cause.code === 'notSupported',
      });
    }
  }
  return { mirrors, unused };
}

async function findSavedStream(
  backup: OpenedBackup,
  name: string,
  selected: readonly string[] | undefined,
  signal: AbortSignal,
): Promise<SourceStream | undefined> {
  return (await backup.inspect(selected, signal)).streams.find((each) => each.name === name);
}

/** Takes a temporary backup of a mirror. Its archive belongs to `owner`. */
async function backUpMirror(
  { settings, nextSequence }: RestoreRequest,
  stream: string,
  needsProof: boolean,
  owner: OpenedBackup,
  ctx: OperationContext,
): Promise<MirrorBackup> {
  const refuse = (cause: string, code: ErrorCode = 'serverError') =>
    new MirrorBackupError(code, `Mirror ${stream} cannot be backed up. ${cause}`);
  return await withPlanningBackup({ settings, stream, refuse }, ctx, async (folder) => {
    const [saved] = (await inspectSource(folder, ctx.signal)).streams;
    if (saved === undefined) throw refuse('The server cannot take a snapshot of it.');
    assertEndsBefore(resolveNextSequence(nextSequence), saved);
    const archive = toMergedArchive(saved);
    const file = await owner.createTemporaryFile(`write a temporary backup of stream ${stream}`);
    await rename(archive.archivePath, file.path);
    return { archive: { ...archive, archivePath: file.path, needsProof }, file };
  });
}

function assertEndsBefore(next: NextSequence | undefined, { name, state }: SourceStream): void {
  const lastSeq = bigintOf(state?.['last_seq']);
  if (!next?.isExact || next.seq > lastSeq) return;
  const text = `Mirror ${name} has reached sequence ${lastSeq}. Set ${optionName('nextSequence')} to auto or to a higher number.`;
  throw new BackupError('invalidOption', text, { option: 'nextSequence' });
}

/** Plans the merge of a mirror that the user has named. The plan needs no proof that it has copied the same stream. */
async function planRequested(
  request: RestoreRequest,
  name: string,
  backup: OpenedBackup,
  createPlan: (request: RestoreRequest) => Promise<RestorePlan>,
  ctx: OperationContext,
): Promise<RestorePlan> {
  const origin = await findRequestedOrigin(request, name, backup, ctx);
  const mirrors = new Map([[origin, await backUpMirror(request, name, false, backup, ctx)]]);
  const plan = await createPlan({ ...request, streams: [origin], mirrors });
  const review = (planned: PlannedStream) => {
    const { returned, doubt } = mirrorReportOf(planned) ?? {};
    if (doubt) return rejectPlannedStream(planned, unusableMirrorError(name, mirrorObstacles[doubt]));
    if (returned !== 0) return withTail(planned);
    return withAdvice(planned, {
      text: `Mirror ${name} has no message that can return between the backup and the stream.`,
    });
  };
  return { ...plan, streams: plan.streams.map(review) };
}

async function findRequestedOrigin(
  request: RestoreRequest,
  name: string,
  backup: OpenedBackup,
  { signal }: OperationContext,
): Promise<string> {
  if (request.existing !== 'merge')
    throw unusableMirrorError(
      name,
      `only a merge can add its messages to a backup. Set ${optionName('existing')} to merge`,
    );
  return await withApi(request, signal, async (api) => {
    const mirror = (await api.findStream(name))?.config;
    if (mirror === undefined) throw unusableMirrorError(name, 'it does not exist');
    const [origin] = mirror.mirror ? originStreamNamesOf(mirror) : [];
    if (origin === undefined) throw unusableMirrorError(name, 'it mirrors no stream of this account and domain');
    const saved = await findSavedStream(backup, origin, request.streams, signal);
    if (saved === undefined || request.streams?.some((each) => each !== origin))
      throw unusableMirrorError(name, `it mirrors ${origin}. Select only that stream, from a backup that has it`);
    const configs = [saved.config, (await api.findStream(origin))?.config];
    const obstacle = findMirrorObstacle(mirror) ?? (configs.every(canContinueFromMirror) ? undefined : 'unmergeable');
    if (obstacle) throw unusableMirrorError(name, mirrorObstacles[obstacle]);
    return origin;
  });
}

function unusableMirrorError(name: string, reason: string): BackupError {
  return new BackupError('invalidOption', `Mirror ${name} cannot be merged, because ${reason}.`, {
    option: 'fromMirror',
  });
}
