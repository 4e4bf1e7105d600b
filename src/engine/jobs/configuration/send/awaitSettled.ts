import { BackupError, toBackupError } from '../../../errors';
import type { ClusterInfo, ConsumerInfo, StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { poll } from '../../../util/async/retry';
import type { Semaphore } from '../../../util/async/semaphore';
import { joinNames } from '../../../util/text/format';
import { replicasOf } from '../steps/step';

const pollIntervalMs = 250;
/** Timeout of a request that a new leader may drop. */
const contactTimeoutMs = 2000;
/** Time without progress after which a wait fails. nats-server 2.9.10 takes 30 seconds to start moving a stream. */
const defaultStallTimeoutMs = 60_000;
/** Lowest average speed of a catch-up that is waited for. With publishers, a lag could otherwise rise and fall indefinitely. */
const minBytesPerMs = 100;
/** Time after which new states no longer count as progress, besides the catch-up. New consumers could otherwise extend the wait indefinitely. */
const maxReconfigurationMs = 600_000;

interface WaitOptions {
  signal: AbortSignal;
  /** Limits the concurrent requests of all streams. */
  slots: Semaphore;
  stallTimeoutMs?: number | undefined;
}

/**
 * Waits until a stream and all its consumers have their replicas, and the server reports no change of them.
 *
 * @throws BackupError `timeout` if they make no progress, `cancelled`, or an error that another reading cannot cure.
 */
export async function awaitSettled(
  api: JetStreamApi,
  stream: string,
  { signal, slots, stallTimeoutMs = defaultStallTimeoutMs }: WaitOptions,
): Promise<void> {
  const what = `Waiting for the replicas of stream ${stream}`;
  const watch = new ReplicaWatch();
  const read = async () => {
    throwIfAborted(signal, what);
    try {
      const info = await api.streamInfo(stream);
      // A listing takes seconds while a consumer has no leader.
      const obstacle = watch.checkStream(info);
      if (obstacle !== undefined) return obstacle;
      const listing = await api.readConsumerListing(stream);
      return watch.checkConsumers(info, listing) ?? (await contactLeaders(api, listing.consumers));
    } catch (thrown) {
      const { code, message } = toBackupError(thrown);
      if (code !== 'timeout' && code !== 'serverError') throw thrown;
      return message;
    }
  };
  const obstacle = await poll(() => slots.run(read), {
    delayMs: pollIntervalMs,
    abort: { signal, what },
    isDone: (found) => found === undefined || watch.stalledMs > stallTimeoutMs,
  });
  if (obstacle === undefined) return;
  const { absentServers: absent, isChanging } = watch;
  const text = [
    `The replicas of stream ${stream} have stopped making progress.`,
    obstacle,
    absent.length > 0 ? `Check these servers, and start them if they are down: ${joinNames(absent)}.` : [],
    isChanging && api.rules.coordinatesReplicaChanges
      ? `To cancel the change instead, send an empty request to $JS.API.STREAM.CANCEL_MOVE.${stream} with the NATS CLI, and then apply the previous configuration.`
      : [],
  ];
  throw new BackupError('timeout', text.flat().join(' '));
}

/**
 * Before 2.15, a listing shows the elected leader of a consumer up to a second before that server takes over and answers requests.
 *
 * @throws BackupError `timeout`
 */
async function contactLeaders(api: JetStreamApi, consumers: readonly ConsumerInfo[]): Promise<undefined> {
  if (api.rules.coordinatesReplicaChanges) return;
  const replicated = consumers.filter(({ config, cluster }) => config.durable_name && cluster?.replicas.length);
  await inParallel(replicated, maxConcurrentApiRequests, ({ stream, name }) =>
    api.findConsumer(stream, name, contactTimeoutMs),
  );
}

/** Follows the Raft groups of a stream over several readings. Each check returns what is still missing, as a sentence. */
class ReplicaWatch {
  private readonly startTime = performance.now();
  private lastProgressTime = this.startTime;
  /** The longest time that the catch-up of the stream's messages may take. */
  private catchUpMs = 0;
  private readonly seenStates = new Set<string>();
  private readonly lags = new Map<string, number>();
  /** The number of consecutive readings in which a replica was current, by its group's name and servers, and its own server. */
  private readonly currentReadings = new Map<string, number>();
  private previousConsumers = new Set<string>();

  /** The servers that had no current replica of the stream in the latest reading, although they should have one. */
  absentServers: string[] = [];
  /** Whether the server reported a change of the stream's replicas in that reading. */
  isChanging = false;

  get stalledMs(): number {
    return performance.now() - this.lastProgressTime;
  }

  checkStream({ cluster, config, state }: StreamInfo): string | undefined {
    if (cluster === undefined) return undefined;
    this.catchUpMs ||= (replicasOf(config) * state.bytes) / minBytesPerMs;
    for (const { name, lag } of cluster.replicas) {
      if (lag < (this.lags.get(name) ?? 0)) this.recordProgress(this.startTime + this.catchUpMs);
      this.lags.set(name, lag);
    }
    const current = [cluster.leader, ...cluster.replicas.flatMap((each) => (each.current ? each.name : []))];
    const expected = new Set([...serversOf(cluster), ...(cluster.targets ?? [])]);
    this.absentServers = [...expected].filter((name) => !current.includes(name));
    this.isChanging = cluster.change !== undefined;
    const count = serversOf(cluster).length;
    const hasOtherCount = count !== replicasOf(config) && `It has ${count} instead of ${replicasOf(config)} replicas.`;
    return this.checkGroup('The stream', cluster, hasOtherCount);
  }

  checkConsumers(
    { cluster, config }: StreamInfo,
    { consumers, missing }: { consumers: ConsumerInfo[]; missing: string[] },
  ): string | undefined {
    if (cluster === undefined) return undefined;
    const servers = serversOf(cluster);
    // Readers can appear faster than they are replicated.
    const lasting = consumers.filter((each) => each.config.durable_name || this.previousConsumers.has(each.name));
    this.previousConsumers = new Set(consumers.map(({ name }) => name));
    const obstacles = lasting.map(({ name, config: own, cluster: group }) => {
      const label = `Consumer ${name}`;
      if (group === undefined) return `${label} has no leader.`;
      // The number of replicas of an ephemeral consumer depends on the version and on earlier changes.
      const size = Math.min(own.num_replicas || (own.durable_name ? Infinity : 1), replicasOf(config));
      const peers = serversOf(group);
      const isPlaced = peers.length >= size && peers.every((peer) => servers.includes(peer));
      return this.checkGroup(label, group, !isPlaced && `${label} is not on the servers of its stream yet.`);
    });
    return missing.length > 0 ? `Consumer ${missing[0]} does not respond.` : obstacles.find(Boolean);
  }

  /**
   * Requires two readings in a row, because a new replica counts as current until it requests its catch-up. Each replica can
   * have them at another time, because a busy group rarely has all of them current at once.
   */
  private checkGroup(label: string, cluster: ClusterInfo, misplacement: string | false): string | undefined {
    const { leader, change, replicas } = cluster;
    const key = JSON.stringify([label, serversOf(cluster), change]);
    this.recordState(key);
    if (leader === undefined) return `${label} has no leader.`;
    if (change !== undefined) return `The server reports: ${change}.`;
    if (misplacement !== false) return misplacement;
    const lagging = [{ name: leader, current: true }, ...replicas].filter(({ name, current }) => {
      const before = this.currentReadings.get(key + name) ?? 0;
      const readings = before >= 2 || current ? before + 1 : 0;
      this.currentReadings.set(key + name, readings);
      if (readings === 2) this.recordState(key + name);
      return readings < 2;
    });
    return lagging.length === 0 ? undefined : `${label} has no current replica on ${lagging.at(-1)?.name}.`;
  }

  private recordState(state: string): void {
    if (!this.seenStates.has(state)) this.recordProgress(this.startTime + maxReconfigurationMs + this.catchUpMs);
    this.seenStates.add(state);
  }

  private recordProgress(latestTime: number): void {
    this.lastProgressTime = Math.max(this.lastProgressTime, Math.min(performance.now(), latestTime));
  }
}

function serversOf({ leader, replicas }: ClusterInfo): string[] {
  return [...(leader === undefined ? [] : [leader]), ...replicas.map(({ name }) => name)].sort();
}
