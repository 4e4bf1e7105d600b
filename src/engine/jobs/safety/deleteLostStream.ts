import { BackupError, toBackupError } from '../../errors';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { neverAborted, throwIfAborted } from '../../util/async/abort';
import { retryRequest } from '../server/retryRequest';
import {
  awaitStreamLeader,
  readAvailability,
  type LossEvidence,
  type StreamAvailability,
} from '../server/streamAvailability';
import { DeletionUnknownError, keptOfflineError, notKnownLostError } from './deletionErrors';

/** The justification for deleting a stream without a safety backup. A cluster also reports a restarting server as offline, so that is none. */
export interface LossJustification {
  /** Evidence of the loss that the plan found after waiting for an election, and that the user accepted. */
  lossEvidence?: LossEvidence;
  /** Whether the user agreed to treat the stream as lost if it still has no leader after the wait. */
  isAssumedLost?: boolean;
}

/**
 * Deletes a lost stream without a safety backup, after checking again that it is lost. The cluster removes the
 * assignment immediately, but the server that would reply is offline (measured on 2.9.10 and 2.14.9), so the deletion
 * is confirmed by polling the stream names. Cancellation is ignored once the request is sent.
 *
 * @throws BackupError before anything is deleted: `changedMeanwhile` if the stream is available again, `streamExists`
 * if its server keeps it offline, `confirmationRequired` if the evidence is weaker than the user accepted, or
 * `cancelled`.
 * @throws DeletionUnknownError if the request was sent and its effect could not be confirmed.
 */
export async function deleteLostStream(
  api: JetStreamApi,
  stream: string,
  signal: AbortSignal,
  justification: LossJustification = {},
): Promise<void> {
  const availability = await recheckAvailability(api, stream, justification, signal);
  if (availability.kind === 'deleted') return;
  assertLost(stream, availability, justification);
  throwIfAborted(signal, `Deleting stream ${stream}`);
  await deleteUnresponsiveStream(api, stream);
}

/**
 * Deletes a stream whose servers may not reply, without any check.
 *
 * @throws DeletionUnknownError if the effect of the request could not be confirmed.
 */
export async function deleteUnresponsiveStream(api: JetStreamApi, stream: string): Promise<void> {
  void api.deleteStream(stream).catch(() => undefined);
  await retryRequest(api.connection, `Deleting stream ${stream}`, neverAborted, async () => {
    if (!(await api.streamNames()).includes(stream)) return;
    throw new BackupError('timeout', `The cluster still lists stream ${stream} after the request to delete it.`);
  }).catch((thrown: unknown) => {
    const { code, message } = toBackupError(thrown);
    throw new DeletionUnknownError(code, `Stream ${stream} may have been deleted. ${message}`, { cause: thrown });
  });
}

/**
 * Returns the stream's availability. Waits for an election first, unless planning already waited and the cluster still
 * reports all peers offline.
 */
async function recheckAvailability(
  api: JetStreamApi,
  stream: string,
  { lossEvidence }: LossJustification,
  signal: AbortSignal,
): Promise<StreamAvailability> {
  const availability = lossEvidence === undefined ? undefined : await readAvailability(api, stream);
  return availability?.kind === 'peersOffline' ? availability : await awaitStreamLeader(api, stream, signal);
}

function assertLost(
  stream: string,
  availability: Exclude<StreamAvailability, { kind: 'deleted' }>,
  { lossEvidence, isAssumedLost }: LossJustification,
): void {
  if (availability.kind === 'keptOffline') throw keptOfflineError(stream, availability.reason);
  if (availability.kind === 'available') {
    throw new BackupError(
      'changedMeanwhile',
      `Stream ${stream} is available again and was not deleted. Inspect it before you try again.`,
    );
  }
  if (availability.kind !== 'unlisted' && isAssumedLost === true) return;
  if (lossEvidence === undefined) throw notKnownLostError(stream, availability);
  if (availability.kind === 'peersOffline' || availability.kind === lossEvidence) return;
  if (availability.kind === 'noReply' && lossEvidence === 'noQuorum') return;
  const text = `Stream ${stream} was not deleted, because one of its servers may have returned since the plan was created. Plan the restore again.`;
  throw new BackupError('changedMeanwhile', text);
}
