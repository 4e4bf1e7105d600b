import { BackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { RunEvent } from '../../progress';
import { poll } from '../../util/retry';
import type { SafetyBackupRequest } from '../delete/createSafetyBackup';
import { deleteLostStream } from '../delete/deleteLostStream';
import { deleteStream, withDeleteLock } from '../delete/deleteStreamIfUnchanged';
import { SafeDeletion } from '../delete/safeDeletion';
import type { PlannedUpload } from '../restore/plan/restorePlan';
import { awaitStreamLeader } from '../restore/plan/streamAvailability';
import { holdsOnlyArchiveData, startsWithArchiveData } from '../restore/upload/classifyLeftover';
import { FinalStateDetector } from '../restore/upload/finalStateDetector';
import type { KnownServer } from '../run/knownServer';
import { unavailableStreamError } from '../run/streamAvailability';

type Target = SafetyBackupRequest & { server: KnownServer };
type Emit = (event: RunEvent<never>) => void;

/** The interval that {@link FinalStateDetector} expects. */
const pollIntervalMs = 500;

/**
 * Frees the name of a replaced stream for its rollback, after an upload that may have left something under that name.
 * The name was free just before the upload, and the server did not report it as taken. Ignores cancellation.
 *
 * - A name without data, or a stream that holds nothing but data of the archive, is deleted.
 * - A stream that starts with data of the archive and has received more is deleted after a safety backup.
 * - Any other stream may belong to another client, and is kept.
 *
 * @returns The folder of the safety backup, if one was taken.
 * @throws BackupError `streamExists` if the stream is kept, `timeout` if no server responds for the stream and the cluster does not report it as lost.
 */
export async function removeHalfCreatedStream(
  target: Target,
  upload: PlannedUpload,
  emit: Emit,
): Promise<string | undefined> {
  const { name } = upload.config;
  const neverAborted = new AbortController().signal;
  const kept = await withDeleteLock(target, name, emit, neverAborted, (api) =>
    deleteIfNothingIsLost(api, target, upload, emit),
  );
  if (kept === undefined) return undefined;
  if (kept.state.messages === 0 || !startsWithArchiveData(kept.state, upload)) {
    const text = `Stream ${name} exists, and was kept because it has messages, consumers or subjects that are not from the backup.`;
    throw new BackupError('streamExists', text);
  }
  const deletion = new SafeDeletion(target, name, undefined, emit, neverAborted);
  await deletion.backUpAndDelete();
  await deletion.end();
  return deletion.report.savedIn;
}

/** Returns the stream if it is kept. */
async function deleteIfNothingIsLost(
  api: JetStreamApi,
  target: Target,
  upload: PlannedUpload,
  emit: Emit,
): Promise<StreamInfo | undefined> {
  const { name } = upload.config;
  const neverAborted = new AbortController().signal;
  if (!api.clustered) await awaitEndOfRestore(api, upload);
  const found = await awaitStreamLeader(api, name, neverAborted);
  if (found.kind === 'deleted' || found.kind === 'keptOffline') return undefined;
  if ('info' in found && !isDisposable(found.info, upload)) return found.info;
  if (found.kind === 'peersOffline' || found.kind === 'noQuorum') {
    await deleteLostStream(api, name, neverAborted, { lossEvidence: found.kind });
    return undefined;
  }
  // Only the reply "not found" shows that the name has no data. A stream that does not reply may have some.
  if (found.kind === 'noReply' && (await api.findStream(name)) !== undefined) throw unavailableStreamError(name);
  await deleteStream(api, target, name, emit);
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
  const isSameSubjects = String(config.subjects ?? []) === String(upload.config.subjects ?? []);
  return (
    isSameSubjects && state.consumerCount <= upload.summary.consumers.length && holdsOnlyArchiveData(state, upload)
  );
}
