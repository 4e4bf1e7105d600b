import { replicateEphemeral, unsetExplicitReplicas } from '../../../config/fields/explicitReplicas';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, isBackupError, toBackupError } from '../../../errors';
import type { ConsumerConfig, ConsumerInfo, StreamConfig } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { inParallel } from '../../../util/async/inParallel';
import { poll } from '../../../util/async/retry';
import { joinFirstNames } from '../../../util/text/format';
import { retryRequest } from '../../server/retryRequest';
import { holderName, holdMessages } from './holdMessages';
import { groupPollIntervalMs, hasAllReplicas, replicaStallTimeoutMs } from './readGroups';

/**
 * Ends the temporary limits retention of a stream, once each ephemeral consumer has all replicas. That includes the consumers that
 * an application has created or declared in the meantime, because each such request leaves one replica (see `replicateEphemeral`).
 *
 * @param update Sends the stream's final configuration with the given retention.
 * @param needsHold Whether the stream keeps limits retention if its messages cannot be held during the update.
 * @returns Advice about the consumers.
 * @throws BackupError if the stream keeps limits retention.
 */
export async function returnToInterest(
  api: JetStreamApi,
  { name: stream, num_replicas: replicas = 1 }: StreamConfig,
  update: (retention: 'limits' | 'interest') => Promise<void>,
  signal: AbortSignal,
  needsHold = false,
): Promise<string[]> {
  if (replicas <= 1 || api.rules.retentionUpdateScalesConsumers) return await update('interest').then(() => []);
  const deadline = performance.now() + replicaStallTimeoutMs;
  const list = async () => {
    const read = () => orDenial(api.listConsumers(stream));
    const listed = await retryRequest(api.connection, `Reading stream ${stream}`, signal, read);
    return isBackupError(listed) ? [] : listed.filter(({ config }) => config.durable_name === undefined);
  };
  const replicate = async () => {
    const waiting = await inParallel(await list(), maxConcurrentApiRequests, async (consumer) => {
      const changes = replicateEphemeral(consumer.config, replicas);
      if (changes) await updateConsumer(api, stream, consumer, changes);
      return changes || !hasAllReplicas({ prefix: '', cluster: consumer.cluster, size: replicas })
        ? [consumer.name]
        : [];
    });
    return waiting.flat();
  };
  // A declaration can arrive just before the update. The other replicas would then remove the backlog that only its consumer needs.
  const isExposed = (await list()).length > 0;
  const isHeld = isExposed && (await holdMessages(api, stream, replicas));
  const disturbed = new Set<string>();
  try {
    if (needsHold && isExposed && !isHeld) {
      const text = `The temporary consumer that protects the backlog during that change could not be created. First stop the applications that declare consumers of ${stream}.`;
      throw new BackupError('serverError', text);
    }
    for (;;) {
      const waiting = await poll(replicate, {
        delayMs: groupPollIntervalMs,
        isDone: ({ length }) => length === 0 || performance.now() > deadline,
      });
      if (waiting.length > 0) {
        const text = `These consumers of ${stream} do not have all their replicas yet: ${joinFirstNames(waiting, 10)}. Check their servers, and stop the applications that declare them.`;
        throw new BackupError('timeout', text);
      }
      await update('interest');
      // The stream already has its retention, so a failed reading must not report the opposite.
      const consumers = await list().catch(() => []);
      const short = consumers.filter(({ cluster }) => cluster?.leader && 1 + cluster.replicas.length < replicas);
      if (short.length === 0)
        return [...describeDisturbed(stream, isHeld ? [] : [...disturbed]), ...(await unset(api, stream, consumers))];
      for (const { name } of short) disturbed.add(name);
      // Only under limits retention does an update of a consumer add its replicas.
      await update('limits');
    }
  } finally {
    // If this fails, the server deletes that consumer after a few minutes.
    if (isExposed) await api.deleteConsumer(stream, holderName).catch(() => undefined);
  }
}

/** Changes fields of a consumer, unless it has expired or was deleted. */
async function updateConsumer(
  api: JetStreamApi,
  stream: string,
  { name, config }: ConsumerInfo,
  changes: ConsumerConfig,
): Promise<void> {
  // The configuration of an ephemeral consumer may lack its name.
  await api.updateConsumer(stream, withoutServerMetadata({ ...config, name, ...changes })).catch((error: unknown) => {
    if (toBackupError(error).serverCode !== serverCodes.consumerDoesNotExist) throw error;
  });
}

/** Gives the marked consumers their own `num_replicas` again, and returns the advice for those that keep the temporary one. */
async function unset(api: JetStreamApi, stream: string, consumers: readonly ConsumerInfo[]): Promise<string[]> {
  const failed: string[] = [];
  await inParallel(consumers, maxConcurrentApiRequests, async (consumer) => {
    const changes = unsetExplicitReplicas(consumer.config);
    if (changes) await updateConsumer(api, stream, consumer, changes).catch(() => failed.push(consumer.name));
  });
  if (failed.length === 0) return [];
  return [
    `Update these consumers of ${stream} with their own configuration, or a request that creates one again is rejected: ${joinFirstNames(failed, 10)}. ` +
      'The restore could not undo its temporary num_replicas, which needs the permission to create consumers.',
  ];
}

function describeDisturbed(stream: string, names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return [
    `These consumers of ${stream} may skip messages that its other consumers had finished, because they were declared just as its retention changed: ${joinFirstNames(names, 10)}.`,
  ];
}
