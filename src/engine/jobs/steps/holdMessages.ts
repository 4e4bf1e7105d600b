import { BackupError, toBackupError } from '../../errors';
import type { StreamConfig } from '../../model';
import { serverCodes } from '../../nats/api/apiRequest';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { numberOf, objectOf } from '../../nats/api/replies';
import { neverAborted } from '../../util/async/abort';
import { withFinalPeriod } from '../../util/text/format';
import { retryUntilReply } from '../server/retryRequest';
import { awaitSettled, uploadWait, type Obstacle } from './awaitSettled';

/** Name of the consumer of {@link holdMessages}. */
export const holderName = '_JETSTREAM_BACKUP_HOLD';
/** Time after which the server deletes that consumer if this process has not. */
const holderLifetimeMs = 600_000;

/**
 * Makes every replica of an interest stream keep all messages, with an unused consumer. A replica otherwise discards new messages
 * until it has their consumer.
 *
 * @throws BackupError if that fails, for example at `max_consumers`.
 */
export async function holdMessages(api: JetStreamApi, config: StreamConfig): Promise<void> {
  const { name: stream, num_replicas: replicas = 1 } = config;
  const create = () =>
    api.createConsumer(stream, {
      name: holderName,
      ack_policy: 'explicit',
      num_replicas: replicas,
      inactive_threshold: limitLifetime(config, holderLifetimeMs),
    });
  const rejection = await retryUntilReply(api.connection, `Creating a consumer of ${stream}`, neverAborted, create);
  if (rejection) throw rejection;
  // A wait passes over a consumer that has expired.
  const isHeld = async () =>
    !(await awaitConsumers(api, config, [holderName], neverAborted)) && (await api.findConsumer(stream, holderName));
  if (await isHeld().catch(() => false)) return;
  await deleteHolder(api, stream);
  throw new BackupError('timeout', `Consumer ${holderName} did not get all its replicas in time.`);
}

/** Waits until every replica of a stream has these consumers, unless its server is offline. */
export function awaitConsumers(
  api: JetStreamApi,
  { name, num_replicas: replicas = 1 }: StreamConfig,
  consumers: readonly string[],
  signal: AbortSignal,
): Promise<Obstacle | undefined> {
  return awaitSettled(api, name, {
    ...uploadWait,
    until: 'consumers',
    consumers,
    replicas,
    signal,
  });
}

/** Returns the `inactive_threshold` of a temporary consumer, which the stream's `consumer_limits` can shorten. */
export function limitLifetime(stream: StreamConfig, lifetimeMs: number): number {
  return Math.min(lifetimeMs * 1e6, numberOf(objectOf(stream['consumer_limits'])['inactive_threshold']) || Infinity);
}

/**
 * Returns the error for a temporary consumer that could not be created, with what to raise or grant.
 *
 * @param purpose Clause that continues "the temporary consumer that".
 */
export function temporaryConsumerError(stream: string, purpose: string, thrown: unknown): BackupError {
  const cause = toBackupError(thrown);
  const remedy =
    cause.serverCode === serverCodes.tooManyConsumers
      ? `Raise max_consumers of ${stream} or of its account by one, or delete an unused consumer.`
      : cause.code === 'permissionDenied'
        ? `Grant the permissions for CONSUMER.CREATE, DURABLE.CREATE, NAMES, LIST, INFO and DELETE on ${stream}.`
        : `Check the servers of ${stream}.`;
  const text = `The temporary consumer that ${purpose} could not be used. ${withFinalPeriod(cause.message)} ${remedy}`;
  return new BackupError(cause.code, text, {
    cause,
    ...(cause.serverCode !== undefined && { serverCode: cause.serverCode }),
  });
}

/** Deletes the consumer of {@link holdMessages}, if the stream has it. Returns advice if it may remain. Never throws. */
export async function deleteHolder(api: JetStreamApi, stream: string): Promise<string | undefined> {
  const send = () => api.deleteConsumer(stream, holderName);
  const description = `Deleting a consumer of ${stream}`;
  const error = await retryUntilReply(api.connection, description, neverAborted, send).catch(toBackupError);
  if (error === undefined || error.serverCode === serverCodes.consumerNotFound) return undefined;
  return `Delete the temporary consumer ${holderName} of ${stream}. It keeps all messages for up to 10 minutes, so a size limit can evict the backlog. ${error.message}`;
}
