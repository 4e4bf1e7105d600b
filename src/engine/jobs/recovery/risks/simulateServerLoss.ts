import { BackupError } from '../../../errors';
import type { RecoveryPeer, RecoveryReport, SeenStream, StreamRecovery } from '../../../results/recoveryResults';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { assessStreams } from './assessStreams';
import { isOffline } from './peerStates';

/**
 * Simulates the loss of additional servers and returns the resulting assessment. Sends no requests.
 *
 * @throws BackupError `invalidOption` if a server is not in the report, because its loss cannot be simulated.
 */
export async function simulateServerLoss(report: RecoveryReport, names: readonly string[]): Promise<RecoveryReport> {
  const lost = new Set(names);
  const known = new Set(report.servers.map(({ name }) => name));
  const unknown = names.filter((name) => !known.has(name));
  if (unknown.length > 0) {
    const text = `Unknown ${unknown.length === 1 ? 'server' : 'servers'}: ${unknown.join(', ')}. Known servers: ${[...known].join(', ')}.`;
    throw new BackupError('invalidOption', text, { option: 'servers' });
  }
  const markOfflineIfLost = (peer: RecoveryPeer): RecoveryPeer =>
    lost.has(peer.server) && !isOffline(peer) ? { server: peer.server, state: 'offline' } : peer;
  const { quorumOfMeta: meta } = report;
  const peers = meta?.peers?.map(markOfflineIfLost);
  const online = peers?.filter((peer) => !isOffline(peer)).length;
  const held = meta?.held === true && (online === undefined || online >= (meta.needed ?? 0));
  const clusterState = {
    ...report,
    servers: report.servers.map((server) => (lost.has(server.name) ? { ...server, online: false } : server)),
    ...(meta && { quorumOfMeta: { ...meta, held, ...(peers && { peers }) } }),
  };
  const streams = await mapYielding(report.streams, (evaluated): SeenStream => {
    const stream: StreamRecovery = { ...evaluated, peers: evaluated.peers.map(markOfflineIfLost) };
    if (stream.leader !== undefined && lost.has(stream.leader)) delete stream.leader;
    // Remove the optional parts of the previous status, because the new status may not replace them.
    delete stream.command;
    delete stream.hasSingleCopy;
    return stream;
  });
  const assessed = await assessStreams(streams, clusterState);
  // A simulated loss is permanent.
  for (const stream of assessed) if (stream.peers.some(({ server }) => lost.has(server))) delete stream.isOffline;
  return { ...clusterState, streams: assessed };
}
