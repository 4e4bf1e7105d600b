import { BackupError, toPlainError } from '../../../errors';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { createSafetyMergeStep, type NextStep } from '../../../nextStep';
import type { ReplacedStream, StreamRestoreResult } from '../../../results/runResults';
import { neverAborted } from '../../../util/async/abort';
import { retry } from '../../../util/async/retry';
import { TakenOverError } from '../../journal/takeover';
import { withoutCancellation, type OperationContext } from '../../run/operationContext';
import { deleteLostStream } from '../../safety/deleteLostStream';
import { deleteStream, withDeleteLock } from '../../safety/deleteStreamIfUnchanged';
import { SafeDeletion } from '../../safety/safeDeletion';
import { readFingerprint, type StreamFingerprint } from '../../safety/streamFingerprint';
import type { SwapGuard } from '../../safety/swapGuard';
import { unavailableStreamError } from '../../server/findAssignedStream';
import { ServerMismatchError } from '../../server/knownServer';
import { isOutage } from '../../server/outages';
import { awaitStreamLeader, readAvailability } from '../../server/streamAvailability';
import { withApi } from '../../server/withApi';
import { startsWithArchiveData } from '../plan/archiveData';
import { describeMqttRestart } from '../plan/effects/mqttWarnings';
import type { EmptyOriginal, PlannedStream, PlannedUpload } from '../plan/restorePlan';
import { outlastFailedServer } from '../upload/attempts/hiddenReplicas';
import { awaitEndOfRestore, hasInputsOf, isDisposable, pauseAndDelete } from '../upload/attempts/removeUpload';
import { backUpAndDelete } from './backUpAndDelete';
import { deleteClosedUpload } from './deleteClosedUpload';
import {
  describeReadersAhead,
  findReasonToStayClosed,
  recreateEmptyStream,
  rollBackStream,
  type FailedUpload,
} from './rollback';

/** Maximum number of attempts to remove a half-created stream. */
const maxRemovals = 5;

const otherServerAdvice =
  'The context now connects to a different server, or to one that has lost its data. Check its address before you resolve the operation.';

/**
 * Puts a deleted stream back after the restore of its replacement failed. Ends or interrupts `deletion`.
 *
 * @returns Where the original stream is now, and what the rollback leaves for the user to do.
 */
export async function rollBackReplacement(
  planned: PlannedStream,
  result: StreamRestoreResult,
  deletion: SafeDeletion,
  ctx: OperationContext,
): Promise<{ now: ReplacedStream['now']; nextSteps: string[]; steps: NextStep[] }> {
  const { name, upload, emptyOriginal } = planned;
  const { guard } = deletion;
  const nextSteps: string[] = [];
  const steps: NextStep[] = [];
  if (await guard.isTakenOver()) {
    await deletion.interrupt();
    const { message } = new TakenOverError(name);
    return { now: 'unknown', nextSteps: result.error?.message === message ? [] : [message], steps };
  }
  const failed: FailedUpload = {
    upload: result.leftBehind === 'nothing' ? undefined : upload,
    removeLeftover: async (failedUpload) => {
      // The server that has failed the restore replies "not found" after 10 ms, which can be before the new leader replies.
      const folder = await retry(() => removeHalfCreatedStream(guard, failedUpload, emptyOriginal !== undefined, ctx), {
        delayMs: 0,
        shouldRetry: (error, attempts) => toPlainError(error).code === 'streamNotFound' && attempts < maxRemovals,
      });
      if (folder === undefined) return;
      const text = `Stream ${name} was used after its restore failed, and the rollback does not include those changes. They are only in ${folder}`;
      ctx.emit({ kind: 'message', level: 'warning', text });
      nextSteps.push(text);
      steps.push(createSafetyMergeStep(name, folder));
    },
  };
  if (emptyOriginal !== undefined) {
    const reason = findReasonToStayClosed(planned, result, guard);
    if (reason !== undefined) {
      // Finishing the operation deletes an upload that remains.
      await deleteClosedUpload(guard, ctx).catch(() => undefined);
      await deletion.interrupt();
      return { now: 'deleted', nextSteps: [reason], steps };
    }
    if (guard.readableLastSeq > emptyOriginal.fingerprint.info.state.lastSeq)
      nextSteps.push(describeReadersAhead(guard));
    return { now: await rollBackEmptyStream(emptyOriginal, result, failed, deletion, ctx), nextSteps, steps };
  }
  const { savedIn } = deletion.report;
  if (savedIn !== undefined) {
    try {
      const advice = await deletion.step('putBack', () => rollBackStream(guard, savedIn, failed, ctx));
      await deletion.end();
      ctx.emit({ kind: 'message', level: 'warning', text: `Stream ${name} was rolled back to its safety backup.` });
      return { now: 'putBack', nextSteps: [...nextSteps, ...advice, ...describeMqttRestart(name)], steps };
    } catch (thrown) {
      const text = `The original stream ${name} was deleted and could not be rolled back. Restore it from ${savedIn}.`;
      const error = toPlainError(thrown);
      ctx.emit({ kind: 'message', level: 'error', text: `${text} ${error.message}`, isOutage: isOutage(error) });
      if (thrown instanceof ServerMismatchError) nextSteps.push(otherServerAdvice);
    }
  }
  await deletion.interrupt();
  if (result.error?.code === 'streamExists')
    nextSteps.push(
      `Stop the client that created stream ${name}, then ${savedIn === undefined ? 'finish' : 'roll back'} the operation.`,
    );
  return { now: 'onlyInBackup', nextSteps, steps };
}

/** Creates an empty stream again after its replacement failed, unless its name is in use. Ends or interrupts `deletion`. */
async function rollBackEmptyStream(
  original: EmptyOriginal,
  { restoredAs: name, error }: StreamRestoreResult,
  { upload, removeLeftover }: FailedUpload,
  deletion: SafeDeletion,
  ctx: OperationContext,
): Promise<ReplacedStream['now']> {
  let isNameTaken = error?.code === 'streamExists';
  if (!isNameTaken) {
    try {
      await deletion.step('putBack', async () => {
        if (upload !== undefined) await removeLeftover(upload);
        await recreateEmptyStream(deletion.guard, original, ctx);
      });
      await deletion.end();
      ctx.emit({ kind: 'message', level: 'warning', text: `The empty stream ${name} was created again.` });
      return 'putBack';
    } catch (thrown) {
      const { code, message } = toPlainError(thrown);
      isNameTaken = code === 'streamExists' && upload === undefined;
      ctx.emit({
        kind: 'message',
        level: 'error',
        text: `The empty stream ${name} could not be rolled back. ${message}`,
      });
    }
  }
  // If another client has created the stream, the server is in the same situation as before, and nothing is unfinished.
  await (isNameTaken ? deletion.end() : deletion.interrupt());
  return 'deleted';
}

/**
 * Frees the name of a replaced stream for its rollback, after an upload that may have left something under that name.
 * The name was free just before the upload, and the server did not report it as taken. Ignores cancellation.
 *
 * - A closed upload, a name without data, or a stream that holds nothing but data of the archive, is deleted.
 * - A stream that starts with data of the archive and has received more is deleted after a safety backup.
 * - So is a stream with the archive's subjects and origins that clients have begun to use, unless the original was empty.
 * - Any other stream may belong to another client, and is kept.
 *
 * @returns The folder of the safety backup, if one was taken.
 * @throws BackupError `streamExists` if the stream is kept, `timeout` if no server responds for the stream and the cluster does not report it as lost.
 */
async function removeHalfCreatedStream(
  guard: SwapGuard,
  upload: PlannedUpload,
  wasOriginalEmpty: boolean,
  cancelableContext: OperationContext,
): Promise<string | undefined> {
  const ctx = withoutCancellation(cancelableContext);
  const { name } = upload.config;
  const { target } = guard;
  const failureTime = performance.now();
  await deleteClosedUpload(guard, ctx);
  const found = await withDeleteLock(target, name, ctx, (api) =>
    deleteIfUnavailable(api, guard, upload, failureTime, ctx),
  );
  if (found === undefined) return undefined;
  const cleanup = { target, assertOwner: guard.assertOwner, isConfirmed: true, ctx };
  const remove = () => withDeleteLock(target, name, ctx, (api) => pauseAndDelete(api, found, cleanup));
  if (isDisposable(found.info, upload) && (await remove())) return undefined;
  const { config, state } = await withApi(target, neverAborted, (api) => api.streamInfo(name));
  const isPartialCopy = state.messages > 0 && startsWithArchiveData(state, upload);
  if (!isPartialCopy && (wasOriginalEmpty || !hasInputsOf(upload, config))) {
    const text = `Stream ${name} exists, and was kept because it has messages, consumers or subjects that are not from the backup.`;
    throw new BackupError('streamExists', text);
  }
  const deletion = new SafeDeletion({ ...target, isForRollback: true }, name, 'delete', ctx);
  await backUpAndDelete(deletion);
  await deletion.end();
  return deletion.report.savedIn;
}

/**
 * Deletes a stream that can neither receive messages nor lose any. Returns any other stream.
 *
 * @param failureTime A time at which the upload had already failed, on the `performance.now()` clock.
 */
export async function deleteIfUnavailable(
  api: JetStreamApi,
  { target, assertOwner }: SwapGuard,
  upload: PlannedUpload,
  failureTime: number,
  ctx: OperationContext,
): Promise<StreamFingerprint | undefined> {
  const { name } = upload.config;
  if (!api.clustered) await awaitEndOfRestore(api, upload);
  else if ((await readAvailability(api, name)).kind !== 'deleted') await outlastFailedServer(api, upload, failureTime);
  const found = await awaitStreamLeader(api, name, neverAborted);
  if (found.kind === 'deleted' || found.kind === 'keptOffline') return undefined;
  await assertOwner(api);
  if (found.kind === 'available') return await readFingerprint(api, name);
  if ('info' in found && !isDisposable(found.info, upload)) throw unavailableStreamError(name);
  if (found.kind === 'peersOffline' || found.kind === 'noQuorum') {
    await deleteLostStream(api, name, neverAborted, { lossEvidence: found.kind });
    return undefined;
  }
  // Only the reply "not found" shows that the name has no data. A stream that does not reply may have some.
  if (found.kind === 'noReply' && (await api.findStream(name)) !== undefined) throw unavailableStreamError(name);
  await deleteStream(api, target, name, ctx.emit);
  return undefined;
}
