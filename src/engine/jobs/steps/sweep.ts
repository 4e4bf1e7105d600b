import { describePlannedValues, type TemporaryValue } from '../../config/fields/temporaryValue';
import { BackupError, isBackupError, toBackupError } from '../../errors';
import type { StreamState } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import { poll } from '../../util/async/retry';
import { countOf } from '../../util/text/format';
import { retryRequest, retryUntilReply } from '../server/retryRequest';
import { pollIntervalMs } from './awaitSettled';
import { holderName, limitLifetime, temporaryConsumerError } from './holdMessages';
import type { StepResult, SweepStep } from './step';

const sweeperName = '_JETSTREAM_BACKUP_SWEEP';
/** Time after which the server deletes that consumer, so that the user needs no permission for it. */
const sweeperLifetimeMs = 1000;
const sweepTimeoutMs = 15_000;
/** Number of sequences that a sweep covers. The server skips one of more than 100,000, and publishers add to it. */
const maxSweptSequences = 99_000n;
/** Time in which the leader of a stream removes the messages, after the meta leader has deleted the consumer of the sweep. */
const removalTimeoutMs = 2000;

/**
 * Makes an interest stream remove the messages that no consumer needs. Those can be newer than its backlog, so a size limit would
 * evict the backlog first.
 *
 * @throws BackupError if the lifted limits cannot be set back without that. Without such limits, a failure is only a warning.
 */
export async function sweep(
  api: JetStreamApi,
  stream: string,
  { lifted, mustFit }: SweepStep,
  signal: AbortSignal,
): Promise<StepResult> {
  const description = `Removing the unneeded messages of ${stream}`;
  let unswept = 0;
  const send = async () => void (unswept = await removeUnneeded(api, stream, signal));
  const sent = lifted.length === 0 ? send() : retryUntilReply(api.connection, description, signal, send);
  const failure = await sent.catch(toBackupError);
  const error = failure && temporaryConsumerError(stream, `removes the unneeded copies of ${stream}`, failure);
  if (error && lifted.length > 0 && mustFit) throw error;
  const left = failure
    ? `Stream ${stream} may keep some finished messages until its next restart. ${failure.message}`
    : `Stream ${stream} keeps up to ${countOf(unswept, 'message')} that no consumer needs, because the server checks only the last 100,000 sequences. It removes them once the consumers have passed them.`;
  const isComplete = failure === undefined && unswept === 0;
  const result = { warnings: isComplete ? [] : [left] };
  if (lifted.length === 0) return result;
  const read = <T>(request: () => Promise<T>) => retryRequest(api.connection, description, signal, request);
  if ((await read(() => api.listConsumerNames(stream))).includes(holderName))
    throw new BackupError('serverError', `Delete the temporary consumer ${holderName}, which keeps all copies.`);
  const deadline = performance.now() + (api.clustered ? removalTimeoutMs : 0);
  const listExceeded = async () => {
    const { state } = await read(() => api.streamInfo(stream));
    return lifted.filter((limit) => exceedsSizeLimit(state, limit));
  };
  const exceeded = await poll(listExceeded, {
    delayMs: pollIntervalMs,
    isDone: ({ length }) => length === 0 || performance.now() > deadline,
  });
  if (exceeded.length === 0 || (isComplete && !mustFit)) return result;
  if (error) throw error;
  const text = `Setting ${describePlannedValues(exceeded)} would delete messages that the consumers of ${stream} still need. Let them finish their backlog first, or set a higher limit.`;
  throw new BackupError('limitExceeded', text);
}

export function exceedsSizeLimit({ messages, bytes }: StreamState, { field, planned }: TemporaryValue): boolean {
  return (field === 'max_msgs' && messages > Number(planned)) || (field === 'max_bytes' && bytes > Number(planned));
}

/**
 * Lets a consumer expire, and returns an upper bound for the unneeded messages before its start. A change of retention removes only the
 * first messages, whereas the deletion of a consumer removes all from its start on (`cleanupNoInterestMessages`).
 *
 * @throws BackupError if the consumer cannot be created, for example at `max_consumers`, or if it does not expire.
 */
async function removeUnneeded(api: JetStreamApi, stream: string, signal: AbortSignal): Promise<number> {
  const { config, state } = await api.streamInfo(stream);
  if (state.messages === 0 || config.retention !== 'interest') return 0;
  const start = state.lastSeq - maxSweptSequences;
  // The start of a consumer cannot be updated, and that of an earlier attempt may still exist.
  if (start > state.firstSeq) await awaitExpiry(api, stream, signal);
  await api.createConsumer(stream, {
    // A role that is limited to single streams can create only durable consumers.
    durable_name: sweeperName,
    ack_policy: 'explicit',
    ...(start > state.firstSeq && { deliver_policy: 'by_start_sequence', opt_start_seq: start }),
    inactive_threshold: limitLifetime(config, sweeperLifetimeMs),
  });
  await awaitExpiry(api, stream, signal);
  const { state: after } = await api.streamInfo(stream);
  const isSkipped = after.lastSeq - (start > state.firstSeq ? start : state.firstSeq) > 100_000n;
  if (start <= state.firstSeq && !isSkipped) return 0;
  const consumers = await orDenial(api.listConsumers(stream));
  const backlogs = isBackupError(consumers)
    ? []
    : consumers.map(({ position }) => (position.pending ?? 0) + position.ackPending);
  const unneeded = after.messages - backlogs.reduce((a, b) => Math.max(a, b), 0);
  return Math.max(0, isSkipped ? unneeded : Math.min(unneeded, Number(start - after.firstSeq)));
}

/** Polls the names of the consumers, because a request for the info of one that is being deleted can get no reply. */
async function awaitExpiry(api: JetStreamApi, stream: string, signal: AbortSignal): Promise<void> {
  const deadline = performance.now() + sweepTimeoutMs;
  const remaining = await poll(() => api.listConsumerNames(stream), {
    delayMs: pollIntervalMs,
    wake: signal,
    isDone: (names) => !names.includes(sweeperName) || signal.aborted || performance.now() > deadline,
  });
  if (remaining.includes(sweeperName)) throw new BackupError('timeout', `Consumer ${sweeperName} has not expired yet.`);
}
