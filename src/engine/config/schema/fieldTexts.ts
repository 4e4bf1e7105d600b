import type { declaredFields } from '../fields/declaredFields';
import * as checks from './checks';

type Declared = typeof declaredFields;

/** Documentation of a field, and the editor validation that applies in addition to its type. */
export interface FieldText {
  /** Description in Markdown. */
  readonly text: string;
  /** Markdown description of the default, if the field table does not provide it. */
  readonly default?: string;
  readonly required?: true;
  /** Minimum value other than 0. */
  readonly least?: number;
  readonly most?: number;
  /** Marks a field that users should not set. It is never suggested. */
  readonly hidden?: true;
  /** Additional JSON Schema keywords. */
  readonly check?: object;
}

/** Documentation of an enum field and each of its values. The enum's alias, if any, is accepted too. */
export interface ChoiceText<Words extends string = string> {
  readonly text: string;
  readonly words: Readonly<Record<Words, string>>;
}

type TextOf<Field> = Field extends { type: { choice: infer Choice } }
  ? ChoiceText<keyof Choice & string>
  : string | FieldText;

const metadata =
  "Texts of your own, by key; at most 128 KiB altogether. Keys that begin with `_nats.` are the server's: it works them out anew each time.";

/** Documentation for every field. A missing entry is a compile error. */
export const fieldTexts: {
  readonly [Struct in keyof Declared]: { readonly [Name in keyof Declared[Struct]]: TextOf<Declared[Struct][Name]> };
} = {
  StreamConfig: {
    name: {
      text: "The stream's name. It cannot be changed; another name is another stream. Newer servers refuse `/` and `\\` in it too.",
      required: true,
      check: checks.nameOf('stream'),
    },
    description: { text: 'What the stream is for. At most 4 KiB.', check: checks.description },
    subjects: {
      text: 'The subjects that the stream stores; wildcards are allowed. No two streams of an account may share one. A mirror has none.',
      default: "the stream's name; none where there is a mirror or are sources",
      check: checks.subjects,
    },
    retention: {
      text: 'When a message may go. A change to or from `workqueue` is refused; servers before 2.10 refuse any change.',
      words: {
        limits: 'Messages stay until a limit removes them.',
        interest: 'Messages go when every consumer that wants them has acknowledged them.',
        workqueue: 'Messages go when one consumer has acknowledged them; each subject may have one consumer only.',
      },
    },
    max_consumers: 'How many consumers the stream may have. Servers before 2.12.5 refuse a change.',
    max_msgs: 'How many messages the stream may hold. Lowering it deletes at once what is too much.',
    max_bytes:
      'How large the stream may be, with subjects, headers and what the store adds to each message. Lowering it deletes at once what is too much.',
    max_age: {
      text: 'How old a message may become: 0, or at least 100 ms. Lowering it deletes at once what is too old.',
      least: 100_000_000,
    },
    max_msgs_per_subject:
      'How many messages of one subject the stream may hold (the history of a key-value bucket). Lowering it deletes at once what is too much.',
    max_msg_size: 'How large one message may be: headers and body.',
    discard: {
      text: 'What gives way when the stream is full.',
      words: { old: 'The oldest messages are removed.', new: 'New messages are refused.' },
    },
    storage: {
      text: 'Where messages are kept. It cannot be changed.',
      words: { file: 'On disk.', memory: 'In memory: gone when its last server stops.' },
    },
    num_replicas: {
      text: 'On how many servers of a cluster the stream is kept. Odd numbers are sensible: a majority of them has to be alive.',
      default: '1 (0 means the same)',
      most: 5,
    },
    no_ack: 'Publishers get no acknowledgement.',
    template_owner: {
      text: 'The stream template that the stream was made from. Templates are gone; nothing may be set here.',
      hidden: true,
    },
    duplicate_window: {
      text: 'For how long a message id (`Nats-Msg-Id`) is remembered, so that a second message with it is dropped. At least 100 ms, and no longer than `max_age`.',
      least: 100_000_000,
    },
    placement: { text: 'On which servers of the cluster the stream may be. A change moves it.', default: 'any server' },
    mirror:
      'The stream is a copy of this one, with its sequences, and stores nothing of its own. It cannot be changed; servers from 2.12 on allow to remove it, which makes a stream of its own of it.',
    sources: 'Streams whose messages are stored here too, each under a new sequence.',
    compression: {
      text: 'How blocks of a file stream are compressed on disk.',
      words: { none: 'Not compressed.', s2: 'S2, a faster kind of Snappy.' },
    },
    first_seq:
      'Sequence of the first message of a new stream. For a stream that exists it means nothing. A mirror cannot have it.',
    subject_transform: 'Changes the subject of a message before it is stored.',
    republish: 'Publishes each message again once it is stored. Servers before 2.10 refuse a change.',
    allow_direct:
      'Any replica may answer a request for a single message, not only the leader. Key-value buckets have it.',
    mirror_direct: {
      text: 'A mirror answers such requests for its origin too.',
      default: "the origin's `allow_direct`",
    },
    discard_new_per_subject:
      'With `discard: new`: a subject that has `max_msgs_per_subject` messages refuses more. It wants both of these set.',
    sealed: 'Nothing can be stored or removed any more. It cannot be undone.',
    deny_delete: 'Single messages cannot be deleted by request. It cannot be undone.',
    deny_purge: 'The stream cannot be purged by request. It cannot be undone, and `allow_rollup_hdrs` must be false.',
    allow_rollup_hdrs:
      'A message with the header `Nats-Rollup` replaces all earlier ones of its subject or of the stream.',
    consumer_limits: 'Bounds and defaults of the consumers of the stream.',
    allow_msg_ttl: 'A message with the header `Nats-TTL` goes after that time. It cannot be turned off again.',
    subject_delete_marker_ttl: {
      text: 'When the last message of a subject goes for its age, a marker takes its place for this long: at least 1 s. It turns `allow_msg_ttl` and `allow_rollup_hdrs` on.',
      least: 1_000_000_000,
    },
    allow_msg_counter: 'Each subject is a counter: messages add to it by the header `Nats-Incr`. It cannot be changed.',
    allow_atomic: 'Publishers may store several messages as one: all or none.',
    allow_msg_schedules:
      'Messages may say when they are to be published (`Nats-Schedule`). It cannot be turned off again, and it turns `allow_rollup_hdrs` on.',
    persist_mode: {
      text: 'When a file stream of one replica has its writes flushed. It cannot be changed.',
      words: {
        default: 'Before the publisher gets its acknowledgement.',
        async: 'Later: what was acknowledged may be lost when the server dies.',
      },
    },
    allow_batched: 'Publishers may send batches of messages that are acknowledged now and then, not one by one.',
    metadata,
  },
  Placement: {
    cluster: { text: 'Name of the cluster.', default: 'the one that the request reaches' },
    tags: 'Servers must have all of these tags.',
    preferred: {
      text: 'The server that is to lead. Only requests to step down may name one; in a configuration it is refused.',
      hidden: true,
    },
  },
  StreamSource: {
    name: { text: 'The stream to read from.', required: true, check: checks.nameOf('stream') },
    opt_start_seq: 'The first message to read, by its sequence. Only one of this and `opt_start_time` may be set.',
    opt_start_time: 'Reads what was stored at this time or later.',
    filter_subject: {
      text: 'Reads only messages of this subject; wildcards are allowed. Not together with `subject_transforms`.',
      default: 'every subject',
    },
    subject_transforms: 'Reads only what one of these matches, and changes its subject.',
    external: 'How to reach a stream of another account or another JetStream domain.',
    consumer:
      'A durable consumer of that stream, made beforehand, that is read instead of one that the server makes for itself. It decides where reading starts and what is read, so the other options are then not allowed.',
  },
  SubjectTransformConfig: {
    src: { text: 'Which subjects are changed: a subject, wildcards allowed.', default: 'every subject' },
    dest: {
      text: 'What they become. `{{wildcard(1)}}` and its kin stand for tokens of the first subject.',
      required: true,
    },
  },
  ExternalStream: {
    api: { text: 'Prefix of the JetStream API there, such as `$JS.hub.API`.', required: true },
    deliver: 'Prefix of the subjects on which its messages arrive here.',
  },
  StreamConsumerSource: {
    name: { text: "The consumer's name.", required: true, check: checks.nameOf('consumer') },
    deliver_subject: {
      text: 'The subject that it delivers to: no wildcards.',
      required: true,
      check: checks.subject,
    },
  },
  RePublish: {
    src: { text: 'Messages of these subjects; wildcards are allowed.', default: '`>`, all' },
    dest: {
      text: 'The subject to publish to. `{{wildcard(1)}}` and its kin stand for tokens of the first subject.',
      required: true,
    },
    headers_only: 'Without the body; `Nats-Msg-Size` says how large it is.',
  },
  StreamConsumerLimits: {
    inactive_threshold:
      'The longest that a consumer may stay without being used before it is removed, and what a consumer gets that says nothing.',
    max_ack_pending:
      'The most messages that a consumer may have delivered and not acknowledged, and what a consumer gets that says nothing.',
  },
  ConsumerConfig: {
    durable_name: {
      text: "The consumer's name, which makes it durable: it stays when nobody uses it.",
      check: checks.nameOf('consumer'),
    },
    name: {
      text: "The consumer's name. With `durable_name` it must be the same.",
      default: '`durable_name`',
      check: checks.nameOf('consumer'),
    },
    description: { text: 'What the consumer is for. At most 4 KiB.', check: checks.description },
    deliver_policy: {
      text: 'Where in the stream the consumer begins. It cannot be changed.',
      words: {
        all: 'With the first message.',
        last: 'With the last message.',
        new: 'With the first message stored after the consumer was made.',
        by_start_sequence: 'With `opt_start_seq`.',
        by_start_time: 'With the first message at or after `opt_start_time`.',
        last_per_subject: 'With the last message of each subject; wants a filter.',
      },
    },
    opt_start_seq: 'The first message, with `deliver_policy: by_start_sequence` only. It cannot be changed.',
    opt_start_time: 'Time of the first message, with `deliver_policy: by_start_time` only. It cannot be changed.',
    ack_policy: {
      text: 'Whether and how messages are acknowledged. It cannot be changed.',
      words: {
        none: 'Not at all: what was delivered is done.',
        all: 'An acknowledgement counts for all messages before it too.',
        explicit: 'Each message by itself.',
        flow_control: 'By the answers to flow control, for consumers that feed other streams.',
      },
    },
    ack_wait:
      'How long the server waits for an acknowledgement before it delivers the message again. With `backoff` it is the first of these.',
    max_deliver: 'How often one message is delivered at most. At least as often as `backoff` has entries.',
    backoff:
      'How long to wait before the second, the third, … delivery of a message; the last one repeats. Takes the place of `ack_wait`.',
    filter_subject: {
      text: 'Only messages of this subject; wildcards are allowed. Not together with `filter_subjects`.',
      default: 'every subject',
    },
    filter_subjects: {
      text: 'Only messages of these subjects, which may not overlap.',
      default: 'every subject',
      check: checks.subjects,
    },
    replay_policy: {
      text: 'How fast messages come. It cannot be changed.',
      words: { instant: 'As fast as they are taken.', original: 'At the pace at which they were stored.' },
    },
    rate_limit_bps: 'How fast a push consumer may deliver.',
    sample_freq: {
      text: 'Of how many acknowledgements, in per cent, the server publishes how long they took.',
      check: { pattern: '^(\\d+%?)?$', patternErrorMessage: 'A number of per cent, as a text: "30" or "30%".' },
    },
    max_waiting: 'How many pull requests may wait at once. It cannot be changed, and a push consumer cannot have it.',
    max_ack_pending:
      'How many messages may be delivered and not acknowledged; then the consumer waits. The stream or the account may have a lower default.',
    flow_control:
      'A push consumer waits when its reader falls behind. It wants `idle_heartbeat` and cannot be changed.',
    headers_only: 'Delivers headers without the body; `Nats-Msg-Size` says how large it is.',
    max_batch: 'How many messages one pull request may ask for.',
    max_expires: { text: 'How long one pull request may wait: 0, or at least 1 ms.', least: 1_000_000 },
    max_bytes: 'How much one pull request may ask for.',
    deliver_subject: {
      text: 'Where a push consumer delivers to: no wildcards. Without it the consumer is a pull consumer, and one cannot become the other.',
      default: 'none, a pull consumer',
      check: { pattern: '^[^\\s*>]*$', patternErrorMessage: 'A subject without spaces and wildcards.' },
    },
    deliver_group: 'The queue group that shares what a push consumer delivers.',
    idle_heartbeat: {
      text: 'How often a push consumer says that it is alive when there is nothing to deliver: at least 100 ms. It cannot be changed.',
      least: 100_000_000,
    },
    inactive_threshold:
      'The consumer is removed when nobody used it for this long; one that is not durable goes after 5 seconds where nothing is set.',
    num_replicas: {
      text: 'On how many servers the state of the consumer is kept: no more than the stream has, and exactly as many where its retention is `interest` or `workqueue`.',
      most: 5,
    },
    mem_storage:
      'Keeps the state of the consumer in memory, also where the stream is on disk. Servers from 2.14.4 on refuse a change.',
    direct: { text: 'Used by servers for consumers of their own, which are never durable.', hidden: true },
    sourcing: 'The consumer feeds a mirror or a source of another stream. Servers from 2.14.6 on refuse a change.',
    metadata,
    pause_until: 'Nothing is delivered until this time.',
    priority_groups: {
      text: 'Names of the groups that share a pull consumer: 1 to 16 letters, digits and `/_=-`. It wants a `priority_policy`.',
      check: {
        items: {
          type: 'string',
          pattern: '^[a-zA-Z0-9/_=-]{1,16}$',
          patternErrorMessage: "1 to 16 letters, digits and '/', '_', '=', '-'.",
        },
      },
    },
    priority_policy: {
      text: 'How clients of a priority group share the messages.',
      words: {
        none: 'There are no groups.',
        overflow: 'A client gets messages only when so many are pending, or unacknowledged, as it says.',
        pinned_client: 'One client gets all of them until it is silent for `priority_timeout`.',
        prioritized: 'The clients with the most urgent priority first.',
      },
    },
    priority_timeout:
      'With `priority_policy: pinned_client`: how long the one client may be silent before another takes its place.',
  },
};
