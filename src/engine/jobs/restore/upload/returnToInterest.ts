import { replicateEphemeral, unsetExplicitReplicas } from '../../../config/fields/explicitReplicas';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, isBackupError } from '../../../errors';
import type { ConsumerConfig, ConsumerInfo, StreamConfig } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { inParallel } from '../../../util/async/inParallel';
import { poll } from '../../../util/async/retry';
import { joinFirstNames } from '../../../util/text/format';
import { retryRequest, retryUntilReply } from '../../server/retryRequest';
import { deleteHolder, holderName, holdMessages, temporaryConsumerError } from './holdMessages';
import { groupPollIntervalMs, hasAllReplicas, replicaStallTimeoutMs } from './readGroups';
import { noShortfall, type Shortfall } from './withShortfall';

/** Number of updates after which a new consumer no longer causes another one. Readers can appear faster than they are replicated. */
const maxRoundsForNewConsumers = 3;

/** Sends the stream's final configuration with the given retention. */
type RetentionUpdate = (retention: 'limits' | 'interest') => Promise<void>;

/**
 * Ends the temporary limits retention of a stream, and gives each ephemeral consumer all replicas. That includes the consumers that
 * an application has created or declared in the meantime, because each such request leaves one replica (see `replicateEphemeral`).
 *
 * @param restored The ephemeral consumers of the backup. If they are unknown, the user must be allowed to list the consumers.
 * @returns Advice about the consumers, and a difference if a temporary consumer remains.
 * @throws BackupError if the stream keeps limits retention, for example because its messages cannot be held during the update.
 */
export async function returnToInterest(
  api: JetStreamApi,
  config: StreamConfig,
  update: RetentionUpdate,
  signal: AbortSignal,
  restored?: readonly string[],
): Promise<Shortfall> {
  if (keepsConsumerReplicas(api, config)) return await update('interest').then(() => noShortfall);
  const consumers = new EphemeralConsumers(api, config, signal);
  const stop = (error: unknown) => {
    throw temporaryConsumerError(
      config.name,
      `protects the backlog of ${config.name} while its retention changes`,
      error,
    );
  };
  if (restored === undefined) await api.listConsumers(config.name).catch(stop);
  // A listing lacks a restored consumer until that has a leader.
  const known = [...(restored ?? []), ...(await consumers.list()).map(({ name }) => name)];
  // A declaration can arrive just before the update. The other replicas would then remove the backlog that only its consumer needs.
  const isHeld = known.length > 0;
  if (isHeld) await holdMessages(api, config).catch(stop);
  let advice: string[];
  try {
    advice = await consumers.updateRetention(update, known);
  } catch (error) {
    if (isHeld) await deleteHolder(api, config.name);
    throw error;
  }
  const { differences, nextSteps } = isHeld ? await deleteHolder(api, config.name) : noShortfall;
  return { differences, nextSteps: [...advice, ...nextSteps, ...(await consumers.unsetReplicas())] };
}

/** Completes {@link returnToInterest} for a process that was killed after the update. */
export async function resumeReturnToInterest(
  api: JetStreamApi,
  config: StreamConfig,
  update: RetentionUpdate,
  signal: AbortSignal,
): Promise<Shortfall> {
  if (keepsConsumerReplicas(api, config)) return noShortfall;
  const holder = await orDenial(api.findConsumer(config.name, holderName));
  if (holder === undefined || isBackupError(holder))
    return { differences: [], nextSteps: await new EphemeralConsumers(api, config, signal).unsetReplicas() };
  await update('limits');
  return await returnToInterest(api, config, update, signal);
}

function keepsConsumerReplicas({ rules }: JetStreamApi, { num_replicas: replicas = 1 }: StreamConfig): boolean {
  return replicas <= 1 || rules.retentionUpdateScalesConsumers;
}

/** The consumers of a replicated stream that have no durable name. */
class EphemeralConsumers {
  private readonly stream: string;
  private readonly replicas: number;
  /** The names of those that were given more replicas. */
  private readonly scaled = new Set<string>();

  constructor(
    private readonly api: JetStreamApi,
    { name, num_replicas: replicas = 1 }: StreamConfig,
    private readonly signal: AbortSignal,
  ) {
    this.stream = name;
    this.replicas = replicas;
  }

  async list(): Promise<ConsumerInfo[]> {
    const { api, stream, signal } = this;
    const read = () => orDenial(api.listConsumers(stream));
    const listed = await retryRequest(api.connection, `Reading stream ${stream}`, signal, read);
    return isBackupError(listed) ? [] : listed.filter(({ config }) => config.durable_name === undefined);
  }

  /** Repeats the update until it leaves none of the `known` consumers with too few replicas. Returns advice about the others. */
  async updateRetention(update: RetentionUpdate, known: readonly string[]): Promise<string[]> {
    const { stream } = this;
    const isHeld = known.length > 0;
    const deadline = performance.now() + replicaStallTimeoutMs;
    const isKnown = ({ name }: ConsumerInfo) => known.includes(name);
    const disturbed = new Set<string>();
    for (let round = 1; ; round += 1) {
      if (round > 1 || isHeld) await this.replicate();
      await update('interest');
      // The stream already has its retention, so a failed reading must not report the opposite.
      const short = await this.listShort(isKnown, deadline).catch(() => []);
      const isLast = round >= maxRoundsForNewConsumers && !short.some(isKnown);
      for (const { name } of isLast || !isHeld ? short : []) disturbed.add(name);
      if (isLast || short.length === 0) return describeDisturbed(stream, [...disturbed]);
      // Only under limits retention does an update of a consumer add its replicas.
      await update('limits');
      if (performance.now() > deadline) {
        const names = short.map(({ name }) => name);
        const text = `These consumers of ${stream} do not have all their replicas yet: ${joinFirstNames(names, 10)}. Check their servers, and stop the applications that declare them.`;
        throw new BackupError('timeout', text);
      }
    }
  }

  /** Gives the marked consumers their own `num_replicas` again, and returns the advice for those that keep the temporary one. */
  async unsetReplicas(): Promise<string[]> {
    const failed: string[] = [];
    await inParallel(await this.list().catch(() => []), maxConcurrentApiRequests, (consumer) =>
      this.unset(consumer).catch(() => failed.push(consumer.name)),
    );
    if (failed.length === 0) return [];
    return [
      `Update these consumers of ${this.stream} with their own configuration, or a request that creates one again is rejected: ${joinFirstNames(failed, 10)}. ` +
        'The restore could not undo its temporary num_replicas.',
    ];
  }

  private async unset(consumer: ConsumerInfo): Promise<void> {
    const { inactive_threshold: threshold } = consumer.config;
    // A consumer that was due to expire during its scale-up never does, and would keep every message. A new threshold restarts its timer.
    const mustRestart = this.scaled.has(consumer.name) && typeof threshold === 'number';
    if (mustRestart) await this.update(consumer, { inactive_threshold: threshold - 1 });
    await this.update(consumer, unsetExplicitReplicas(consumer.config) ?? (mustRestart ? {} : undefined));
  }

  private async replicate(): Promise<void> {
    const short = (await this.list()).filter((consumer) => this.hasTooFewPeers(consumer));
    for (const { name } of short) this.scaled.add(name);
    await inParallel(short, maxConcurrentApiRequests, (consumer) =>
      this.update(consumer, replicateEphemeral(consumer.config, this.replicas)),
    );
  }

  /** Returns the consumers that have too few replicas. If there is none, waits until the replicas of the known and the scaled ones are current. */
  private async listShort(isKnown: (consumer: ConsumerInfo) => boolean, deadline: number): Promise<ConsumerInfo[]> {
    const isShort = (consumer: ConsumerInfo) => consumer.cluster?.leader !== undefined && this.hasTooFewPeers(consumer);
    const isReady = ({ cluster }: ConsumerInfo) => hasAllReplicas({ prefix: '', cluster, size: this.replicas });
    const consumers = await poll(() => this.list(), {
      delayMs: groupPollIntervalMs,
      isDone: (listed) =>
        listed.some(isShort) ||
        listed.filter((each) => isKnown(each) || this.scaled.has(each.name)).every(isReady) ||
        performance.now() > deadline,
    });
    return consumers.filter(isShort);
  }

  private hasTooFewPeers({ cluster }: ConsumerInfo): boolean {
    return 1 + (cluster?.replicas.length ?? 0) < this.replicas;
  }

  /** Changes fields of a consumer, unless it has expired or was deleted. */
  private async update({ name, config }: ConsumerInfo, changes: ConsumerConfig | undefined): Promise<void> {
    if (changes === undefined) return;
    const { api, stream, signal } = this;
    // The configuration of an ephemeral consumer may lack its name.
    const send = () => api.updateConsumer(stream, withoutServerMetadata({ ...config, name, ...changes }));
    const rejection = await retryUntilReply(api.connection, `Updating consumer ${name} of ${stream}`, signal, send);
    if (rejection && rejection.serverCode !== serverCodes.consumerDoesNotExist) throw rejection;
  }
}

function describeDisturbed(stream: string, names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return [
    `These consumers of ${stream} may skip messages that its other consumers had finished, because they were declared just as its retention changed: ${joinFirstNames(names, 10)}.`,
  ];
}
