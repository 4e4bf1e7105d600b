import { BackupError } from '../../../errors';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { numberOf, objectOf } from '../../../nats/api/replies';
import { poll } from '../../../util/async/retry';

const sweeperName = '_JETSTREAM_BACKUP_SWEEP';
/** Time after which the server deletes that consumer, so that the user needs no permission for it. */
const sweeperLifetimeNs = 1e9;
const sweepTimeoutMs = 15_000;

/**
 * Makes an interest stream remove the messages that no consumer needs. A change of retention removes only those at the start,
 * whereas the deletion of a consumer removes all, if they are within 100,000 sequences (`cleanupNoInterestMessages`).
 *
 * @throws BackupError if the consumer cannot be created, for example at `max_consumers`, or if it does not expire.
 */
export async function sweep(api: JetStreamApi, stream: string, signal: AbortSignal): Promise<void> {
  const { config, state } = await api.streamInfo(stream);
  if (state.messages === 0 || config.retention !== 'interest') return;
  const maxLifetimeNs = numberOf(objectOf(config['consumer_limits'])['inactive_threshold']) || Infinity;
  await api.createConsumer(stream, {
    // A role that is limited to single streams can create only durable consumers.
    durable_name: sweeperName,
    ack_policy: 'explicit',
    inactive_threshold: Math.min(sweeperLifetimeNs, maxLifetimeNs),
  });
  const deadline = performance.now() + sweepTimeoutMs;
  // A request for its info could get no reply while it is being deleted.
  const remaining = await poll(() => api.listConsumerNames(stream), {
    delayMs: 250,
    wake: signal,
    isDone: (names) => !names.includes(sweeperName) || signal.aborted || performance.now() > deadline,
  });
  if (remaining.includes(sweeperName)) throw new BackupError('timeout', `Consumer ${sweeperName} has not expired yet.`);
}
