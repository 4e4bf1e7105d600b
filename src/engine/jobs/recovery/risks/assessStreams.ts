import { replacementBackupOf } from '../../../catalog/queries/recoveryBackups';
import { createPlaceholderSubjectError } from '../../../config/names/pausedSubject';
import { serverRules } from '../../../nats/api/serverRules';
import type {
  LeftByRestore,
  RecoveryCommand,
  RecoveryCondition,
  RecoveryConditions,
  RecoveryPicture,
  SeenStream,
  StreamRecovery,
} from '../../../results/recoveryResults';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { countOf } from '../../../util/text/format';
import { describeConsumersAhead } from '../../server/consumersAhead';
import { describeScaleUpRisk, isRiskyScaleUp, reusedNameAdvice } from '../../server/interestAdvice';
import { assessRestartedOrigin, assessUnreachable, describeMirrorAhead } from './assessUnreachable';
import { describeDamage, describeReset } from './describeResetBackups';
import { describeSalvage } from './describeSalvage';
import { evaluateSpareServer } from './evaluateSpareServer';
import { formatServerNames, isOffline, listShortReplicas, quorumOf, type StreamVerdict } from './peerStates';
import { describeRestoreLeftover } from './restoreLeftovers';

/** Determines the recovery status of every stream of an account. The result depends only on the arguments. */
export async function assessStreams(
  streams: readonly SeenStream[],
  clusterState: RecoveryPicture,
): Promise<StreamRecovery[]> {
  const streamsByName = new Map(streams.map((stream) => [stream.name, stream]));
  return await mapYielding(streams, (stream) => assessStream(stream, clusterState, streamsByName));
}

/**
 * Determines the recovery status of one stream.
 *
 * @param streamsByName All streams of the account by name, used to find mirrors and origins.
 */
export function assessStream(
  stream: SeenStream,
  clusterState: RecoveryPicture,
  streamsByName: ReadonlyMap<string, SeenStream>,
): StreamRecovery {
  const conditions = evaluateRecoveryConditions(stream, clusterState);
  const problems = [
    findShortReplicas(stream, conditions),
    findPause(stream),
    findConsumersAhead(stream),
    findUnfinishedRestore(stream),
  ];
  const status = problems.reduce(addProblem, classifyStream(stream, conditions, clusterState, streamsByName));
  return {
    ...stream,
    quorumNeeded: quorumOf(stream.replicas),
    current: stream.peers.filter(({ state }) => state === 'current').length,
    ...withUnfinishedApply(status, stream),
    conditions,
  };
}

function findShortReplicas(stream: SeenStream, { freeServer }: RecoveryConditions): StreamVerdict | undefined {
  const short = listShortReplicas(stream);
  const [first] = short;
  if (first === undefined) return undefined;
  const problems = short.map(
    ({ server, missingMessages }) =>
      `Replica ${server} counts as current, but lacks at least ${countOf(missingMessages, 'message')}.`,
  );
  const why = `${problems.join(' ')} A consumer whose leader is on ${short.length === 1 ? first.server : 'such a server'} skips the missing messages, which are then lost.`;
  if (short.length > 1 || freeServer.candidate === undefined) return { verdict: 'shortReplica', why };
  const command: RecoveryCommand = { id: 'removePeer', options: { stream: stream.name, peer: first.server } };
  return { verdict: 'shortReplica', why, command };
}

function findPause({ name, isPaused }: SeenStream): StreamVerdict | undefined {
  if (!isPaused) return undefined;
  return { verdict: 'paused', why: `It rejects publishers. ${createPlaceholderSubjectError(name).message}` };
}

function findUnfinishedRestore({ unfinishedRestore }: SeenStream): StreamVerdict | undefined {
  return unfinishedRestore && { verdict: 'unfinishedRestore', why: unfinishedRestore.text };
}

/** Explains an unfinished apply. The verdict is unchanged, so that the runbook still has the steps for the stream's replicas. */
function withUnfinishedApply(status: StreamVerdict, { unfinishedApply }: SeenStream): StreamVerdict {
  if (unfinishedApply === undefined) return status;
  const { text } = unfinishedApply;
  return { ...status, why: status.verdict === 'healthy' ? text : `${status.why} ${text}` };
}

/** Adds a problem to a status. It determines the status if the stream needs no other action. */
function addProblem(status: StreamVerdict, problem: StreamVerdict | undefined): StreamVerdict {
  if (problem === undefined) return status;
  return needsAction(status) ? { ...status, why: `${status.why} ${problem.why}` } : problem;
}

function needsAction({ verdict }: StreamVerdict): boolean {
  return verdict !== 'healthy' && verdict !== 'healsByItself';
}

function findConsumersAhead({ name: stream, consumersAhead }: SeenStream): StreamVerdict | undefined {
  if (consumersAhead === undefined) return undefined;
  const why = describeConsumersAhead(stream, consumersAhead).join(' ');
  const consumers = consumersAhead.flatMap(({ name, remedy }) => (remedy === 'newConsumer' ? [] : name));
  const startSequence = consumersAhead.some(({ remedy }) => remedy === 'startSequence');
  const command: RecoveryCommand = {
    id: 'restoreConsumers',
    options: { stream, consumers, until: '0', startSequence },
  };
  return { verdict: 'consumerAhead', why, ...(consumers.length > 0 && { command }) };
}

function classifyStream(
  stream: SeenStream,
  conditions: RecoveryConditions,
  clusterState: RecoveryPicture,
  streamsByName: ReadonlyMap<string, SeenStream>,
): StreamVerdict {
  const { peers, holds, needsNewerServer } = stream;
  if (needsNewerServer !== undefined) {
    const why = `Its server keeps it offline (${needsNewerServer}). No data is lost. Update the server.`;
    return { verdict: 'needsNewerServer', why };
  }
  if (stream.leftByRestore !== undefined) return assessRestoreLeftover(stream, stream.leftByRestore);
  if (stream.wasNotQueried) {
    const why =
      'It was not queried, because too many other streams timed out. Assess again in a few minutes, or use a system account context.';
    return { verdict: 'unknown', why };
  }
  if (holds === undefined || peers.every(isOffline))
    return { ...assessUnreachable(stream, streamsByName), isOffline: true };
  if (conditions.quorum.state === 'notMet') return assessWithoutQuorum(stream, conditions, clusterState);
  const assessment =
    assessRestartedOrigin(stream, streamsByName, Date.parse(clusterState.at)) ??
    assessReset(stream, streamsByName) ??
    assessWithQuorum(stream, conditions, clusterState);
  if (assessment.verdict !== 'healsByItself' || stream.change === undefined) return assessment;
  return { ...assessment, why: `${assessment.why} Its server reports: ${stream.change}.` };
}

/**
 * Returns the status for the leftover of a failed restore: replace it from a backup, or clean it up if there is none.
 */
function assessRestoreLeftover(stream: SeenStream, left: LeftByRestore): StreamVerdict {
  const { name, lastVerifiedBackup } = stream;
  const backup = replacementBackupOf(stream);
  const cause = left.restore === undefined ? ' A failed restore can leave a stream in this state.' : '';
  const seen =
    describeRestoreLeftover(name, left) + cause + describeDamage(lastVerifiedBackup) + describeSalvage(stream);
  if (backup === undefined) {
    const command: RecoveryCommand = { id: 'cleanUpRestore', options: { streams: [name] } };
    const advice =
      left.restore === undefined ? 'If you are sure that a restore failed, clean up the stream' : 'Clean up the stream';
    return { verdict: 'leftByRestore', why: `${seen} ${advice} to free the name.`, command };
  }
  const options = { source: backup.directory, streams: [name], existing: 'replace' as const };
  const why = `${seen} Replace the stream with the backup from ${backup.startedAt}.`;
  return { verdict: 'leftByRestore', why, command: { id: 'restoreStream', options } };
}

/**
 * Returns the status of a stream that was reset since its backup, or undefined if it was not. Servers do not report
 * this loss, because every replica is healthy.
 */
function assessReset(stream: SeenStream, streamsByName: ReadonlyMap<string, SeenStream>): StreamVerdict | undefined {
  const { name, lastVerifiedBackup: backup, repair } = stream;
  if (backup?.reset === undefined) return undefined;
  const why = describeReset(backup, repair) + describeSalvage(stream) + describeMirrorAhead(stream, streamsByName);
  if (repair?.backup === undefined || repair.mismatch) return { verdict: 'behindBackup', why };
  // A replace needs the user's confirmation, and is the only repair in place of a stream that cannot be merged.
  const { actionIfNamed: action } = repair;
  const existing = action === 'merge' ? action : action === 'replaceEmpty' ? 'replace-empty' : 'replace';
  const options = { source: repair.backup.directory, streams: [name] };
  return { verdict: 'behindBackup', why, command: { id: 'restoreStream', options: { ...options, existing } } };
}

function assessWithQuorum(
  stream: SeenStream,
  conditions: RecoveryConditions,
  clusterState: RecoveryPicture,
): StreamVerdict {
  const { peers, replicas } = stream;
  const offline = peers.filter(isOffline);
  if (offline.length === 0 && stream.isElectionOverdue) {
    const why =
      'It accepts no messages, because its servers are online but have not elected a leader. ' +
      `One possible cause is that their storage is full (${stream.inMemory ? 'max_memory_store' : 'max_file_store'}).`;
    return { verdict: 'noLeader', why };
  }
  if (offline.length === 0)
    return peers.length < replicas
      ? assessUnderReplicated(stream, conditions.freeServer, clusterState)
      : assessReachable(stream, clusterState);
  const startAdvice = `Start ${formatServerNames(offline)} to make the stream fully replicated again.`;
  return adviseOnLostPeers(stream, conditions, clusterState, startAdvice);
}

/**
 * Returns the status of a stream that has running and offline replicas. A peer removal needs a spare server and a meta
 * leader. A replacement under the same name needs neither, but is advised only without a quorum, because its replicas can
 * be short.
 */
function adviseOnLostPeers(
  { name, peers }: SeenStream,
  { quorum, freeServer: { state, seen, candidate } }: RecoveryConditions,
  { quorumOfMeta }: RecoveryPicture,
  startAdvice: string,
): StreamVerdict {
  const offline = peers.filter(isOffline);
  const replacements =
    offline.length === 1 ? 'a replacement under the same name' : 'replacements under the same names, one at a time';
  const replaceAdvice = `${startAdvice} If the data is lost, start ${replacements}`;
  if (quorumOfMeta?.held === false) {
    return {
      verdict: 'noFreeServer',
      why: `${replaceAdvice}. Peers cannot be removed while the meta group has no quorum. ${reusedNameAdvice}`,
    };
  }
  if (candidate === undefined) {
    const why =
      quorum.state === 'notMet'
        ? `${replaceAdvice}. ${seen} ${reusedNameAdvice}`
        : `${startAdvice} If the data is lost, add a server under a new name, and remove each lost peer. ${seen}`;
    return { verdict: 'noFreeServer', why };
  }
  const why = `${startAdvice} If the data is lost, remove each lost peer so that another server takes its place.`;
  return {
    verdict: 'waitsForPeerRemoval',
    why: state === 'met' ? why : `${why} ${seen}`,
    command: { id: 'removePeer', options: { stream: name, peer: offline[0]?.server ?? '' } },
  };
}

/** Returns the status of a stream whose replicas are all reachable. */
function assessReachable(
  { name, leader, peers, lastVerifiedBackup, mirrors, mirrorOf, differing = [] }: SeenStream,
  { clustered }: RecoveryPicture,
): StreamVerdict {
  const lagging = peers.filter(({ state }) => state === 'lagging');
  if (clustered && leader === undefined) {
    return { verdict: 'healsByItself', why: 'It currently has no leader, but it has enough replicas to elect one.' };
  }
  const silent = lagging.filter((peer) => peer.silent);
  if (silent.length > 0) {
    const why =
      `${formatServerNames(silent)} ${silent.length === 1 ? 'is' : 'are'} online but not replicating the stream. If this persists, ` +
      `as it can after a failed restore, restart ${silent.length === 1 ? 'that server' : 'those servers'}.`;
    return { verdict: 'healsByItself', why };
  }
  if (lagging.length > 0)
    return {
      verdict: 'healsByItself',
      why: `${formatServerNames(lagging)} ${lagging.length === 1 ? 'is' : 'are'} catching up.`,
    };
  if (differing.length > 0) {
    const names = formatServerNames(differing.map((server) => ({ server })));
    const why =
      (differing.length === 1
        ? `Replica ${names} reports that it is current, but its messages differ from the leader's. `
        : `Replicas ${names} report that they are current, but their messages differ from the leader's. `) +
      "Until they match, a backup's contents depend on which replica is the leader.";
    return { verdict: 'healsByItself', why };
  }
  const replicas =
    peers.length === 1
      ? `Its only replica is on ${formatServerNames(peers)}`
      : `Its ${peers.length} replicas are current`;
  if (lastVerifiedBackup !== undefined) return { verdict: 'healthy', why: `${replicas}.` };
  const command: RecoveryCommand = { id: 'backupStream', options: { streams: [name] } };
  if (peers.length > 1 || mirrors.length > 0 || mirrorOf !== undefined) {
    return { verdict: 'healthy', why: `${replicas}. It has no verified backup.`, command };
  }
  const why = `${replicas}. It has no verified backup, so its messages are lost if that server's data is lost.`;
  return { verdict: 'healthy', why, command, hasSingleCopy: true };
}

/**
 * Returns the status of a stream that has fewer replicas than configured. A cluster assigns the missing replica when a
 * new server joins, so a spare server that is already a member does not make the stream recover.
 */
function assessUnderReplicated(
  { name, peers, replicas, change, hasInterestRetention }: SeenStream,
  { state, seen, candidate }: RecoveryConditions['freeServer'],
  { serverVersion }: RecoveryPicture,
): StreamVerdict {
  const replicaCountText = `It has ${peers.length} of ${countOf(replicas, 'replica')}`;
  if (change !== undefined && state !== 'notMet') {
    return { verdict: 'healsByItself', why: `${replicaCountText}, and another is being assigned.` };
  }
  const rejoinNote = serverRules(serverVersion).removedServersRejoin
    ? ''
    : ' A server that was removed from the cluster can rejoin only under a different name.';
  const addAdvice = `${replicaCountText}. Add a server to the cluster`;
  const scaleAdvice = `, or scale the stream to ${countOf(peers.length, 'replica')} and back to ${replicas}`;
  const why = `${addAdvice}${candidate === undefined ? '' : scaleAdvice}. ${seen}${rejoinNote}`;
  const isRisky = isRiskyScaleUp({ hasInterestRetention, from: peers.length, to: replicas }, serverVersion);
  return { verdict: 'noFreeServer', why: isRisky ? `${why} ${describeScaleUpRisk(name)}` : why };
}

/** Returns the status of a stream that has some reachable replicas but no quorum. */
function assessWithoutQuorum(
  stream: SeenStream,
  conditions: RecoveryConditions,
  clusterState: RecoveryPicture,
): StreamVerdict {
  const offline = formatServerNames(stream.peers.filter(isOffline));
  const running = formatServerNames(stream.peers.filter((peer) => !isOffline(peer)));
  const startAdvice = `The stream has lost its quorum. Start ${offline} to make it available again.`;
  const assessment = adviseOnLostPeers(stream, conditions, clusterState, startAdvice);
  const dataNote = `The stream then resumes with the data on ${running}, which may be missing the latest messages.`;
  return { ...assessment, why: `${assessment.why} ${dataNote}` };
}

/** Minimum number of replicas that keeps a quorum after losing one. */
const minResilientReplicas = 3;

/** Evaluates the four conditions under which a stream recovers automatically from the loss of a server. */
function evaluateRecoveryConditions(stream: SeenStream, clusterState: RecoveryPicture): RecoveryConditions {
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
