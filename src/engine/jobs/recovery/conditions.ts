import type { RecoveryCondition, RecoveryConditions, RecoveryPicture, SeenStream } from '../../results/recoveryResults';
import { countOf } from '../../util/text/countOf';
import { evaluateSpareServer } from './evaluateSpareServer';
import { formatServerNames, isOffline, quorumOf } from './peerStates';

/** Minimum number of replicas that keeps a quorum after losing one. */
const minResilientReplicas = 3;

/** Evaluates the four conditions under which a stream recovers automatically from the loss of a server. */
export function evaluateRecoveryConditions(stream: SeenStream, clusterState: RecoveryPicture): RecoveryConditions {
  return {
    replicas: evaluateReplicaCount(stream),
    quorum: evaluateQuorum(stream),
    freeServer: evaluateSpareServer(stream, clusterState),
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
