import { isClosedUpload } from '../../../../config/names/pausedSubject';
import { BackupError, isBackupError, toBackupError } from '../../../../errors';
import type { StreamConfig, StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { orDenial } from '../../../../nats/api/orDenial';
import { neverAborted } from '../../../../util/async/abort';
import { poll } from '../../../../util/async/retry';
import type { OperationContext } from '../../../run/operationContext';
import { deleteStreamIfUnchanged } from '../../../safety/deleteStreamIfUnchanged';
import { IntakePause, restoreOriginalSubjects } from '../../../safety/intakePause';
import { toFingerprint, type StreamFingerprint } from '../../../safety/streamFingerprint';
import { retryRequest } from '../../../server/retryRequest';
import { awaitStreamLeader, readAvailability } from '../../../server/streamAvailability';
import type { ServerTarget } from '../../../server/withApi';
import { holdsOnlyArchiveData } from '../../plan/archiveData';
import type { PlannedUpload } from '../../plan/restorePlan';
import { FinalStateDetector, finalStatePollIntervalMs } from './finalStateDetector';
import { readPartBeforeElection } from './hiddenReplicas';

export interface Cleanup {
  target: ServerTarget;
  /** Whether the user has confirmed the deletion, so that it also applies to a stream that cannot be paused. */
  isConfirmed: boolean;
  /**
   * A running stream that has passed this sequence is kept. A mirror may have copied it, and would skip the first messages of a
   * stream that a client creates in its place. Only 2.15 leaves such a part, and its sourcing streams detect a new origin.
   */
  mirroredSeq?: bigint | undefined;
  /** Time at which the upload failed, on the `performance.now()` clock. */
  failureTime?: number;
  assertOwner: (api: JetStreamApi) => Promise<void>;
  ctx: OperationContext;
}

/**
 * Deletes what the caller's upload has created, unless that could lose a message. The caller holds the server lock.
 *
 * @returns False if the stream is kept.
 * @throws BackupError The error of a request.
 */
export async function removeUpload(api: JetStreamApi, upload: PlannedUpload, cleanup: Cleanup): Promise<boolean> {
  const { name, num_replicas: replicas = 1 } = upload.config;
  const { isConfirmed, mirroredSeq, assertOwner, ctx } = cleanup;
  const isClosed = upload.openConfig !== undefined;
  // The other replicas of a failed upload elect a leader, and then accept messages.
  const mayOpen = replicas > 1 && !isClosed && !isConfirmed;
  const read = () =>
    isClosed ? readAvailability(api, name) : awaitStreamLeader(api, name, ctx.signal, mayOpen ? undefined : 0);
  let found = (await readPartBeforeElection(api, upload, cleanup.failureTime)) ?? (await read());
  // Only the reply "not found" shows that the name has no data. This request waits longer, so an election can end during it.
  if (found.kind !== 'deleted' && !('info' in found) && (await api.findStream(name)) !== undefined) {
    found = await read();
    if (found.kind !== 'deleted' && !('info' in found)) return false;
  }
  if (found.kind === 'deleted') return true;
  if ('info' in found) {
    const { info } = found;
    const isUnused = isClosed
      ? isClosedUpload(info)
      : isDisposable(info, upload) || (isConfirmed && holdsOnlyArchiveData(info.state, upload));
    if (!isUnused) return false;
    if (found.kind === 'available' && !isClosed) {
      if (mirroredSeq !== undefined && info.state.lastSeq > mirroredSeq) return false;
      const listing = await orDenial(api.readConsumerListing(name));
      if (!isBackupError(listing)) return await pauseAndDelete(api, toFingerprint(info, listing), cleanup);
    }
    if (found.kind !== 'unlisted' && !isClosed && !isConfirmed) return false;
  }
  await assertOwner(api);
  await api.deleteStream(name).catch((error: unknown) => {
    if (toBackupError(error).code !== 'streamNotFound') throw error;
  });
  return true;
}

/**
 * Deletes a stream that can receive messages. Returns false if it has changed or cannot be paused, and then leaves it with its own
 * subjects. The caller holds the server lock.
 */
export async function pauseAndDelete(
  api: JetStreamApi,
  before: StreamFingerprint,
  { target, isConfirmed, assertOwner, ctx }: Cleanup,
): Promise<boolean> {
  const refusal = new BackupError('notSupported', `Stream ${before.info.config.name} cannot be paused.`);
  const pause = new IntakePause(before.info.config, isConfirmed ? {} : { refuse: () => refusal });
  let isDeleted = false;
  try {
    isDeleted = await deleteStreamIfUnchanged(api, { target, before, pause, assertOwner }, ctx);
  } catch (error) {
    if (error !== refusal) throw error;
  } finally {
    if (!isDeleted && pause.state !== 'open')
      await retryRequest(api.connection, `Updating stream ${pause.original.name}`, neverAborted, () =>
        restoreOriginalSubjects(api, pause.original, pause.subject),
      );
  }
  return isDeleted;
}

/**
 * Waits until the server has stopped writing an upload, because deleting a stream during a restore can crash it.
 *
 * @param mayBeHidden Whether the server may still be waiting for the rest of an upload that has created no stream.
 */
export async function awaitEndOfRestore(
  api: JetStreamApi,
  { config, summary }: PlannedUpload,
  { mayBeHidden = false } = {},
): Promise<void> {
  // A server does not recover an incomplete archive, so its size adds no time.
  const detector = new FinalStateDetector(mayBeHidden ? { ...summary, uncompressedBytes: 0 } : summary);
  // A message that is newer than its stream shows that the stream is live, and it may never stop changing. A V1 upload keeps its
  // creation time, so a closed one looks the same, although a cluster can create it just as its restore times out.
  const isLive = (info: StreamInfo) =>
    Date.parse(info.state.lastTime) > Date.parse(info.created) && !(api.clustered && isClosedUpload(info));
  await poll(() => api.findStream(config.name), {
    delayMs: finalStatePollIntervalMs,
    isDone: (info) => (info === undefined ? !mayBeHidden : isLive(info)) || detector.recordAndCheckFinal(info?.state),
  });
}

export function isDisposable({ config, state }: StreamInfo, upload: PlannedUpload): boolean {
  return (
    hasInputsOf(upload, config) &&
    state.consumerCount <= upload.summary.consumers.length &&
    holdsOnlyArchiveData(state, upload)
  );
}

/** Returns whether a stream has the subjects and the origins of the upload. */
export function hasInputsOf(upload: PlannedUpload, config: StreamConfig): boolean {
  const describeInputs = ({ subjects = [], mirror, sources = [] }: StreamConfig) =>
    JSON.stringify([subjects, mirror?.name, sources.map(({ name }) => name).sort()]);
  return describeInputs(config) === describeInputs(upload.config);
}
