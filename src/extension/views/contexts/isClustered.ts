import type { ClusterInfo } from '../../../engine';

/**
 * Returns whether a stream or consumer is in a cluster. Newer standalone servers report themselves as the leader of an
 * unnamed group.
 */
export function isClustered({ cluster }: { cluster?: ClusterInfo }): boolean {
  return cluster !== undefined && cluster.name !== '';
}
