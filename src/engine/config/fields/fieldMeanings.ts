import { formatDuration } from '../../util/formatDuration';
import { groupDigits } from '../../util/groupDigits';
import type { declaredFields } from './declaredFields';
import type { FieldMeaning, FieldUnit } from './fieldTypes';

type Declared = typeof declaredFields;

const second = 1_000_000_000;

/** Special values of a limit. Servers 2.9 and later convert 0 to -1. */
const unlimited = { '-1': 'unlimited', '0': 'unlimited' };
const limit = (unit: FieldUnit): FieldMeaning => ({ unit, default: -1, special: unlimited });

const sequence = (zeroMeaning: string): FieldMeaning => ({ unit: 'sequence', special: { '0': zeroMeaning } });

/** Describes a duration field, given the meaning of 0. */
const duration = (zeroMeaning: string): FieldMeaning => ({ special: { '0': zeroMeaning } });

/** Describes a field for which the server replaces 0 with its own default. `condition` states when that default applies. */
function serverDefault(value: number, condition: string, unit: FieldUnit = 'nanoseconds'): FieldMeaning {
  const formatted = unit === 'nanoseconds' ? formatDuration(value) : groupDigits(value);
  return { unit, usual: value, special: { '0': `the server's default: ${formatted}${condition}` } };
}

/**
 * Information about integer fields that the Go source does not declare, keyed by struct: units, defaults and special
 * values.
 */
export const fieldMeanings: {
  readonly [Struct in keyof Declared]?: { readonly [Name in keyof Declared[Struct]]?: FieldMeaning };
} = {
  StreamConfig: {
    max_consumers: limit('consumers'),
    max_msgs: limit('messages'),
    max_bytes: limit('bytes'),
    max_age: duration('unlimited'),
    max_msgs_per_subject: limit('messages'),
    max_msg_size: limit('bytes'),
    num_replicas: { unit: 'servers', default: 1, special: { '0': '1 server' } },
    duplicate_window: serverDefault(120 * second, ', or max_age if that is shorter'),
    first_seq: sequence('starts at 1'),
    subject_delete_marker_ttl: duration('no markers'),
  },
  StreamSource: {
    opt_start_seq: sequence('the first available message'),
  },
  StreamConsumerLimits: {
    inactive_threshold: duration('no limit'),
    max_ack_pending: { unit: 'messages', special: { '-1': 'no limit', '0': 'no limit' } },
  },
  ConsumerConfig: {
    opt_start_seq: sequence('none'),
    ack_wait: serverDefault(30 * second, ' if acknowledgments are required'),
    max_deliver: limit('deliveries'),
    backoff: duration('immediately'),
    rate_limit_bps: { unit: 'bits per second', special: { '0': 'unlimited' } },
    max_waiting: serverDefault(512, ' for a pull consumer', 'requests'),
    max_ack_pending: withUnlimited(serverDefault(1000, ' if acknowledgments are required', 'messages')),
    max_batch: { unit: 'messages', special: { '0': 'unlimited' } },
    max_expires: duration('unlimited'),
    max_bytes: { unit: 'bytes', special: { '0': 'unlimited' } },
    idle_heartbeat: duration('no heartbeat'),
    inactive_threshold: duration('a durable consumer is not removed for being idle'),
    num_replicas: { unit: 'servers', special: { '0': 'same as the stream' } },
    priority_timeout: serverDefault(120 * second, ''),
  },
};

/** Adds -1 as a special value that means unlimited. */
function withUnlimited(meaning: FieldMeaning): FieldMeaning {
  return { ...meaning, special: { '-1': 'unlimited', ...meaning.special } };
}
