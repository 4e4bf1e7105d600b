import { basename } from 'node:path';
import { BackupError, fromPlainError } from '../../../errors';
import { assertWritable } from '../../../nats/connection/readOnly';
import { createSafetyMergeStep, stepsFieldOf, type NextStep } from '../../../nextStep';
import type { StreamRestoreResult } from '../../../results/runResults';
import { neverAborted } from '../../../util/async/abort';
import { isInsideFolder } from '../../../util/paths';
import type { OperationContext } from '../../run/operationContext';
import { recordStreamChanges } from '../../safety/createSafetyBackup';
import { describeFence, guardsPlainRestore, type FoundFence } from '../../journal/fenceState';
import { SwapGuard } from '../../safety/swapGuard';
import { findAssignedStream } from '../../server/findAssignedStream';
import { continueAfterOutage, withApi } from '../../server/withApi';
import { checkEarlierUpload } from '../plan/partialStreams';
import { createFailedResult, type PlannedStream, type RestorePlan } from '../plan/restorePlan';
import { awaitEndOfRestore } from '../upload/attempts/removeUpload';
import { deleteClosedUpload } from './deleteClosedUpload';
import { buildReplacement, listFenceSteps, type ReplaceRequest } from './replaceStream';
import { buildRestoreObservations } from './restoreObservations';
import { findReasonToStayClosed } from './rollback';
import { uploadClosed } from './uploadClosed';

/** Restores a missing stream with the second half of the closed swap. */
export async function restoreMissingStream(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  assertWritable(request.settings);
  const { name, upload, isRepair } = planned;
  const { server } = plan;
  const target = { ...request, server };
  // The guard accepts any server at the same address, as after a deletion.
  await continueAfterOutage(target, ctx.emit, () => withApi(target, ctx.signal, () => Promise.resolve()));
  const guard = new SwapGuard(target, name, ctx);
  const time = Date.now();
  const observe = (uploaded: StreamRestoreResult) => buildRestoreObservations([planned], [uploaded], time);
  /** The earlier operation whose safety backup has messages that this restore may lack. */
  let stranded: FoundFence | undefined;
  const prepare = async () => {
    if (guard.fence === undefined) await guard.acquireFence(upload?.config ?? { name }, 'missing');
    if (request.followsDeletion === true) await deleteClosedUpload(guard, ctx);
    else if (guard.isFenceInherited && guard.fence?.current?.state.safetyBackup) stranded = guard.fence.current;
    else if (planned.discardsUpload) await discardEarlierUpload(guard, planned, ctx);
    if (stranded && isRepair) throw new BackupError('notSupported', `${describeFence(stranded)} Resolve it first.`);
  };
  let result: StreamRestoreResult;
  try {
    if (isRepair) {
      const replacement = buildReplacement({ plan, planned });
      // A repair must also work from a read-only location.
      await guard.beginRecord({ kind: 'replace', server, replacement, isRepair }).catch(() => undefined);
      await guard.markDeleted();
    }
    await continueAfterOutage(target, ctx.emit, prepare);
    result = await uploadClosed({ request, plan, planned, guard, observe }, ctx);
  } catch (thrown) {
    result = createFailedResult(planned, thrown);
  }
  if (result.actual === undefined) return await endFailedRestore(guard, planned, result, ctx);
  server.evidence?.plainRestore?.restored.add(name);
  await recordStreamChanges(request, plan, observe(result));
  const warnings = await guard.end();
  const nextSteps = [...(result.nextSteps ?? []), ...warnings.map(({ text }) => text)];
  result = { ...result, ...stepsFieldOf([result, ...listFenceSteps(planned, warnings)]) };
  const savedIn = stranded?.state.safetyBackup?.path;
  const isRepeated = plan.repeated?.some(({ folder }) => basename(folder) === stranded?.state.operation);
  if (stranded && !isRepeated && savedIn !== undefined && !isInsideFolder(savedIn, upload?.source.archivePath ?? '')) {
    nextSteps.push(`${describeFence(stranded)} That backup may have messages that the stream lacks.`);
    result = { ...result, steps: [...(result.steps ?? []), createSafetyMergeStep(name, savedIn)] };
  }
  return { ...result, ...(nextSteps.length > 0 && { nextSteps }) };
}

/** Deletes the closed upload of a plain restore whose fence the guard has taken over. The plan may be minutes old. */
async function discardEarlierUpload(guard: SwapGuard, planned: PlannedStream, ctx: OperationContext): Promise<void> {
  const { fence, target } = guard;
  if (fence === undefined || planned.upload === undefined || !guardsPlainRestore(fence.current)) return;
  const { upload } = planned;
  await withApi(target, ctx.signal, async (api) => {
    // A client could otherwise open the upload just before its deletion.
    if (!fence.isRaised) guard.isFenceInherited = await fence.raise(api, upload.config);
    const { error } = await checkEarlierUpload(api, planned);
    if (error !== undefined) throw fromPlainError(error);
    // The timeout of the killed upload would make a cluster delete the next one.
    if (api.clustered && fence.current?.state.phase === 'uploading')
      await awaitEndOfRestore(api, upload, { mayBeHidden: true });
  });
  await deleteClosedUpload(guard, ctx);
}

async function endFailedRestore(
  guard: SwapGuard,
  planned: PlannedStream,
  result: StreamRestoreResult,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  // During an outage, each step below waits for its own timeout.
  ctx.slot?.release();
  const reason = findReasonToStayClosed(planned, result, guard);
  const staysClosed = reason !== undefined && !(await guard.isTakenOver());
  let { leftBehind } = result;
  try {
    if (leftBehind !== 'nothing') {
      await deleteClosedUpload(guard, ctx);
      if (!(await withApi(guard.target, neverAborted, (api) => findAssignedStream(api, guard.stream))))
        leftBehind = 'nothing';
    }
    await (staysClosed ? guard.interrupt() : guard.end({ keepsFence: guard.isFenceInherited }));
  } catch {
    await guard.interrupt();
  }
  if (!staysClosed) return { ...result, leftBehind };
  const { stream, target } = guard;
  const steps: NextStep[] = [{ kind: 'resolve', stream, resolution: 'finish', location: target.safetyFolder }];
  return { ...result, leftBehind, nextSteps: [...(result.nextSteps ?? []), reason], ...(guard.hasRecord && { steps }) };
}
