import { applyLiveState } from '../../catalog/liveState';
import { serverRules } from '../../nats/api/serverRules';
import type {
  LeftByRestore,
  RecoveryCommand,
  RecoveryConditions,
  RecoveryPicture,
  RecoveryVerdict,
  SeenStream,
  StreamRecovery,
  VerifiedBackup,
} from '../../results/recoveryResults';
import { mapYielding } from '../../util/eventLoopYielder';
import { evaluateRecoveryConditions, isOffline, formatServerNames, quorumOf } from './conditions';
import { describeRestoreLeftover } from './restoreLeftovers';
import { countOf } from '../../util/countOf';

interface Assessment {
  verdict: RecoveryVerdict;
  why: string;
  command?: RecoveryCommand;
}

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
  seen: SeenStream,
  clusterState: RecoveryPicture,
  streamsByName: ReadonlyMap<string, SeenStream>,
): StreamRecovery {
  const stream = withLiveState(seen);
  const conditions = evaluateRecoveryConditions(stream, clusterState);
  return {
    ...stream,
    quorumNeeded: quorumOf(stream.replicas),
    current: stream.peers.filter(({ state }) => state === 'current').length,
    ...classifyStream(stream, conditions, clusterState, streamsByName),
    conditions,
  };
}

/**
 * Returns the stream with its last verified backup compared against the live state, which can reveal a reset. Returns
 * the stream unchanged if no current replica can be reached.
 */
function withLiveState(seen: SeenStream): SeenStream {
  const { lastVerifiedBackup, ...stream } = seen;
  if (stream.holds === undefined || !stream.peers.some(({ state }) => state === 'current')) return seen;
  const backup = applyLiveState(lastVerifiedBackup, stream.holds);
  return backup === undefined ? stream : { ...stream, lastVerifiedBackup: backup };
}

function classifyStream(
  stream: SeenStream,
  conditions: RecoveryConditions,
  clusterState: RecoveryPicture,
  streamsByName: ReadonlyMap<string, SeenStream>,
): Assessment {
  const { peers, holds, needsNewerServer } = stream;
  if (needsNewerServer !== undefined) {
    const why = `Its server keeps it offline (${needsNewerServer}). No data is lost. Update the server.`;
    return { verdict: 'needsNewerServer', why };
  }
  if (stream.leftByRestore !== undefined) return assessRestoreLeftover(stream, stream.leftByRestore);
  if (holds === undefined || peers.every(isOffline)) return assessUnreachable(stream, clusterState, streamsByName);
  if (conditions.quorum.state === 'notMet') return assessWithoutQuorum(stream, clusterState);
  const assessment = assessReset(stream) ?? assessWithQuorum(stream, conditions, clusterState);
  if (assessment.verdict !== 'healsByItself' || stream.change === undefined) return assessment;
  return { ...assessment, why: `${assessment.why} Its server reports: ${stream.change}.` };
}

/**
 * Returns the status for the leftover of a failed restore: replace it from a backup, or clean it up if there is none.
 */
function assessRestoreLeftover({ name, lastVerifiedBackup: backup }: SeenStream, left: LeftByRestore): Assessment {
  const cause = left.restore === undefined ? ' A failed restore can leave a stream in this state.' : '';
  const seen = describeRestoreLeftover(name, left) + cause;
  if (backup === undefined) {
    const command: RecoveryCommand = { id: 'cleanUpRestore', options: { streams: [name] } };
    const advice =
      left.restore === undefined ? 'If you are sure that a restore failed, clean up the stream' : 'Clean up the stream';
    return { verdict: 'leftByRestore', why: `${seen} ${advice} to free the name.`, command };
  }
  const options = { source: backup.directory, streams: [name], existing: 'replace' as const };
  const why = `${seen} Replace the stream with the backup from ${backup.takenAt}.`;
  return { verdict: 'leftByRestore', why, command: { id: 'restoreStream', options } };
}

/**
 * Returns the status of a stream that was reset since its backup, or undefined if it was not. Servers do not report
 * this loss, because every replica is healthy.
 */
function assessReset({ name, lastVerifiedBackup: backup }: SeenStream): Assessment | undefined {
  if (backup?.reset === undefined) return undefined;
  const advice = `Restore the backup from ${backup.takenAt} with ${countOf(backup.messages, 'message')}, or accept the reset.`;
  return {
    verdict: 'behindBackup',
    why: `The stream was reset: ${backup.reset.reason}. ${advice}`,
    command: { id: 'restoreStream', options: { source: backup.directory, streams: [name], existing: 'replace' } },
  };
}

function assessWithQuorum(
  stream: SeenStream,
  { freeServer }: RecoveryConditions,
  clusterState: RecoveryPicture,
): Assessment {
  const { name, peers, replicas } = stream;
  const offline = peers.filter(isOffline);
  const [lost] = offline;
  if (lost === undefined)
    return peers.length < replicas
      ? assessUnderReplicated(stream, freeServer.state, clusterState)
      : assessReachable(stream, clusterState);
  const startAdvice = `Start ${formatServerNames(offline)} to make the stream fully replicated again`;
  if (freeServer.state === 'notMet') {
    const why = `${startAdvice}. There is no spare server to host a replacement replica unless you add one to the cluster.`;
    return { verdict: 'noFreeServer', why };
  }
  const command: RecoveryCommand = { id: 'removePeer', options: { stream: name, peer: lost.server } };
  const removeAdvice = `${startAdvice}. Alternatively, remove each lost peer so that another server takes its place`;
  if (freeServer.state === 'met') return { verdict: 'waitsForPeerRemoval', why: `${removeAdvice}.`, command };
  // Up to 2.14, the replica is lost even if the removal fails because no server is free.
  const isSafe = serverRules(clusterState.serverVersion).refusedRemovalKeepsPeer;
  const why = `${removeAdvice}. This requires a spare server, and only a system account context can show whether there is one.`;
  return { verdict: 'waitsForPeerRemoval', why, ...(isSafe ? { command } : {}) };
}

/** Returns the status of a stream whose replicas are all reachable. */
function assessReachable(
  { name, leader, peers, lastVerifiedBackup, differing = [] }: SeenStream,
  { clustered }: RecoveryPicture,
): Assessment {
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
  const why = `${replicas}. It has no verified backup.`;
  return { verdict: 'healthy', why, command: { id: 'backupStream', options: { streams: [name] } } };
}

/** Returns the status of a stream whose replica has not been reassigned after its server was removed. */
function assessUnderReplicated(
  { peers, replicas }: SeenStream,
  freeServer: 'met' | 'notMet' | 'notKnown',
  { serverVersion }: RecoveryPicture,
): Assessment {
  const replicaCountText = `It has ${peers.length} of ${countOf(replicas, 'replica')}`;
  if (freeServer === 'met')
    return { verdict: 'healsByItself', why: `${replicaCountText}, and another will be assigned automatically.` };
  const canRejoin = serverRules(serverVersion).removedServersRejoin;
  const advice = canRejoin
    ? 'a removed server can also rejoin'
    : 'a removed server can rejoin only under a different name';
  return { verdict: 'noFreeServer', why: `${replicaCountText}. Add a server to the cluster: ${advice}.` };
}

/** Returns the status of a stream that has some reachable replicas but no quorum. */
function assessWithoutQuorum(
  { name, peers }: SeenStream,
  { quorumOfMeta, serverVersion }: RecoveryPicture,
): Assessment {
  const offline = peers.filter(isOffline);
  const left = formatServerNames(peers.filter((peer) => !isOffline(peer)));
  const startAdvice = `The stream has lost its quorum. Start ${formatServerNames(offline)} to make it available again`;
  if (quorumOfMeta?.held !== false) {
    const why =
      `${startAdvice}. Otherwise, remove each lost peer. The stream then resumes with the data on ${left}, ` +
      'which may be missing the latest messages.';
    const peer = offline[0]?.server ?? '';
    return { verdict: 'waitsForPeerRemoval', why, command: { id: 'removePeer', options: { stream: name, peer } } };
  }
  const noQuorumText = `${startAdvice}. Its data still exists on ${left}. The meta group has no quorum either, so peers cannot be removed`;
  return serverRules(serverVersion).supportsMetaRescue
    ? { verdict: 'waitsForPeerRemoval', why: `${noQuorumText} until the meta group is rescued (META.RESCUE).` }
    : { verdict: 'noFreeServer', why: `${noQuorumText} or moved.` };
}

function describeBackupCaveat({ safety, reset, withoutConsumers }: VerifiedBackup): string {
  if (safety !== undefined) return ' It is a safety backup, and the only copy of the stream.';
  if (reset?.latest === undefined) return withoutConsumers ? ' That backup has no consumers.' : '';
  const { takenAt, messages } = reset.latest;
  return ` The stream was reset after that backup. The backup from ${takenAt} has ${countOf(messages, 'later message')}.`;
}

/** Returns the status of a stream that has no reachable replica. */
function assessUnreachable(
  stream: SeenStream,
  { serverVersion }: RecoveryPicture,
  streamsByName: ReadonlyMap<string, SeenStream>,
): Assessment {
  const { name, peers, lastVerifiedBackup: backup, mirrors, mirrorOf, sourcedBy } = stream;
  const offline = peers.filter(isOffline);
  const servers = offline.length === 0 ? 'its servers' : formatServerNames(offline);
  const startAdvice = `No replica can be reached. Start ${servers} if the data is intact`;
  if (backup !== undefined) {
    const options = { source: backup.directory, streams: [name] };
    const why = `${startAdvice}. Otherwise, restore the backup from ${backup.takenAt} with ${countOf(backup.messages, 'message')}.${describeBackupCaveat(backup)}`;
    return { verdict: 'restoreFromBackup', why, command: { id: 'restoreStream', options } };
  }
  const isReachable = (other: string) => {
    const copy = streamsByName.get(other);
    return copy?.holds !== undefined && !copy.peers.every(isOffline);
  };
  const mirror = mirrors.find(isReachable);
  if (mirror !== undefined) {
    const promotionNote = serverRules(serverVersion).supportsMirrorPromotion
      ? ', or promote the mirror in place, which is immediate'
      : '';
    const why = `${startAdvice}. Otherwise, copy its mirror ${mirror} as ${name}${promotionNote}. There is no verified backup.`;
    return {
      verdict: 'restoreFromMirror',
      why,
      command: { id: 'promoteMirror', options: { stream: mirror, as: name } },
    };
  }
  if (mirrorOf !== undefined && isReachable(mirrorOf)) {
    const why = `${startAdvice}. Otherwise, recreate the stream. It mirrors ${mirrorOf} and will copy the messages that ${mirrorOf} still has.`;
    return { verdict: 'restoreFromMirror', why };
  }
  const reachableSourcingStreams = sourcedBy.filter(isReachable);
  const partialCopyNote =
    reachableSourcingStreams.length === 0 ? '' : ` Some of its messages are in ${reachableSourcingStreams.join(', ')}.`;
  return { verdict: 'noWayBack', why: `${startAdvice}. There is no verified backup and no mirror.${partialCopyNote}` };
}
