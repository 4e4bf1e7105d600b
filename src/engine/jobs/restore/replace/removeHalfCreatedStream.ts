import { BackupError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { neverAborted } from '../../../util/async/abort';
import { poll } from '../../../util/async/retry';
import { withoutCancellation, type OperationContext } from '../../run/operationContext';
import type { SafetyBackupRequest } from '../../safety/createSafetyBackup';
import { deleteLostStream } from '../../safety/deleteLostStream';
import { deleteStream, deleteStreamIfUnchanged, withDeleteLock } from '../../safety/deleteStreamIfUnchanged';
import { IntakePause, restoreOriginalSubjects } from '../../safety/intakePause';
import { SafeDeletion } from '../../safety/safeDeletion';
import { readFingerprint, type StreamFingerprint } from '../../safety/streamFingerprint';
import { awaitStreamLeader } from '../../server/awaitStreamLeader';
import type { KnownServer } from '../../server/knownServer';
import { unavailableStreamError } from '../../server/streamAvailability';
import { withApi } from '../../server/withApi';
import type { PlannedUpload } from '../plan/restorePlan';
import { holdsOnlyArchiveData, startsWithArchiveData } from '../upload/classifyLeftover';
import { FinalStateDetector } from '../upload/finalStateDetector';
import { backUpAndDelete } from './backUpAndDelete';

type Target = SafetyBackupRequest & { server: KnownServer };
/** The interval that {@link FinalStateDetector} expects. */
const pollIntervalMs = 500;

/**
 * Frees the name of a replaced stream for its rollback, after an upload that may have left something under that name.
 * The name was free just before the upload, and the server did not report it as taken. Ignores cancellation.
 *
 * - A name without data, or a stream that holds nothing but data of the archive, is deleted.
 * - A stream that starts with data of the archive and has received more is deleted after a safety backup.
 * - So is a stream with the archive's subjects and origins that clients have begun to use, unless the original was empty.
 * - Any other stream may belong to another client, and is kept.
 *
 * @returns The folder of the safety backup, if one was taken.
 * @throws BackupError `streamExists` if the stream is kept, `timeout` if no server responds for the stream and the cluster does not report it as lost.
 */
export async function removeHalfCreatedStream(
  target: Target,
  upload: PlannedUpload,
  wasOriginalEmpty: boolean,
  cancelableContext: OperationContext,
): Promise<string | undefined> {
  const ctx = withoutCancellation(cancelableContext);
  const { name } = upload.config;
  const found = await withDeleteLock(target, name, ctx, (api) => deleteIfUnavailable(api, target, upload, ctx));
  if (found === undefined) return undefined;
  if (isDisposable(found.info, upload) && (await pauseAndDelete(target, found, ctx))) return undefined;
  const { config, state } = await withApi(target, neverAborted, (api) => api.streamInfo(name));
  const isPartialCopy = state.messages > 0 && startsWithArchiveData(state, upload);
  if (!isPartialCopy && (wasOriginalEmpty || !hasInputsOf(upload, config))) {
    const text = `Stream ${name} exists, and was kept because it has messages, consumers or subjects that are not from the backup.`;
    throw new BackupError('streamExists', text);
  }
  const deletion = new SafeDeletion(target, name, 'delete', ctx);
  await backUpAndDelete(deletion);
  await deletion.end();
  return deletion.report.savedIn;
}

/** Deletes a stream that can receive messages. Returns false if it has changed, and then leaves it with its own subjects. */
async function pauseAndDelete(target: Target, before: StreamFingerprint, ctx: OperationContext): Promise<boolean> {
  const pause = new IntakePause(before.info.config);
  let isDeleted = false;
  try {
    isDeleted = await deleteStreamIfUnchanged(target, before, pause, ctx);
    return isDeleted;
  } finally {
    if (!isDeleted && pause.state !== 'open')
      await withApi(target, neverAborted, (api) => restoreOriginalSubjects(api, pause.original, pause.subject));
  }
}

/** Deletes a stream that can neither receive messages nor lose any. Returns any other stream. */
async function deleteIfUnavailable(
  api: JetStreamApi,
  target: Target,
  upload: PlannedUpload,
  ctx: OperationContext,
): Promise<StreamFingerprint | undefined> {
  const { name } = upload.config;
  if (!api.clustered) await awaitEndOfRestore(api, upload);
  const found = await awaitStreamLeader(api, name, neverAborted);
  if (found.kind === 'deleted' || found.kind === 'keptOffline') return undefined;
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

/** Waits until a standalone server has aborted the upload, because deleting a stream during a restore can crash it. */
async function awaitEndOfRestore(api: JetStreamApi, { config, summary }: PlannedUpload): Promise<void> {
  const detector = new FinalStateDetector(summary);
  await poll(() => api.findStream(config.name), {
    delayMs: pollIntervalMs,
    // A message that is newer than the archive shows that the stream is live, and it may never stop changing.
    isDone: (info) =>
      info === undefined ||
      Date.parse(info.state.lastTime) > Date.parse(info.created) ||
      detector.recordAndCheckFinal(info.state),
  });
}

function isDisposable({ config, state }: StreamInfo, upload: PlannedUpload): boolean {
  return (
    hasInputsOf(upload, config) &&
    state.consumerCount <= upload.summary.consumers.length &&
    holdsOnlyArchiveData(state, upload)
  );
}

/** Returns whether a stream has the subjects and the origins of the upload. */
function hasInputsOf(upload: PlannedUpload, config: StreamConfig): boolean {
  const describeInputs = ({ subjects = [], mirror, sources = [] }: StreamConfig) =>
    JSON.stringify([subjects, mirror?.name, sources.map(({ name }) => name).sort()]);
  return describeInputs(config) === describeInputs(upload.config);
}
