import { describePlannedValues, type TemporaryValue } from '../../../config/fields/temporaryValue';
import { BackupError, toBackupError } from '../../../errors';
import type { StreamConfig, StreamState } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { poll } from '../../../util/async/retry';
import { Semaphore } from '../../../util/async/semaphore';
import { awaitSettled } from '../../configuration/send/awaitSettled';
import { sweep } from '../../configuration/send/sweep';
import { copiesMessages } from '../../safety/intakeWarnings';
import { retryRequest, retryUntilReply } from '../../server/retryRequest';
import { holderName, temporaryConsumerError } from './holdMessages';
import { groupPollIntervalMs } from './readGroups';

/** Time in which the leader of a stream removes the messages, after the meta leader has deleted the consumer of the sweep. */
const removalTimeoutMs = 2000;

/** Returns the size limits that stay lifted until {@link sweepCopies} has succeeded. */
export function listLimitsToSweep<T extends TemporaryValue>(config: StreamConfig, limits: readonly T[]): T[] {
  if (!copiesMessages(config) || !limits.some(({ field }) => field === 'retention')) return [];
  return limits.filter(({ field, relaxed }) => (field === 'max_msgs' || field === 'max_bytes') && relaxed === -1);
}

/**
 * Removes the copies that a follower has kept under limits retention, although no consumer needs them. They are newer than its
 * backlog, so a size limit would evict the backlog first. Call it after the return to interest retention.
 *
 * @throws BackupError if the `lifted` limits cannot be set back without that.
 */
export async function sweepCopies(
  api: JetStreamApi,
  stream: string,
  lifted: readonly TemporaryValue[],
  signal: AbortSignal,
): Promise<void> {
  const description = `Removing the unneeded copies of ${stream}`;
  const read = <T>(send: () => Promise<T>) => retryRequest(api.connection, description, signal, send);
  // A cluster can defer the change of the retention.
  if (api.clustered) await awaitSettled(api, stream, { signal, slots: new Semaphore(1) });
  const send = () => sweep(api, stream, signal);
  const failure = await retryUntilReply(api.connection, description, signal, send).catch(toBackupError);
  if (failure) throw temporaryConsumerError(stream, `removes the unneeded copies of ${stream}`, failure);
  const consumers = await read(() => api.listConsumerNames(stream));
  if (consumers.includes(holderName))
    throw new BackupError('serverError', `Delete the temporary consumer ${holderName}, which keeps all copies.`);
  const deadline = performance.now() + (api.clustered ? removalTimeoutMs : 0);
  const listExceeded = async () => {
    const { state } = await read(() => api.streamInfo(stream));
    return lifted.filter((limit) => exceedsSizeLimit(state, limit));
  };
  const exceeded = await poll(listExceeded, {
    delayMs: groupPollIntervalMs,
    isDone: ({ length }) => length === 0 || performance.now() > deadline,
  });
  if (exceeded.length === 0) return;
  const text = `Setting ${describePlannedValues(exceeded)} would delete messages that the consumers of ${stream} still need. Let them finish their backlog first, or set a higher limit.`;
  throw new BackupError('limitExceeded', text);
}

export function exceedsSizeLimit({ messages, bytes }: StreamState, { field, planned }: TemporaryValue): boolean {
  return (field === 'max_msgs' && messages > Number(planned)) || (field === 'max_bytes' && bytes > Number(planned));
}
