import type { ClusterInfo } from '../model';

/**
 * Returns whether a stream or consumer is in a cluster and has no leader. Its state is then unreliable, because any
 * replica replies, however far behind it is.
 */
export function isLeaderless({ cluster }: { cluster?: ClusterInfo | undefined }): boolean {
  return cluster !== undefined && cluster.leader === undefined;
}
