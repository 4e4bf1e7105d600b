/**
 * Before 2.15, an ephemeral consumer has one replica while its stream has limits retention, and keeps it when the retention changes
 * to interest. The other replicas then remove its messages. An explicit `num_replicas` prevents that, and a mark in the consumer's
 * metadata lets any later process unset it.
 */
import type { ConsumerConfig } from '../../model';
import { isObject } from '../../util/isObject';

const markKey = 'jetstream-backup.temporary-replicas';

/** Returns the fields that give a consumer without a durable name this many replicas, or undefined if it needs no change. */
export function replicateEphemeral(config: ConsumerConfig, replicas: number | undefined): ConsumerConfig | undefined {
  const { durable_name: durableName, num_replicas: own, metadata } = config;
  if (replicas === undefined || durableName !== undefined || own === replicas) return undefined;
  return { num_replicas: replicas, metadata: { ...(isObject(metadata) && metadata), [markKey]: 'true' } };
}

/** Returns the fields that undo {@link replicateEphemeral}, or undefined if the consumer has no mark. */
export function unsetExplicitReplicas({ metadata }: ConsumerConfig): ConsumerConfig | undefined {
  if (!isObject(metadata) || !(markKey in metadata)) return undefined;
  return { num_replicas: 0, metadata: Object.fromEntries(Object.entries(metadata).filter(([key]) => key !== markKey)) };
}
