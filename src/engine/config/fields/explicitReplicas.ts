/**
 * Before 2.15, an ephemeral consumer has one replica while its stream has limits retention, and keeps it when the retention changes
 * to interest. The other replicas then remove its messages. An explicit `num_replicas` prevents that.
 */
import type { ConsumerConfig } from '../../model';
import { withMark, withoutMark, type MarkKind } from './marks';

/** Returns the fields that temporarily give a consumer without a durable name this many replicas, or undefined if it needs no change. */
export function replicateEphemeral(
  config: ConsumerConfig,
  replicas: number | undefined,
  kind: MarkKind = 'restore',
): ConsumerConfig | undefined {
  const own = withoutMark(config);
  if (replicas === undefined || own.durable_name !== undefined || own.num_replicas === replicas) return undefined;
  // Interest retention rejects any other number of its own.
  const { metadata } = withMark(kind, { ...own, num_replicas: 0 }, { num_replicas: replicas }) as ConsumerConfig;
  return { num_replicas: replicas, metadata };
}

/** Returns the fields that give a consumer its own replicas again, or undefined if it has no mark. */
export function unsetTemporaryReplicas(config: ConsumerConfig): ConsumerConfig | undefined {
  const own = withoutMark(config);
  return own === config ? undefined : { num_replicas: Number(own.num_replicas ?? 0), metadata: own['metadata'] ?? {} };
}
