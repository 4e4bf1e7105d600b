import type { ClusterInfo, ReplicaInfo, StreamInfo } from '../../../model';
import { shortHash } from '../../../nats/api/streamIdentity';
import { isRecentlyActiveReplica, isUnresponsiveReplica } from '../../../nats/cluster/replicaHealth';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import type { RecoveryPeer, RecoveryPicture, RecoveryServer } from '../../../results/recoveryResults';

const unknownServerNamePattern = /^Server name unknown at this time \(peerID: (\w+)\)$/;

/**
 * Returns a replica's server name, or its peer ID if the server has not been seen since the others started. The ID also
 * works for removing the peer.
 */
export function serverNameOf({ name }: Pick<ReplicaInfo, 'name'>): string {
  return unknownServerNamePattern.exec(name)?.[1] ?? name;
}

export function peerIdOf({ name }: Pick<ReplicaInfo, 'name'>): string {
  return unknownServerNamePattern.exec(name)?.[1] ?? shortHash(name);
}

/** Returns whether two names or peer IDs refer to one server. A peer ID is the hash of a name. */
export function isSameServer(a: string, b: string): boolean {
  return a === b || shortHash(a) === b || shortHash(b) === a;
}

/** Returns a report's name for a server. One account's streams can reveal the name, while another's report has only the ID. */
export function findServerName({ servers }: RecoveryPicture, nameOrId: string): string {
  return servers.find(({ name }) => isSameServer(name, nameOrId))?.name ?? nameOrId;
}

type ServerLocation = Pick<RecoveryServer, 'cluster' | 'tags'>;

interface ServerObservation {
  online?: boolean;
  offline?: boolean;
  lastHeard?: number;
  /** Present once any server has reported it instead of the name. */
  peerId?: string;
}

/**
 * Tracks which servers are reachable by combining direct responses with the peer states that each stream's leader
 * reports. A server that responded directly is online regardless of other reports.
 */
export class ServerStatusTracker {
  private readonly observations = new Map<string, ServerObservation>();
  /** A server that has joined after another one was lost knows only that one's ID. */
  private readonly namesById = new Map<string, string>();
  private readonly responding = new Map<string, ServerLocation>();
  private readonly reports: ReadonlyMap<string, ServerReport>;

  /**
   * Creates a tracker from the servers' own reports, which may be empty.
   *
   * @param at Time of the query, in milliseconds since the Unix epoch.
   */
  constructor(
    reports: readonly ServerReport[],
    private readonly at: number,
  ) {
    this.reports = new Map(reports.map((report) => [report.name, report]));
    for (const { name, meta } of reports) {
      this.markResponding(name);
      if (meta !== undefined) this.recordGroup(meta, meta.leader === name);
      // A server that was too busy to send its report in time is still in contact with the meta leader.
      const activePeers = meta?.leader === name ? meta.replicas.filter(isRecentlyActiveReplica) : [];
      for (const peer of activePeers) this.markResponding(peer.name);
    }
  }

  /** Records that a server responded directly. */
  markResponding(name: string, location: ServerLocation = {}): void {
    this.responding.set(name, { ...this.responding.get(name), ...location });
    this.recordObservation(name, { online: true });
  }

  /**
   * Records the peer states reported by a stream's group. Without a leader, no member is in contact with all the
   * others.
   *
   * @param hasWaitedForElection Whether the caller waited longer than an election takes. If there is still no leader, replicas that
   * are not current count as offline.
   */
  recordStream({ cluster }: StreamInfo, hasWaitedForElection = false): void {
    if (cluster === undefined) return;
    this.recordGroup(cluster, cluster.leader !== undefined);
    if (!hasWaitedForElection || cluster.leader !== undefined) return;
    for (const replica of cluster.replicas)
      if (!replica.current) this.recordObservation(this.nameOf(replica), { offline: true });
  }

  isOnline(nameOrId: string): boolean {
    const name = this.namesById.get(nameOrId) ?? nameOrId;
    // With reports, all servers were queried and given time to respond.
    if (this.reports.size > 0) return this.responding.has(name);
    const { online = false, offline = false } = this.observations.get(name) ?? {};
    // A server is assumed to be online unless it was reported offline.
    return online || !offline;
  }

  /** Returns the replicas of a group, leader first. */
  peersOf({ leader, replicas }: ClusterInfo): RecoveryPeer[] {
    const peers = replicas.map((replica): RecoveryPeer => {
      const server = this.nameOf(replica);
      if (!this.isOnline(server)) return { server, state: 'offline', ...this.offlineSince(server) };
      if (replica.current) return { server, state: 'current' };
      const silent = leader !== undefined && isUnresponsiveReplica(replica) ? { silent: true as const } : {};
      return { server, state: 'lagging', ...(replica.lag > 0 ? { lag: replica.lag } : {}), ...silent };
    });
    if (leader === undefined) return peers;
    if (this.isOnline(leader)) return [{ server: leader, state: 'current' }, ...peers];
    return [{ server: leader, state: 'offline', ...this.offlineSince(leader) }, ...peers];
  }

  list(): RecoveryServer[] {
    const names = [...this.observations.keys()].sort();
    return names.map((name) => {
      const report = this.reports.get(name);
      const online = this.isOnline(name);
      const { peerId = name } = this.observations.get(name) ?? {};
      if (!online) return { name, online, ...this.offlineSince(name), ...(peerId !== name && { peerId }) };
      if (report === undefined) return { name, online, ...this.responding.get(name) };
      const { version, cluster, tags, storage, memory, uniqueTag, haAssets } = report;
      const placement = { tags, storage, memory, haAssets, ...(uniqueTag !== undefined && { uniqueTag }) };
      return { name, online, version, ...(cluster === undefined ? {} : { cluster }), ...placement };
    });
  }

  private recordGroup({ leader, replicas }: ClusterInfo, isReportedByLeader: boolean): void {
    if (leader !== undefined) this.recordObservation(leader, {});
    if (leader !== undefined && isReportedByLeader) this.recordObservation(leader, { online: true });
    for (const replica of replicas) {
      const inactiveNanos = Number(replica.active);
      const isUnresponsive = isReportedByLeader && isUnresponsiveReplica(replica);
      const isResponsive = isReportedByLeader && replica.current && !isUnresponsive;
      const server = serverNameOf(replica);
      this.recordObservation(this.nameOf(replica), {
        ...(server !== replica.name && { peerId: server }),
        ...(replica.offline || isUnresponsive ? { offline: true } : isResponsive ? { online: true } : {}),
        ...(isReportedByLeader && inactiveNanos > 0 ? { lastHeard: this.at - inactiveNanos / 1e6 } : {}),
      });
    }
  }

  private nameOf(replica: ReplicaInfo): string {
    const server = serverNameOf(replica);
    return this.namesById.get(server) ?? server;
  }

  /** Registers a new name, and removes and returns the observation that was recorded under its ID. */
  private registerName(name: string): ServerObservation {
    const id = shortHash(name);
    const observation = this.observations.get(id) ?? {};
    this.observations.delete(id);
    this.namesById.set(id, name);
    return observation;
  }

  private recordObservation(name: string, { online, offline, lastHeard, peerId }: ServerObservation): void {
    const known = this.observations.get(name) ?? this.registerName(name);
    const last = Math.max(known.lastHeard ?? 0, lastHeard ?? 0);
    this.observations.set(name, {
      ...known,
      ...(online && { online }),
      ...(offline && { offline }),
      ...(peerId !== undefined && { peerId }),
      ...(last > 0 && { lastHeard: last }),
    });
  }

  private offlineSince(name: string): { offlineSince?: string } {
    const lastHeard = this.observations.get(name)?.lastHeard;
    return lastHeard === undefined ? {} : { offlineSince: new Date(lastHeard).toISOString() };
  }
}
