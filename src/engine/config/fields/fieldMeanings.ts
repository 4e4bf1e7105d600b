import { formatDuration, groupDigits } from '../../util/text/format';
import type { declaredFields } from './declaredFields';
import type { FieldMeaning, FieldUnit } from './fieldTypes';

type DeclaredStructs = typeof declaredFields;

const nanosPerSecond = 1_000_000_000;

/** Special values of a limit. Servers 2.9 and later convert 0 to -1. */
const unlimitedValues = { '-1': 'unlimited', '0': 'unlimited' };
const describeLimit = (unit: FieldUnit): FieldMeaning => ({ unit, default: -1, special: unlimitedValues });

const describeSequence = (zeroMeaning: string): FieldMeaning => ({ unit: 'sequence', special: { '0': zeroMeaning } });

/** Describes a duration field, given the meaning of 0. */
const describeDuration = (zeroMeaning: string): FieldMeaning => ({ special: { '0': zeroMeaning } });

/**
 * Describes a field for which the server replaces 0 with a default value. `condition` states when that default applies.
 */
function describeServerDefault(value: number, condition: string, unit: FieldUnit = 'nanoseconds'): FieldMeaning {
  const formatted = unit === 'nanoseconds' ? formatDuration(value) : groupDigits(value);
  return { unit, usual: value, special: { '0': `the server's default: ${formatted}${condition}` } };
}

/**
 * Information about integer fields that the Go source does not declare, keyed by struct: units, defaults and special
 * values.
 */
export const fieldMeanings: {
  readonly [Struct in keyof DeclaredStructs]?: { readonly [Name in keyof DeclaredStructs[Struct]]?: FieldMeaning };
} = {
  StreamConfig: {
    max_consumers: describeLimit('consumers'),
    max_msgs: describeLimit('messages'),
    max_bytes: describeLimit('bytes'),
    max_age: describeDuration('unlimited'),
    max_msgs_per_subject: describeLimit('messages'),
    max_msg_size: describeLimit('bytes'),
    num_replicas: { unit: 'servers', default: 1, special: { '0': '1 server' } },
    duplicate_window: describeServerDefault(120 * nanosPerSecond, ', or max_age if that is shorter'),
    first_seq: describeSequence('starts at 1'),
    subject_delete_marker_ttl: describeDuration('no markers'),
  },
  StreamSource: {
    opt_start_seq: describeSequence('the first available message'),
  },
  StreamConsumerLimits: {
    inactive_threshold: describeDuration('no limit'),
    max_ack_pending: { unit: 'messages', special: { '-1': 'no limit', '0': 'no limit' } },
  },
  ConsumerConfig: {
    opt_start_seq: describeSequence('none'),
    ack_wait: describeServerDefault(30 * nanosPerSecond, ' if acknowledgments are required'),
    max_deliver: describeLimit('deliveries'),
    backoff: describeDuration('immediately'),
    rate_limit_bps: { unit: 'bits per second', special: { '0': 'unlimited' } },
    max_waiting: describeServerDefault(512, ' for a pull consumer', 'requests'),
    max_ack_pending: withUnlimited(describeServerDefault(1000, ' if acknowledgments are required', 'messages')),
    max_batch: { unit: 'messages', special: { '0': 'unlimited' } },
    max_expires: describeDuration('unlimited'),
    max_bytes: { unit: 'bytes', special: { '0': 'unlimited' } },
    idle_heartbeat: describeDuration('no heartbeat'),
    inactive_threshold: describeDuration('a durable consumer is not removed for being idle'),
    num_replicas: { unit: 'servers', special: { '0': 'same as the stream' } },
    priority_timeout: describeServerDefault(120 * nanosPerSecond, ''),
  },
};

/** Adds -1 as a special value that means unlimited. */
function withUnlimited(meaning: FieldMeaning): FieldMeaning {
  return { ...meaning, special: { '-1': 'unlimited', ...meaning.special } };
}
