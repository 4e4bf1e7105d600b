import type { ClusterInfo, StreamInfo } from '../../model';
import { replicasOf } from './step';

/** Lowest average speed of a catch-up that is waited for. With publishers, a lag could otherwise rise and fall indefinitely. */
const minBytesPerMs = 100;
/** Time after which new states no longer count as progress, besides the catch-up. New consumers could otherwise extend the wait indefinitely. */
const maxReconfigurationMs = 600_000;

/** The Raft group of a stream or a consumer, and the number of replicas that it needs. */
export interface Group {
  /** Undefined for the group of the stream. */
  consumer?: string;
  cluster: ClusterInfo | undefined;
  size: number;
}

/** The state that ends a wait. */
export interface WaitGoal {
  /**
   * `quorum`: a quorum of the stream's replicas has its messages. `consumers`: the stream has a quorum, and all its replicas have the
   * consumers. `replicas`: all replicas of the stream and its consumers are current, and the server reports no change. Default: `replicas`.
   */
  until?: 'quorum' | 'consumers' | 'replicas';
  /** Whether a group that has a quorum may lack the replicas on offline servers. Default: false. */
  excusesOffline?: boolean;
  /** Whether the stream has no publishers, so that all its replicas can be current at the same time. Default: false. */
  isClosed?: boolean;
  /** The number of replicas that the stream must have. Default: the one that it reports. */
  replicas?: number;
}

/** Follows the Raft groups of a stream over several readings. Each check returns what is still missing, as a sentence. */
export class ReplicaWatch {
  private readonly startTime = performance.now();
  private lastProgressTime = this.startTime;
  /** The longest time that the catch-up of the stream's messages may take. */
  private catchUpMs = 0;
  private readonly seenStates = new Set<string>();
  private readonly lags = new Map<string, number>();
  /** The number of consecutive readings in which a replica was current, by its group's name and servers, and its own server. */
  private readonly currentReadings = new Map<string, number>();

  /** The groups in the latest reading. The first is that of the stream. */
  groups: Group[] = [];

  constructor(private readonly goal: WaitGoal = {}) {}

  /** Time since the last progress, in milliseconds. */
  get stalledMs(): number {
    return performance.now() - this.lastProgressTime;
  }

  checkStream({ cluster, config, state }: StreamInfo): string | undefined {
    const group = { cluster, size: this.goal.replicas ?? replicasOf(config) };
    this.groups = [group];
    if (cluster === undefined && group.size === 1) return undefined;
    this.catchUpMs ||= (group.size * state.bytes) / minBytesPerMs;
    for (const { name, lag } of cluster?.replicas ?? []) {
      if (lag < (this.lags.get(name) ?? 0)) this.recordProgress(this.startTime + this.catchUpMs);
      this.lags.set(name, lag);
    }
    const count = serversOf(cluster).length;
    return this.checkGroup(group, count !== group.size && `It has ${count} instead of ${group.size} replicas.`);
  }

  /** Checks the consumers of the stream that was checked last. */
  checkConsumers(groups: readonly Group[]): string | undefined {
    const servers = serversOf(this.groups[0]?.cluster);
    this.groups.push(...groups);
    const obstacles = groups.map((group) => {
      const peers = serversOf(group.cluster);
      const isPlaced = peers.length >= group.size && peers.every((peer) => servers.includes(peer));
      return this.checkGroup(group, !isPlaced && `Consumer ${group.consumer} is not on the servers of its stream yet.`);
    });
    return obstacles.find(Boolean);
  }

  private checkGroup({ consumer, cluster, size }: Group, misplacement: string | false): string | undefined {
    const { until = 'replicas', excusesOffline = false } = this.goal;
    const label = consumer === undefined ? 'The stream' : `Consumer ${consumer}`;
    const key = JSON.stringify([label, serversOf(cluster), cluster?.change]);
    this.recordState(key);
    if (cluster?.leader === undefined) return `${label} has no leader.`;
    const peers = [{ name: cluster.leader, current: true, offline: false }, ...cluster.replicas];
    const lagging = peers.filter(({ name, current }) => !this.isConfirmed(key + name, current));
    const hasQuorum = peers.length - lagging.length > size / 2;
    if (consumer === undefined && until !== 'replicas')
      return hasQuorum ? undefined : 'The stream has no quorum of current replicas.';
    if (until === 'replicas' && cluster.change !== undefined) return `The server reports: ${cluster.change}.`;
    if (misplacement !== false) return misplacement;
    const awaited = lagging.findLast(({ offline }) => !(offline && excusesOffline && hasQuorum));
    return awaited && `${label} has no current replica on ${awaited.name}.`;
  }

  /**
   * Requires two readings in a row for a catch-up, because a new replica counts as current until it requests that. In an open stream,
   * each replica can have them at another time, because a busy group rarely has all of them current at once.
   */
  private isConfirmed(replica: string, isCurrent: boolean): boolean {
    const { until = 'replicas', isClosed = false } = this.goal;
    const needed = until === 'consumers' ? 1 : 2;
    const before = this.currentReadings.get(replica) ?? 0;
    const readings = isCurrent || (before >= needed && until === 'replicas' && !isClosed) ? before + 1 : 0;
    this.currentReadings.set(replica, readings);
    if (isCurrent) this.recordState(replica);
    return readings >= needed;
  }

  private recordState(state: string): void {
    if (!this.seenStates.has(state)) this.recordProgress(this.startTime + maxReconfigurationMs + this.catchUpMs);
    this.seenStates.add(state);
  }

  private recordProgress(latestTime: number): void {
    this.lastProgressTime = Math.max(this.lastProgressTime, Math.min(performance.now(), latestTime));
  }
}

export function countCurrentReplicas({ cluster }: Group): number {
  return cluster?.leader === undefined ? 0 : 1 + cluster.replicas.filter(({ current }) => current).length;
}

export function hasQuorum(group: Group): boolean {
  return countCurrentReplicas(group) > group.size / 2;
}

/** Returns whether every replica is current, except on the servers that are offline. */
export function hasAllReplicas(group: Group): boolean {
  const offline = group.cluster?.replicas.filter((replica) => replica.offline && !replica.current) ?? [];
  return hasQuorum(group) && countCurrentReplicas(group) + offline.length >= group.size;
}

/** Returns the servers that have no current replica, although they should have one. */
export function listAbsentServers(cluster: ClusterInfo): string[] {
  const current = [cluster.leader, ...cluster.replicas.flatMap((each) => (each.current ? each.name : []))];
  return [...new Set([...serversOf(cluster), ...(cluster.targets ?? [])])].filter((name) => !current.includes(name));
}

function serversOf(cluster: ClusterInfo | undefined): string[] {
  return [cluster?.leader ?? [], cluster?.replicas.map(({ name }) => name) ?? []].flat().sort();
}
