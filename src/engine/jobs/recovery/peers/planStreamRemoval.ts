import { BackupError } from '../../../errors';
import { serverRules } from '../../../nats/api/serverRules';
import type { RecoveryReport, StreamRecovery } from '../../../results/recoveryResults';
import { optionName } from '../../../util/userTerms';
import { warnOfLimit } from '../risks/limitsInReach';
import { listLostConsumers, warnOfLostConsumers } from '../risks/lostConsumers';
import { formatServerNames, isOffline, needsHealing } from '../risks/peerStates';
import { findServerName } from '../risks/serverStatusTracker';

/** The planned removal of a peer from one stream, or the error that prevents it. */
export interface StreamRemoval {
  name: string;
  /** Warnings that the user must see before the removal. */
  cautions: string[];
  /** True if the peer is online and is removed anyway. */
  answers?: true;
  /** Creation time of the planned stream, which distinguishes it from a stream of the same name on another cluster. */
  created?: string;
  error?: BackupError;
}

/**
 * Determines for each stream whether a peer can be removed without data loss. Sends no requests.
 *
 * @param force Allows the removal even if the peer is online and its replica needs no healing, or if it is unknown whether another server can replace
 * the peer.
 */
export function planStreamRemoval(
  report: RecoveryReport,
  { streams, peer: requested, force = false }: { streams: readonly string[]; peer: string; force?: boolean },
): StreamRemoval[] {
  const peer = findServerName(report, requested);
  const streamsByName = new Map(report.streams.map((stream) => [stream.name, stream]));
  return streams.map((name) => {
    const stream = streamsByName.get(name);
    const error =
      stream === undefined
        ? new BackupError('streamNotFound', `Stream ${name} does not exist in context "${report.context}".`)
        : findRemovalError(stream, peer, report, force);
    if (error !== undefined || stream === undefined) return { name, cautions: [], ...(error && { error }) };
    const isPeerOnline = stream.peers.some((each) => each.server === peer && !isOffline(each));
    const { created } = stream;
    return {
      name,
      cautions: [
        ...buildRemovalWarnings(stream, peer, report),
        ...warnOfLostConsumers(listLostConsumers([stream], peer)),
        ...warnOfLimit(stream, report),
      ],
      ...(isPeerOnline && { answers: isPeerOnline }),
      ...(created ? { created } : {}),
    };
  });
}

function findRemovalError(
  stream: StreamRecovery,
  peer: string,
  { serverVersion }: RecoveryReport,
  force: boolean,
): BackupError | undefined {
  const { name, leader, peers, conditions } = stream;
  const createRejection = (text: string, option = 'peer') =>
    new BackupError('notSupported', `Cannot remove ${peer} from stream ${name}: ${text}`, { option });
  const removed = peers.find(({ server }) => server === peer);
  if (removed === undefined) {
    const placementText =
      peers.length === 0
        ? 'no server reports where its replicas are.'
        : `its replicas are on ${formatServerNames(peers)}.`;
    return createRejection(placementText);
  }
  const remainingPeers = peers.filter((each) => each !== removed && !isOffline(each));
  if (remainingPeers.length === 0) {
    const restoreAdvice = isOffline(removed) ? ' Start that server, or restore the stream from a backup.' : '';
    return createRejection(
      `no other online server has the stream's messages, so a replacement replica would start empty.${restoreAdvice}`,
    );
  }
  if (needsHealing(stream, leader) && !force)
    return createRejection(
      `its leader ${leader} ${stream.shortReplicas ? 'lacks' : 'may lack'} messages, which the new replica would lack too. Step down that leader first.`,
    );
  if (!isOffline(removed) && !needsHealing(stream, peer) && !force)
    return createRejection(`the peer is online. Use the option ${optionName('force')} to remove it anyway.`, 'force');
  if (!isOffline(removed) && remainingPeers.every(({ state }) => state !== 'current')) {
    const lagText = `${formatServerNames(remainingPeers)} ${remainingPeers.length === 1 ? 'does' : 'do'} not have all of the stream's messages yet.`;
    return createRejection(`the peer is online, and ${lagText} Wait until another replica is current.`);
  }
  const { freeServer } = conditions;
  if (freeServer.candidate !== undefined) return undefined;
  const alternative = isOffline(removed)
    ? 'Add a server to the cluster, under a new name.'
    : `Add a server to the cluster, or reduce the stream's replica count.`;
  if (freeServer.state === 'notMet')
    return createRejection(`no other server can replace it. ${freeServer.seen} ${alternative}`);
  // Up to 2.14, a removal that fails because no replacement server is available still drops the replica.
  if (force || serverRules(serverVersion).refusedRemovalKeepsPeer) return undefined;
  const lossWarning = 'If none is available, the stream loses this replica permanently.';
  const advice = `Specify a system account context, or use the option ${optionName('force')}.`;
  return createRejection(
    `it is unknown whether another server can replace it. ${lossWarning} ${advice}`,
    'systemContext',
  );
}

function buildRemovalWarnings(
  { name, peers, conditions: { quorum, freeServer } }: StreamRecovery,
  peer: string,
  { serverVersion }: RecoveryReport,
): string[] {
  const remainingPeers = peers.filter((each) => each.server !== peer && !isOffline(each));
  const lossWarning = `Stream ${name} may lose its newest messages. It has no quorum and will continue with the data on ${formatServerNames(remainingPeers)}.`;
  const mayShrink = freeServer.state === 'notKnown' && !serverRules(serverVersion).refusedRemovalKeepsPeer;
  const shrinkWarning = `Stream ${name} loses this replica if no other server can host it. ${freeServer.seen}`;
  return [...(quorum.state === 'met' ? [] : [lossWarning]), ...(mayShrink ? [shrinkWarning] : [])];
}
