import type { StreamConfig } from '../../../model';
import { countOf } from '../../../util/text/format';
import type { ReplicasByPlacement, TargetServer } from './targetServer';

/**
 * Returns the highest replica count in use for each placement.
 *
 * @param streams The configurations of the existing streams.
 */
export function replicasByPlacement(streams: readonly StreamConfig[]): ReplicasByPlacement {
  const maxReplicas = new Map<string, number>();
  for (const config of streams) {
    const placementText = describeStreamPlacement(config);
    maxReplicas.set(placementText, Math.max(maxReplicas.get(placementText) ?? 0, config.num_replicas ?? 1));
  }
  return maxReplicas;
}

/**
 * Returns a warning if no existing stream has this placement with at least as many replicas. A client cannot query
 * whether a cluster has enough matching servers.
 */
export function checkPlacement(config: StreamConfig, { clustered, placements }: TargetServer): string[] {
  const placementText = describeStreamPlacement(config);
  const replicas = config.num_replicas ?? 1;
  if (!clustered || placementText === '' || (placements.get(placementText) ?? 0) >= replicas) return [];
  return [
    `The plan cannot check whether there ${replicas === 1 ? 'is a server' : `are ${countOf(replicas, 'server')}`}${placementText}. If not, the restore ` +
      `fails before any data is sent. In that case, restore the stream with other tags or to another cluster.`,
  ];
}

/**
 * Describes a stream's placement, such as " in cluster east with tags ssd". Returns an empty string if placement is
 * unrestricted.
 */
export function describeStreamPlacement({ placement }: StreamConfig): string {
  const { cluster = '', tags } = placement ?? {};
  const tagList = [...(tags ?? [])].sort().join(', ');
  return `${cluster === '' ? '' : ` in cluster ${cluster}`}${tagList === '' ? '' : ` with tags ${tagList}`}`;
}
