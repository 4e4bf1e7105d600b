/**
 * The requests that put a consumer at a stream sequence. A new consumer starts where its deliver policy says, and clients
 * that are already waiting receive those messages immediately. It is therefore created on hold, moved, and then released.
 */
import { holdTime, isOnHold } from '../../config/fields/consumerSettings';
import { BackupError, toBackupError } from '../../errors';
import type { ConsumerConfig, ConsumerInfo, JsonValue } from '../../model';
import { poll } from '../../util/async/retry';
import { generateUnusedName } from '../../nats/connection/readOnly';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';

const releaseTimeoutMs = 10_000;

/** Deliver policies with which a server accepts a reset to a sequence (`resetStartingSeqLocked` in `consumer.go`). */
const resettablePolicies = new Set<JsonValue>(['all', 'by_start_sequence', 'by_start_time']);

export function hasResettablePolicy(config: ConsumerConfig): boolean {
  return resettablePolicies.has(config['deliver_policy'] ?? 'all');
}

/** Returns a configuration that delivers nothing until {@link releaseConsumer} is called. */
export function withHold(config: ConsumerConfig): ConsumerConfig {
  return { ...config, pause_until: holdTime };
}

/** Returns a configuration with another start. An application that creates its consumer again is then rejected (10148). */
export function withStart(config: ConsumerConfig, seq: bigint | 'all'): ConsumerConfig {
  const started = { ...config, deliver_policy: seq === 'all' ? 'all' : 'by_start_sequence' } as ConsumerConfig;
  delete started['opt_start_time'];
  delete started['opt_start_seq'];
  return seq === 'all' ? started : { ...started, opt_start_seq: seq };
}

/** Returns whether the user may release the consumers of a stream. Changes nothing, because the named one does not exist. */
export async function canReleaseConsumers(api: JetStreamApi, stream: string): Promise<boolean> {
  return await api.pauseConsumer(stream, generateUnusedName(), undefined).then(
    () => true,
    (error: unknown) => toBackupError(error).code !== 'permissionDenied',
  );
}

/**
 * Lets a consumer on hold deliver. Can be repeated after a failure.
 *
 * @param original The configuration without the hold, whose own pause is restored.
 * @throws BackupError as `apiRequest`
 */
export async function releaseConsumer(
  api: JetStreamApi,
  stream: string,
  name: string,
  original: ConsumerConfig,
): Promise<void> {
  const until = original['pause_until'];
  await api.pauseConsumer(stream, name, typeof until === 'string' && !isOnHold(original) ? until : undefined);
  // A cluster replies before the consumer has the new configuration.
  const deadline = performance.now() + releaseTimeoutMs;
  const isHeld = (info: ConsumerInfo | undefined) => info !== undefined && isOnHold(info.config);
  const info = await poll(() => api.findConsumer(stream, name), {
    delayMs: 20,
    isDone: (found) => !isHeld(found) || performance.now() > deadline,
  });
  if (isHeld(info)) throw new BackupError('timeout', `Consumer ${name} of stream ${stream} is still paused.`);
  // Resuming does not wake the clients that are waiting, but a reset does.
  if (info?.position.delivered.consumer === 0n) await api.resetConsumer(stream, name, undefined, { isRetried: true });
}
