import type { ClusterInfo, ReplicaInfo, StreamInfo } from '../../model';
import { countOf } from '../../util/text/format';

/**
 * Inactivity after which a replica counts as unresponsive. A healthy replica contacts its leader every second, but
 * servers mark a killed replica as offline only after two minutes or more.
 */
const unresponsiveAfterNs = 10e9;

/**
 * Returns whether a replica has been inactive for longer than a healthy one would be, or has never contacted the
 * leader.
 */
export function isUnresponsiveReplica({ active, current }: ReplicaInfo): boolean {
  // A replica that has never contacted a new leader has an activity time of zero.
  return active > unresponsiveAfterNs || (active === 0 && !current);
}

/** Returns whether a replica's server is down. Unlike {@link isUnresponsiveReplica}, it does not take a new replica for one. */
export function isKnownToBeDown({ offline, active }: ReplicaInfo): boolean {
  return offline || active > unresponsiveAfterNs;
}

/** The servers that the streams of an account reveal. */
export interface ServerSurvey {
  running: Set<string>;
  /** A replica of each server that no stream shows as running, by the server's name. */
  down: Map<string, ReplicaInfo>;
}

export function surveyServers(streams: Iterable<StreamInfo>, isDown: (replica: ReplicaInfo) => boolean): ServerSurvey {
  const groups = [...streams].flatMap(({ cluster }) => cluster ?? []);
  const replicas = groups.flatMap((group) => group.replicas);
  const running = new Set([
    ...groups.flatMap(({ leader }) => leader ?? []),
    ...replicas.flatMap((replica) => (isDown(replica) ? [] : replica.name)),
  ]);
  return { running, down: new Map(replicas.flatMap((each) => (running.has(each.name) ? [] : [[each.name, each]]))) };
}

/** Time after a crash by which a cluster has reported the server offline. It takes up to 4 minutes. */
export const offlineDetectionTimeoutMs = 270_000;

/** Maximum inactivity of a recently active replica. Allows for two late heartbeats in a row. */
const recentActivityNs = 3e9;

/**
 * Returns whether a replica contacted its leader recently, which shows that its server is running even if it does not
 * respond to this client.
 */
export function isRecentlyActiveReplica({ offline, active }: ReplicaInfo): boolean {
  return !offline && active > 0 && active < recentActivityNs;
}

/** Kinds of problems in a stream's Raft group, most severe first. */
export type ReplicaProblemKind = 'lostQuorum' | 'noLeader' | 'offlineReplica' | 'laggingReplica';

export interface ReplicaProblem {
  kind: ReplicaProblemKind;
  /** One-sentence description for a tooltip. */
  text: string;
}

/** The problem reported for a stream for which no server responded during a listing. */
const unavailableStreamProblem: ReplicaProblem = {
  kind: 'noLeader',
  text: 'The stream is not responding. It has no leader, its servers are unavailable, or an attempt to restore it failed.',
};

/**
 * Returns whether a stream looks like the leftover of a failed restore: it never had a message, it has no consumers,
 * and a replica is inactive. This is not conclusive, because an unreachable server looks the same for minutes.
 */
export function mayBeRestoreLeftover({ state, cluster }: StreamInfo): boolean {
  if (state.lastSeq > 0n || state.consumerCount > 0 || cluster?.leader === undefined) return false;
  return cluster.replicas.some((replica) => !replica.offline && isUnresponsiveReplica(replica));
}

/**
 * Returns a stream's replication problem as seen by its leader. Returns undefined for a healthy stream or a standalone
 * server.
 *
 * @param info Undefined if the stream did not respond.
 */
export function findStreamReplicaProblem(info: StreamInfo | undefined): ReplicaProblem | undefined {
  if (info === undefined) return unavailableStreamProblem;
  const { config, cluster } = info;
  if (cluster === undefined) return undefined;
  const problem = findGroupReplicaProblem(cluster, config.num_replicas ?? 1);
  if (problem === undefined || !mayBeRestoreLeftover(info)) return problem;
  return { ...problem, text: `${problem.text} The stream is empty and may have been left by a failed restore.` };
}

/**
 * Returns the most severe problem of a Raft group, or undefined if the group is healthy.
 *
 * @param replicas Configured number of replicas. The quorum is the smallest majority of them.
 */
export function findGroupReplicaProblem(
  { leader, replicas: peers }: ClusterInfo,
  replicas: number,
): ReplicaProblem | undefined {
  const offline = peers.filter((peer) => peer.offline);
  const lagging = peers.filter((peer) => !peer.offline && !peer.current);
  const quorum = Math.floor(replicas / 2) + 1;
  const reachable = replicas - offline.length;
  if (reachable < quorum) {
    const quorumText = quorum === 1 ? '1 is needed' : `${quorum} are needed`;
    const text = `Quorum is lost: ${reachable} of ${countOf(replicas, 'replica')} can be reached, but ${quorumText}.`;
    return { kind: 'lostQuorum', text: `${text} Offline: ${formatPeerNames(offline)}.` };
  }
  if (leader === undefined) return { kind: 'noLeader', text: 'There is no leader, so nothing can be written or read.' };
  if (offline.length > 0) return { kind: 'offlineReplica', text: `Offline: ${formatPeerNames(offline)}.` };
  if (lagging.length > 0) return { kind: 'laggingReplica', text: `Not current: ${formatPeerNames(lagging)}.` };
  return undefined;
}

function formatPeerNames(peers: ClusterInfo['replicas']): string {
  return peers.map((peer) => peer.name).join(', ');
}
