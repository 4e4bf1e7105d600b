import type {
  DoubtfulReplica,
  RecoveryPeer,
  SeenStream,
  ShortReplica,
  StreamRecovery,
} from '../../../results/recoveryResults';
import { joinNames } from '../../../util/text/format';

/** The status of a stream, with its reason and the recommended command. */
export type StreamVerdict = Pick<StreamRecovery, 'verdict' | 'why' | 'command' | 'hasSingleCopy' | 'isOffline'>;

/** Returns the quorum, which is the smallest majority of the replicas. */
export function quorumOf(replicas: number): number {
  return Math.floor(replicas / 2) + 1;
}

export function isOffline({ state }: RecoveryPeer): boolean {
  return state === 'offline';
}

/** Returns the short replicas of a stream, except for those whose loss is being simulated. */
export function listShortReplicas({ shortReplicas = [], peers }: SeenStream): ShortReplica[] {
  return shortReplicas.filter(({ server }) => peers.some((peer) => peer.server === server && !isOffline(peer)));
}

/** Returns the replicas of a stream that are short or doubtful. */
export function listReplicasToHeal(stream: SeenStream): DoubtfulReplica[] {
  const { doubtfulReplica: doubtful, peers } = stream;
  const isOnline = peers.some((peer) => peer.server === doubtful?.server && !isOffline(peer));
  return doubtful !== undefined && isOnline ? [doubtful] : listShortReplicas(stream);
}

export function needsHealing(stream: SeenStream, server: string | undefined): boolean {
  return listReplicasToHeal(stream).some((each) => each.server === server);
}

/** Formats server names as `n1`, `n1 and n2` or `n1, n2 and n3`. */
export function formatServerNames(each: readonly { server: string }[]): string {
  return joinNames(each.map(({ server }) => serverLabelOf(server, 'the server')));
}

/** Returns a server's name, or `fallback` if it has none. An unnamed standalone server reports its ID as its name. */
export function serverLabelOf(name: string, fallback: string): string {
  return /^N[A-Z2-7]{55}$/.test(name) ? fallback : name;
}

/** Returns whether a quorum of a stream's replicas is on running servers. */
export function hasQuorum({ peers }: { peers: readonly RecoveryPeer[] }): boolean {
  return peers.filter((peer) => !isOffline(peer)).length >= quorumOf(peers.length);
}
