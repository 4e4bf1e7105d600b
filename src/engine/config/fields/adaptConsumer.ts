import type { ConsumerConfig, JsonObject } from '../../model';
import { isServerVersionAtLeast } from '../../util/serverVersion';

/**
 * Returns the fields that a restore must change in a saved consumer, because the server would otherwise reject the
 * entire stream. None of these changes affects which messages the consumer delivers.
 *
 * @param stream Configuration that the stream is restored with.
 * @returns The new values, or undefined if the consumer needs no change.
 */
export function adaptConsumer(consumer: JsonObject, stream: JsonObject, version: string): ConsumerConfig | undefined {
  const replicas = Number(consumer['num_replicas']);
  const streamReplicas = Number(stream['num_replicas']) || 1;
  const mustMatchStream = stream['retention'] === 'interest' || stream['retention'] === 'workqueue';
  const hasWrongReplicas = replicas > streamReplicas || (mustMatchStream && replicas > 0 && replicas < streamReplicas);
  // Server 2.11 stores and ignores the other priority fields of a consumer without a policy. Later servers reject them.
  const { priority_policy: policy, priority_groups: groups, priority_timeout: timeout } = consumer;
  const rejectsPriorityFields = (policy ?? 'none') === 'none' && isServerVersionAtLeast(version, 12);
  const changes = {
    ...(hasWrongReplicas && { num_replicas: 0 }),
    ...(rejectsPriorityFields && Array.isArray(groups) && groups.length > 0 && { priority_groups: [] }),
    ...(rejectsPriorityFields && Number(timeout) > 0 && { priority_timeout: 0 }),
  };
  return Object.keys(changes).length === 0 ? undefined : changes;
}
