import type { declaredFields } from '../../src/engine/config/fields/declaredFields';
import * as checks from './checks';

type DeclaredStructs = typeof declaredFields;

/** Documentation of a field, and the editor validation that applies in addition to its type. */
export interface FieldDocumentation {
  /** Description in Markdown. */
  readonly text: string;
  /** Markdown description of the default, if the field table does not provide it. */
  readonly default?: string;
  readonly required?: true;
  /** Minimum allowed value of the field. 0 is always allowed too. */
  readonly least?: number;
  readonly most?: number;
  /** Marks a field that users should not set. It is never suggested. */
  readonly hidden?: true;
  /** Additional JSON Schema keywords. */
  readonly check?: object;
}

/** Documentation of an enum field and each of its values. The enum's alias, if any, is accepted too. */
export interface EnumDocumentation<Words extends string = string> {
  readonly text: string;
  readonly words: Readonly<Record<Words, string>>;
}

type DocumentationOf<Field> = Field extends { type: { choice: infer Choice } }
  ? EnumDocumentation<keyof Choice & string>
  : string | FieldDocumentation;

const metadataDescription =
  'Custom key-value pairs of strings, up to 128 KiB in total. Keys that start with `_nats.` are reserved for the server, which recomputes them each time.';

/** Documentation for every field. A missing entry is a compile error. */
export const fieldTexts: {
  readonly [Struct in keyof DeclaredStructs]: {
    readonly [Name in keyof DeclaredStructs[Struct]]: DocumentationOf<DeclaredStructs[Struct][Name]>;
  };
} = {
  StreamConfig: {
    name: {
      text: 'Name of the stream. It cannot be changed: a different name refers to a different stream. Newer servers also reject `/` and `\\` in the name.',
      required: true,
      check: checks.nameKeywords('stream'),
    },
    description: { text: 'Description of the stream, up to 4 KiB.', check: checks.descriptionKeywords },
    subjects: {
      text: 'Subjects that the stream stores. Wildcards are allowed. They must not overlap the subjects of another stream in the account. A mirror cannot have subjects.',
      default: "the stream's name, or none if the stream has a mirror or sources",
      check: checks.subjectListKeywords,
    },
    retention: {
      text: 'Retention policy, which determines when messages are removed. It cannot be changed to or from `workqueue`. Servers before 2.10 reject any change.',
      words: {
        limits: 'Messages are kept until a limit removes them.',
        interest: 'Messages are removed once all interested consumers have acknowledged them.',
        workqueue:
          'Messages are removed once a consumer has acknowledged them. Each subject can have only one consumer.',
      },
    },
    max_consumers: 'Maximum number of consumers. Servers before 2.12.5 reject changes to this field.',
    max_msgs: 'Maximum number of messages in the stream. Lowering it immediately deletes messages over the limit.',
    max_bytes:
      'Maximum size of the stream, including subjects, headers and per-message storage overhead. Lowering it immediately deletes messages over the limit.',
    max_age: {
      text: 'Maximum age of a message. Must be 0 or at least 100 ms. Lowering it immediately deletes older messages.',
      least: 100_000_000,
    },
    max_msgs_per_subject:
      'Maximum number of messages per subject (the history of a key-value bucket). Lowering it immediately deletes messages over the limit.',
    max_msg_size: 'Maximum size of a message, including headers and body.',
    discard: {
      text: 'Determines which messages are discarded when the stream is full.',
      words: { old: 'The oldest messages are removed.', new: 'New messages are rejected.' },
    },
    storage: {
      text: 'Storage type for messages. It cannot be changed.',
      words: {
        file: 'Messages are stored on disk.',
        memory: 'Messages are stored in memory and are lost when the last server that hosts the stream stops.',
      },
    },
    num_replicas: {
      text: 'Number of servers in the cluster that store the stream. An odd number is recommended, because a quorum (a majority of the replicas) must be online.',
      default: '1; 0 is equivalent',
      most: 5,
    },
    no_ack: 'Disables acknowledgments to publishers.',
    template_owner: {
      text: 'Stream template that created the stream. Templates are no longer supported, so do not set this field.',
      hidden: true,
    },
    duplicate_window: {
      text: 'How long the server tracks message IDs (`Nats-Msg-Id`) to discard duplicates. Must be at least 100 ms and must not exceed `max_age`.',
      least: 100_000_000,
    },
    placement: {
      text: 'Restricts which servers in the cluster can host the stream. Changing it moves the stream.',
      default: 'any server',
    },
    mirror:
      'Stream to mirror. A mirror keeps the sequence numbers of its origin and stores no other messages. This field cannot be changed, but servers 2.12 and later allow removing it, which promotes the mirror to a regular stream.',
    sources: 'Streams whose messages are copied into this stream. Each message gets a new sequence number.',
    compression: {
      text: 'Compression of message blocks on disk, for streams with file storage.',
      words: { none: 'Not compressed.', s2: 'S2 compression, a faster variant of Snappy.' },
    },
    first_seq:
      'Sequence number of the first message in a new stream. It has no effect on an existing stream and is not allowed on a mirror.',
    subject_transform: 'Changes the subject of a message before it is stored.',
    republish: 'Republishes each message after it is stored. Servers before 2.10 reject changes to this field.',
    allow_direct:
      'Allows any replica, not just the leader, to respond to requests for individual messages. Key-value buckets enable this.',
    mirror_direct: {
      text: 'Allows a mirror to respond to direct get requests for its origin stream.',
      default: "the origin's `allow_direct`",
    },
    discard_new_per_subject:
      'Rejects new messages on a subject that has reached `max_msgs_per_subject`. Requires `discard: new` and `max_msgs_per_subject`.',
    sealed: 'Prevents messages from being added or removed. Sealing cannot be undone.',
    deny_delete: 'Prevents individual messages from being deleted through the API. This cannot be undone.',
    deny_purge:
      'Prevents the stream from being purged through the API. This cannot be undone, and `allow_rollup_hdrs` must be false.',
    allow_rollup_hdrs:
      'Allows a message with the `Nats-Rollup` header to replace all earlier messages on its subject or in the stream.',
    consumer_limits: "Limits and defaults for the stream's consumers.",
    allow_msg_ttl: 'Allows the `Nats-TTL` header to set when a message expires. Once enabled, it cannot be disabled.',
    subject_delete_marker_ttl: {
      text: 'Lifetime of the delete marker that is added when the last message on a subject expires. Must be at least 1 s. Setting it enables `allow_msg_ttl` and `allow_rollup_hdrs`.',
      least: 1_000_000_000,
    },
    allow_msg_counter:
      'Treats each subject as a counter that messages increment with the `Nats-Incr` header. It cannot be changed.',
    allow_atomic: 'Allows atomic batch publishing: either all messages in a batch are stored or none are.',
    allow_msg_schedules:
      'Allows scheduling messages with the `Nats-Schedule` header. It also enables `allow_rollup_hdrs`. Once enabled, it cannot be disabled.',
    persist_mode: {
      text: 'Determines when writes are flushed for a stream with file storage and one replica. It cannot be changed.',
      words: {
        default: 'Writes are flushed before the publisher receives an acknowledgment.',
        async: 'Writes are flushed asynchronously. Acknowledged messages may be lost if the server crashes.',
      },
    },
    allow_batched:
      'Allows publishers to send batches of messages that are acknowledged periodically instead of individually.',
    metadata: metadataDescription,
  },
  Placement: {
    cluster: { text: 'Name of the cluster.', default: 'the cluster that receives the request' },
    tags: 'Servers must have all of these tags.',
    preferred: {
      text: 'Preferred leader. It is allowed only in step-down requests and is rejected in a configuration.',
      hidden: true,
    },
  },
  StreamSource: {
    name: { text: 'The stream to read from.', required: true, check: checks.nameKeywords('stream') },
    opt_start_seq: 'Sequence number of the first message to read. Cannot be combined with `opt_start_time`.',
    opt_start_time: 'Reads messages stored at or after this time.',
    filter_subject: {
      text: 'Reads only messages that match this subject. Wildcards are allowed. Cannot be combined with `subject_transforms`.',
      default: 'all subjects',
    },
    subject_transforms: 'Reads only messages that match one of these transforms, and rewrites their subjects.',
    external: 'Settings for accessing a stream in another account or JetStream domain.',
    consumer:
      'Existing durable consumer on the origin stream to read from, instead of one that the server creates. The consumer determines the start position and filter, so those options cannot be set here.',
  },
  SubjectTransformConfig: {
    src: { text: 'Subject to transform. Wildcards are allowed.', default: 'all subjects' },
    dest: {
      text: 'Destination subject. Functions such as `{{wildcard(1)}}` insert tokens from the source subject.',
      required: true,
    },
  },
  ExternalStream: {
    api: { text: 'JetStream API prefix of the other account or domain, such as `$JS.hub.API`.', required: true },
    deliver: 'Prefix of the subjects on which messages from the external stream are delivered.',
  },
  StreamConsumerSource: {
    name: { text: "The consumer's name.", required: true, check: checks.nameKeywords('consumer') },
    deliver_subject: {
      text: 'Subject that the consumer delivers to. Wildcards are not allowed.',
      required: true,
      check: checks.subjectKeywords,
    },
  },
  RePublish: {
    src: { text: 'Subject of the messages to republish. Wildcards are allowed.', default: '`>` (all subjects)' },
    dest: {
      text: 'Subject to publish to. Functions such as `{{wildcard(1)}}` insert tokens from the source subject.',
      required: true,
    },
    headers_only: 'Republishes only the headers. The `Nats-Msg-Size` header contains the size of the omitted body.',
  },
  StreamConsumerLimits: {
    inactive_threshold:
      'Maximum time that a consumer can be inactive before it is removed. Also the default for consumers that do not set a value.',
    max_ack_pending:
      'Maximum number of delivered but unacknowledged messages per consumer. Also the default for consumers that do not set a value.',
  },
  ConsumerConfig: {
    durable_name: {
      text: 'Name of the consumer. Setting it makes the consumer durable, so it is kept while no client is using it.',
      check: checks.nameKeywords('consumer'),
    },
    name: {
      text: 'Name of the consumer. It must match `durable_name` if both are set.',
      default: '`durable_name`',
      check: checks.nameKeywords('consumer'),
    },
    description: { text: 'Description of the consumer, up to 4 KiB.', check: checks.descriptionKeywords },
    deliver_policy: {
      text: 'Position in the stream at which the consumer starts. It cannot be changed.',
      words: {
        all: 'Starts with the first message.',
        last: 'Starts with the last message.',
        new: 'Starts with the first message stored after the consumer was created.',
        by_start_sequence: 'Starts at `opt_start_seq`.',
        by_start_time: 'Starts with the first message at or after `opt_start_time`.',
        last_per_subject: 'Starts with the last message on each subject. Requires a filter.',
      },
    },
    opt_start_seq:
      'Sequence number of the first message to deliver. Requires `deliver_policy: by_start_sequence`. It cannot be changed.',
    opt_start_time:
      'Time from which messages are delivered. Requires `deliver_policy: by_start_time`. It cannot be changed.',
    ack_policy: {
      text: 'Whether and how messages are acknowledged. It cannot be changed.',
      words: {
        none: 'No acknowledgments are required. A message is considered processed once it is delivered.',
        all: 'Acknowledging a message also acknowledges all earlier messages.',
        explicit: 'Each message must be acknowledged individually.',
        flow_control: 'Flow control replies acknowledge messages. Used for consumers that feed other streams.',
      },
    },
    ack_wait:
      'How long the server waits for an acknowledgment before it redelivers a message. If `backoff` is set, its first delay is used instead.',
    max_deliver:
      'Maximum number of delivery attempts per message. Must be at least the number of entries in `backoff`.',
    backoff:
      'Delays before each redelivery of a message. The last delay applies to all remaining attempts. Overrides `ack_wait`.',
    filter_subject: {
      text: 'Delivers only messages that match this subject. Wildcards are allowed. Cannot be combined with `filter_subjects`.',
      default: 'all subjects',
    },
    filter_subjects: {
      text: 'Delivers only messages that match these subjects. The subjects must not overlap.',
      default: 'all subjects',
      check: checks.subjectListKeywords,
    },
    replay_policy: {
      text: 'Rate at which stored messages are replayed. It cannot be changed.',
      words: {
        instant: 'As fast as the client can receive them.',
        original: 'At the rate at which they were originally stored.',
      },
    },
    rate_limit_bps: 'Maximum delivery rate of a push consumer.',
    sample_freq: {
      text: 'Percentage of acknowledgments for which the server publishes latency metrics.',
      check: {
        pattern: '^(\\d+%?)?$',
        patternErrorMessage: 'Expected a percentage as a string, such as "30" or "30%".',
      },
    },
    max_waiting: 'Maximum number of pending pull requests. It cannot be changed and is not allowed on a push consumer.',
    max_ack_pending:
      'Maximum number of delivered but unacknowledged messages. Delivery pauses at this limit. The stream or the account may set a lower default.',
    flow_control:
      'Pauses a push consumer when its subscriber falls behind. Requires `idle_heartbeat`. It cannot be changed.',
    headers_only: 'Delivers only the headers. The `Nats-Msg-Size` header contains the size of the omitted body.',
    max_batch: 'Maximum number of messages per pull request.',
    max_expires: { text: 'Maximum time that a pull request can wait. Must be 0 or at least 1 ms.', least: 1_000_000 },
    max_bytes: 'Maximum amount of data per pull request.',
    deliver_subject: {
      text: 'Subject that a push consumer delivers to. Wildcards are not allowed. If it is omitted, the consumer is a pull consumer. A consumer cannot be switched between push and pull.',
      default: 'none (pull consumer)',
      check: { pattern: '^[^\\s*>]*$', patternErrorMessage: 'The subject must not contain whitespace or wildcards.' },
    },
    deliver_group: 'Queue group whose members share the messages that a push consumer delivers.',
    idle_heartbeat: {
      text: 'Interval at which an idle push consumer sends heartbeats. Must be at least 100 ms. It cannot be changed.',
      least: 100_000_000,
    },
    inactive_threshold:
      'How long the consumer can be inactive before it is removed. If it is not set, an ephemeral consumer is removed after 5 seconds.',
    num_replicas: {
      text: "Number of servers that store the consumer's state. It must not exceed the stream's replica count, and must equal it if the stream's retention is `interest` or `workqueue`.",
      most: 5,
    },
    mem_storage:
      "Stores the consumer's state in memory, even if the stream uses file storage. Servers 2.14.4 and later reject changes to this field.",
    direct: { text: "Reserved for the server's internal consumers, which are never durable.", hidden: true },
    sourcing:
      'Marks a consumer that feeds a mirror or a source of another stream. Servers 2.14.6 and later reject changes to this field.',
    metadata: metadataDescription,
    pause_until: 'Pauses delivery until this time.',
    priority_groups: {
      text: 'Names of the priority groups of a pull consumer. Each name has 1 to 16 characters: letters, digits or `/_=-`. Requires `priority_policy`.',
      check: {
        items: {
          type: 'string',
          pattern: '^[a-zA-Z0-9/_=-]{1,16}$',
          patternErrorMessage: "Expected 1 to 16 characters: letters, digits, '/', '_', '=' or '-'.",
        },
      },
    },
    priority_policy: {
      text: 'Determines how messages are distributed among the clients in a priority group.',
      words: {
        none: 'Priority groups are not used.',
        overflow:
          'A client receives messages only when the number of pending or unacknowledged messages reaches the threshold that it specifies.',
        pinned_client: 'One client receives all messages until it has been inactive for `priority_timeout`.',
        prioritized: 'Clients with the highest priority receive messages first.',
      },
    },
    priority_timeout:
      'How long the pinned client can be inactive before another client replaces it. Applies to `priority_policy: pinned_client`.',
  },
};
