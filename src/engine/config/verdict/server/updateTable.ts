import type { ConfigurationKind } from '../../../results/configurationResults';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import type { RuleInput } from './ruleContext';

/**
 * A restriction on updating one field. Server validation cannot check the restriction, because the server enforces it
 * only when it updates an existing stream or consumer.
 */
export interface UpdateRestriction {
  field: string;
  /**
   * The kind of change that is still allowed. `bars updates` means that the server rejects every update if the field is
   * set in the current or the new configuration.
   */
  rule: 'never changes' | 'only set' | 'only replaced' | 'only removed' | 'bars updates';
  /**
   * First server version with the rule, as 2.minor or 2.minor.patch. If undefined, the rule applies from the oldest
   * version.
   */
  since?: string;
  /** First server version without the rule. */
  until?: string;
  /** The server's `err_code`, if it differs from the default of 10052 for a stream or 10012 for a consumer. */
  code?: number;
  /** Present if the restriction also holds for a recreation. */
  isFinal?: true;
  /** Suggested remedy if the stream cannot be recreated, appended to the generated sentence that states the restriction. */
  text: string | ((input: RuleInput) => string);
}

const keepValueAdvice = 'Keep the current value.';
const keepEnabledAdvice = 'Keep it set to true.';

/** Returns the remedy for a stream that cannot be updated in place. */
export function recreateStreamAdvice({ live = {}, desired, server }: RuleInput): string {
  const usesMemory = live['storage'] === 'memory' || desired['storage'] === 'memory';
  // Older servers can neither back up a memory stream nor restore messages into one.
  return usesMemory && !isServerVersionAtLeast(server.version, 15)
    ? 'Create a stream under another name that has the new value, with this stream as its source. Then move the ' +
        'subjects to it and create its consumers.'
    : 'Stop its publishers, back up the stream, and restore it with the new value as a replacement for the existing stream.';
}

/** Returns the remedy for a consumer that cannot be updated in place. */
function recreateConsumerAdvice({ server: { stream } }: RuleInput): string {
  // Deleting a consumer of an interest stream deletes the messages that no other consumer needs.
  if (stream?.retention === 'interest')
    return 'Create the new consumer under a different name before you delete this one, so that its messages are kept.';
  // A work queue rejects a second consumer for the same subjects.
  if (stream?.retention === 'workqueue') return 'Delete and recreate the consumer. The work queue keeps its messages.';
  return 'Delete and recreate the consumer, which loses its position, or give the new consumer a different name.';
}

function mirrorAdvice(input: RuleInput): string {
  return input.desired['mirror'] === null ? recreateStreamAdvice(input) : 'Create a new stream as the mirror.';
}

/** Update restrictions. If a new server version changes them, add a row or set `since` or `until`. */
export const updateTable: Readonly<Record<ConfigurationKind, readonly UpdateRestriction[]>> = {
  stream: [
    {
      field: 'name',
      isFinal: true,
      rule: 'never changes',
      code: 10056,
      text: 'Restore the stream under the new name instead.',
    },
    { field: 'storage', rule: 'never changes', text: recreateStreamAdvice },
    { field: 'retention', rule: 'never changes', until: '2.10', text: recreateStreamAdvice },
    { field: 'max_consumers', rule: 'never changes', until: '2.12.5', text: keepValueAdvice },
    { field: 'sealed', isFinal: true, rule: 'only set', text: keepEnabledAdvice },
    { field: 'deny_delete', isFinal: true, rule: 'only set', text: keepEnabledAdvice },
    { field: 'deny_purge', isFinal: true, rule: 'only set', text: keepEnabledAdvice },
    { field: 'mirror', isFinal: true, rule: 'never changes', until: '2.12', code: 10055, text: mirrorAdvice },
    { field: 'mirror', isFinal: true, rule: 'only removed', since: '2.12', code: 10055, text: mirrorAdvice },
    { field: 'republish', rule: 'never changes', until: '2.10', text: keepValueAdvice },
    {
      field: 'template_owner',
      isFinal: true,
      rule: 'bars updates',
      until: '2.14',
      text: ({ live }) => (live?.['template_owner'] === '' ? 'Remove the field.' : 'Leave the stream unchanged.'),
    },
    { field: 'allow_msg_ttl', rule: 'never changes', until: '2.11.2', text: keepValueAdvice },
    { field: 'allow_msg_ttl', rule: 'only set', since: '2.11.2', text: keepEnabledAdvice },
    {
      field: 'allow_msg_counter',
      isFinal: true,
      rule: 'never changes',
      text: 'Create a separate stream for counters.',
    },
    { field: 'allow_msg_schedules', rule: 'only set', text: keepEnabledAdvice },
    { field: 'persist_mode', rule: 'never changes', text: recreateStreamAdvice },
  ],
  consumer: [
    { field: 'durable_name', isFinal: true, rule: 'only removed', code: 10017, text: recreateConsumerAdvice },
    { field: 'durable_name', isFinal: true, rule: 'only replaced', code: 10018, text: recreateConsumerAdvice },
    { field: 'deliver_policy', rule: 'never changes', text: recreateConsumerAdvice },
    { field: 'opt_start_seq', rule: 'never changes', text: recreateConsumerAdvice },
    { field: 'opt_start_time', rule: 'never changes', text: recreateConsumerAdvice },
    // Server 2.9 compares the two timestamps by pointer instead of by value.
    { field: 'opt_start_time', rule: 'bars updates', until: '2.10', text: recreateConsumerAdvice },
    { field: 'ack_policy', rule: 'never changes', text: recreateConsumerAdvice },
    { field: 'replay_policy', rule: 'never changes', text: recreateConsumerAdvice },
    { field: 'idle_heartbeat', rule: 'never changes', text: recreateConsumerAdvice },
    { field: 'flow_control', rule: 'never changes', text: recreateConsumerAdvice },
    { field: 'max_waiting', rule: 'never changes', text: recreateConsumerAdvice },
    {
      field: 'deliver_subject',
      rule: 'only replaced',
      text: (input) => `A consumer cannot be switched between pull and push. ${recreateConsumerAdvice(input)}`,
    },
    { field: 'mem_storage', rule: 'never changes', since: '2.14.4', text: recreateConsumerAdvice },
    { field: 'direct', isFinal: true, rule: 'never changes', since: '2.14.6', text: recreateConsumerAdvice },
    { field: 'sourcing', isFinal: true, rule: 'never changes', since: '2.14.6', text: recreateConsumerAdvice },
  ],
};
