import { replicateEphemeral, unsetTemporaryReplicas } from '../../config/fields/explicitReplicas';
import { markKindOf } from '../../config/fields/marks';
import { withoutServerMetadata } from '../../config/text/canonicalJson';
import { BackupError, isBackupError } from '../../errors';
import type { ConsumerConfig, ConsumerInfo, StreamConfig } from '../../model';
import { serverCodes } from '../../nats/api/apiRequest';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import { neverAborted } from '../../util/async/abort';
import { inParallel } from '../../util/async/inParallel';
import { poll } from '../../util/async/retry';
import { joinFirstNames } from '../../util/text/format';
import { retryRequest, retryUntilReply } from '../server/retryRequest';
import { awaitSettled, pollIntervalMs, uploadWait } from './awaitSettled';
import { deleteHolder, holderName, holdMessages, temporaryConsumerError } from './holdMessages';
import { hasAllReplicas, type Group } from './replicaWatch';
import { replicasOf, type StepResult } from './step';

/** Number of updates after which a new consumer no longer causes another one. Readers can appear faster than they are replicated. */
const maxRoundsForNewConsumers = 3;
/**
 * Time for which a declaration from before an update can still remove replicas. The cluster decides that at once, but first waits up
 * to 2 seconds for the consumer's leader (`jsClusteredConsumerRequest`).
 */
const lateDeclarationMs = 3000;

export interface InterestTarget {
  api: JetStreamApi;
  signal: AbortSignal;
  send: (config: StreamConfig) => Promise<void>;
  /** Whether to use `holdMessages` for ephemeral consumers. A user who may not delete its consumer must not create it. */
  canHold: boolean;
  /** Names of the ephemeral consumers of an upload. Default: none. */
  ephemeral?: readonly string[];
}

/**
 * Gives a replicated stream interest retention before 2.15, and each ephemeral consumer all replicas. That includes the consumers that
 * an application has created or declared in the meantime, because each such request leaves one replica (see `replicateEphemeral`).
 * It can be repeated after a kill.
 *
 * @throws BackupError if the stream keeps limits retention, for example because its messages cannot be held during the update.
 */
export async function returnToInterest(config: StreamConfig, target: InterestTarget): Promise<StepResult> {
  const { api, signal, send, canHold, ephemeral: restored = [] } = target;
  const { name: stream } = config;
  const consumers = new EphemeralConsumers(api, config, signal);
  // A listing lacks a restored consumer until that has a leader.
  const known = [...restored, ...(await consumers.list()).map(({ name }) => name)];
  // A declaration can arrive just before the update. The other replicas would then remove the backlog that only its consumer needs.
  const isHeld = known.includes(holderName) || (canHold && known.length > 0);
  if (isHeld)
    await holdMessages(api, config).catch((error: unknown) => {
      throw holdError(stream, error);
    });
  let advice: string[];
  try {
    advice = await consumers.updateRetention(send, known, isHeld);
  } catch (error) {
    if (isHeld) await deleteHolder(api, stream);
    throw error;
  }
  const holderAdvice = isHeld ? await deleteHolder(api, stream) : undefined;
  const warnings = [advice, holderAdvice ?? [], await consumers.unsetReplicas()].flat();
  return { warnings, keepsHolder: holderAdvice !== undefined };
}

/** Returns the error for a stream whose consumers cannot be protected by {@link returnToInterest}. */
export function holdError(stream: string, cause: unknown): BackupError {
  return temporaryConsumerError(stream, `protects the backlog of ${stream} while its retention changes`, cause);
}

/** The consumers of a replicated stream that have no durable name. Their requests ignore a cancellation, which would leave temporary values. */
class EphemeralConsumers {
  private readonly stream: string;
  private readonly replicas: number;
  /** The names of those that were given more replicas. */
  private readonly scaled = new Set<string>();

  constructor(
    private readonly api: JetStreamApi,
    private readonly config: StreamConfig,
    private readonly signal: AbortSignal,
  ) {
    this.stream = config.name;
    this.replicas = replicasOf(config);
  }

  async list(): Promise<ConsumerInfo[]> {
    const { api, stream } = this;
    const read = () => orDenial(api.listConsumers(stream));
    const listed = await retryRequest(api.connection, `Reading stream ${stream}`, neverAborted, read);
    return isBackupError(listed) ? [] : listed.filter(({ config }) => config.durable_name === undefined);
  }

  /** Repeats the update until it leaves none of the `known` consumers with too few replicas. Returns advice about the others. */
  async updateRetention(send: InterestTarget['send'], known: readonly string[], isHeld: boolean): Promise<string[]> {
    const { stream, config } = this;
    // An application that keeps declaring its consumers allows no progress.
    const deadline = performance.now() + uploadWait.stallTimeoutMs;
    const isKnown = ({ name }: ConsumerInfo) => known.includes(name);
    const disturbed = new Set<string>();
    // Only under limits retention does an update of a consumer add its replicas.
    const relax = () => send({ ...config, retention: 'limits' });
    // Without the hold, nothing has shown that these consumers may be updated. The stream must get its retention regardless.
    const replicate = (prepare?: typeof relax) =>
      this.replicate(prepare).catch((error: unknown) => {
        if (isHeld) throw error;
      });
    if (known.length > 0) await replicate(relax);
    for (let round = 1; ; round += 1) {
      await send(config);
      const repeatsForAny = round < maxRoundsForNewConsumers;
      const short = await this.watchForShort(known, (consumer) => repeatsForAny || isKnown(consumer));
      const isLast = !repeatsForAny && !(isHeld && short.some(isKnown));
      for (const { name } of isLast || !isHeld ? short : []) disturbed.add(name);
      if (isLast || short.length === 0) return describeDisturbed(stream, [...disturbed]);
      await relax();
      if (performance.now() > deadline) {
        const names = short.map(({ name }) => name);
        const text = `These consumers of ${stream} do not have all their replicas yet: ${joinFirstNames(names, 10)}. Check their servers, and stop the applications that declare them.`;
        throw new BackupError('timeout', text);
      }
      await replicate();
    }
  }

  /** Gives the marked consumers their own `num_replicas` again, and returns the advice for those that keep the temporary one. */
  async unsetReplicas(): Promise<string[]> {
    const listed = await this.list().catch(() => undefined);
    const failed = listed ? [] : [...this.scaled];
    await inParallel(listed ?? [], maxConcurrentApiRequests, (consumer) =>
      this.unset(consumer).catch(() => failed.push(consumer.name)),
    );
    if (failed.length === 0) return [];
    return [
      `Update these consumers of ${this.stream} with their own configuration, or a request that creates one again is rejected: ${joinFirstNames(failed, 10)}. ` +
        'Their temporary num_replicas could not be undone.',
    ];
  }

  private async unset(consumer: ConsumerInfo): Promise<void> {
    const { inactive_threshold: threshold } = consumer.config;
    // A consumer that was due to expire during its scale-up never does, and would keep every message. A new threshold restarts its timer.
    const mustRestart = this.scaled.has(consumer.name) && typeof threshold === 'number';
    if (mustRestart) await this.update(consumer, { inactive_threshold: threshold - 1 });
    await this.update(consumer, unsetTemporaryReplicas(consumer.config) ?? (mustRestart ? {} : undefined));
  }

  /** @param prepare Runs first if any consumer has too few replicas. */
  private async replicate(prepare?: () => Promise<void>): Promise<void> {
    const short = (await this.list()).filter(({ cluster }) => this.hasTooFewPeers(cluster));
    if (short.length > 0) await prepare?.();
    for (const { name } of short) this.scaled.add(name);
    await inParallel(short, maxConcurrentApiRequests, (consumer) =>
      this.update(consumer, replicateEphemeral(consumer.config, this.replicas, markKindOf(this.config) ?? 'apply')),
    );
  }

  /**
   * Returns the consumers that have too few replicas, once no earlier declaration can take effect any more, or as soon as one of
   * them `isUrgent`. If there is none, waits until the replicas of the known and the scaled ones are current.
   */
  private async watchForShort(
    known: readonly string[],
    isUrgent: (consumer: ConsumerInfo) => boolean,
  ): Promise<ConsumerInfo[]> {
    const { api, stream, signal, replicas } = this;
    const replicated = [...new Set([...known, ...this.scaled])];
    const end = performance.now() + (replicated.length > 0 ? lateDeclarationMs : 0);
    const isShort = ({ cluster }: Partial<Group>) => cluster?.leader !== undefined && this.hasTooFewPeers(cluster);
    let listed: ConsumerInfo[] = [];
    const read = async () => {
      const isLate = performance.now() >= end;
      listed = await this.list();
      return isLate || listed.filter(isShort).some(isUrgent);
    };
    try {
      await poll(read, { delayMs: pollIntervalMs, isDone: Boolean });
      // The listing lacks a consumer whose leader has not replied.
      const clusters = new Map(listed.map(({ name, cluster }) => [name, cluster]));
      const consumers = replicated.filter((name) => !hasAllReplicas({ cluster: clusters.get(name), size: replicas }));
      if (listed.some(isShort) || consumers.length === 0) return listed.filter(isShort);
      const stallTimeoutMs = ([, ...groups]: readonly Group[]) =>
        groups.some(isShort) ? 0 : uploadWait.stallTimeoutMs;
      await awaitSettled(api, stream, { ...uploadWait, until: 'consumers', consumers, signal, stallTimeoutMs });
      await read();
    } catch {
      // The stream already has its retention, so a failed reading must not report the opposite.
    }
    return listed.filter(isShort);
  }

  private hasTooFewPeers(cluster: Group['cluster']): boolean {
    return 1 + (cluster?.replicas.length ?? 0) < this.replicas;
  }

  /** Changes fields of a consumer, unless it has expired or was deleted. */
  private async update({ name, config }: ConsumerInfo, changes: ConsumerConfig | undefined): Promise<void> {
    if (changes === undefined) return;
    const { api, stream } = this;
    // The configuration of an ephemeral consumer may lack its name.
    const send = () => api.updateConsumer(stream, withoutServerMetadata({ ...config, name, ...changes }));
    const rejection = await retryUntilReply(
      api.connection,
      `Updating consumer ${name} of ${stream}`,
      neverAborted,
      send,
    );
    if (rejection && rejection.serverCode !== serverCodes.consumerDoesNotExist) throw rejection;
  }
}

function describeDisturbed(stream: string, names: readonly string[]): string[] {
  if (names.length === 0) return [];
  return [
    `These consumers of ${stream} may skip messages that its other consumers had finished, because they were declared just as its retention changed: ${joinFirstNames(names, 10)}.`,
  ];
}
