import type {
  RecoveryCondition,
  RecoveryConditions,
  RecoveryPeer,
  RecoveryPicture,
  RecoveryServer,
  SeenStream,
} from '../../results/recoveryResults';
import { joinNames } from '../../util/joinNames';
import { countOf } from '../../util/countOf';

/** Minimum number of replicas that keeps a quorum after losing one. */
const minResilientReplicas = 3;

/** Returns the quorum, which is the smallest majority of the replicas. */
export function quorumOf(replicas: number): number {
  return Math.floor(replicas / 2) + 1;
}

export function isOffline({ state }: RecoveryPeer): boolean {
  return state === 'offline';
}

/** Formats server names as `n1`, `n1 and n2` or `n1, n2 and n3`. */
export function formatServerNames(each: readonly { server: string }[]): string {
  return joinNames(each.map(({ server }) => server));
}

/** Evaluates the four conditions under which a stream recovers automatically from the loss of a server. */
export function evaluateRecoveryConditions(stream: SeenStream, clusterState: RecoveryPicture): RecoveryConditions {
  return {
    replicas: evaluateReplicaCount(stream),
    quorum: evaluateQuorum(stream),
    freeServer: evaluateFreeServer(stream, clusterState),
    peersRemoved: evaluatePeersRemoved(stream, clusterState),
  };
}

function evaluateReplicaCount({ replicas }: SeenStream): RecoveryCondition {
  if (replicas >= minResilientReplicas) return { state: 'met', seen: `It has ${countOf(replicas, 'replica')}.` };
  return { state: 'notMet', seen: `It has ${countOf(replicas, 'replica')}, but 3 are needed.` };
}

function evaluateQuorum({ peers, replicas }: SeenStream): RecoveryCondition {
  if (peers.length === 0)
    return { state: 'notKnown', seen: 'The stream is not responding, and no server reports where its replicas are.' };
  const online = peers.filter((peer) => !isOffline(peer)).length;
  const size = Math.max(peers.length, replicas);
  const quorumSize = quorumOf(peers.length);
  const seen = `${online} of ${countOf(size, 'replica')} can be reached; ${quorumSize === 1 ? '1 is' : `${quorumSize} are`} needed.`;
  return { state: online >= quorumSize ? 'met' : 'notMet', seen };
}

function evaluateFreeServer(stream: SeenStream, clusterState: RecoveryPicture): RecoveryCondition {
  const { clustered, servers, allServers } = clusterState;
  if (!clustered) return { state: 'notMet', seen: 'The server is not in a cluster.' };
  const others = servers.filter(({ name, online }) => online && stream.peers.every(({ server }) => server !== name));
  const reasons = others.map((server) => ({ server, reason: findPlacementObstacle(stream, server, clusterState) }));
  const eligible = reasons.find(({ reason }) => reason === undefined);
  if (eligible !== undefined)
    return { state: 'met', seen: `${eligible.server.name} has no replica of the stream and can host one.` };
  if (!allServers) {
    return { state: 'notKnown', seen: 'A system account context is required to list the other servers.' };
  }
  const rejected = reasons.map(({ server, reason }) => `${server.name} ${reason}`).join(', ');
  return {
    state: 'notMet',
    seen:
      rejected === ''
        ? 'Every responding server already has a replica.'
        : `No other server can host a replica: ${rejected}.`,
  };
}

/** Returns the reason why a server cannot host a replica, or undefined if none is known. */
function findPlacementObstacle(
  { placement = {}, peers, holds }: SeenStream,
  { name, cluster, tags = [], storage }: RecoveryServer,
  { servers, quorumOfMeta }: RecoveryPicture,
): string | undefined {
  const members = quorumOfMeta?.peers;
  if (members?.every(({ server }) => server !== name)) return 'is not in the meta group';
  const homeCluster = servers.find((each) => peers.some(({ server }) => server === each.name))?.cluster;
  const required = placement.cluster || homeCluster;
  if (cluster !== undefined && required !== undefined && cluster !== required) return `is in cluster ${cluster}`;
  const missingTag = storage && (placement.tags ?? []).find((tag) => !matchesPlacementTag(tags, tag));
  if (missingTag !== undefined) return `does not match the placement tag ${missingTag}`;
  const freeBytes = storage && storage.limit - storage.used;
  return freeBytes !== undefined && freeBytes < (holds?.bytes ?? 0) ? 'does not have enough free storage' : undefined;
}

/**
 * Matches a placement tag as servers do: case-insensitively, with `!ssd` meaning that the server must not have the tag.
 */
function matchesPlacementTag(tags: readonly string[], required: string): boolean {
  const includesTag = (tag: string) => tags.some((each) => each.toLowerCase() === tag.toLowerCase());
  return required.startsWith('!') ? !includesTag(required.slice(1)) : includesTag(required);
}

function evaluatePeersRemoved({ peers }: SeenStream, { quorumOfMeta }: RecoveryPicture): RecoveryCondition {
  const offlinePeers = peers.filter(isOffline);
  if (offlinePeers.length > 0)
    return {
      state: 'notMet',
      seen: `Offline but not removed from the stream's peers: ${formatServerNames(offlinePeers)}.`,
    };
  if (peers.length > 0) return { state: 'met', seen: "All of the stream's peers can be reached." };
  const offlineMetaPeers = quorumOfMeta?.peers?.filter(isOffline) ?? [];
  if (offlineMetaPeers.length === 0)
    return { state: 'notKnown', seen: "No server reports where the stream's replicas are." };
  return { state: 'notMet', seen: `Offline but still in the meta group: ${formatServerNames(offlineMetaPeers)}.` };
}
