/** Plain data types shared by all engine modules. Every value here can be passed between threads. */

/** An integer from the server's JSON: a number if it can be represented exactly, otherwise a bigint. */
export type Integer = number | bigint;

export type JsonValue = null | boolean | string | number | bigint | JsonValue[] | JsonObject;

export interface JsonObject {
  [key: string]: JsonValue | undefined;
}

/** A stream configuration as the server sent it. Fields that are not declared here are preserved. */
export interface StreamConfig extends JsonObject {
  name: string;
  subjects?: string[];
  storage?: 'file' | 'memory';
  retention?: string;
  num_replicas?: number;
  /** Maximum message age in nanoseconds. 0 means unlimited. */
  max_age?: Integer;
  max_bytes?: Integer;
  max_msgs?: Integer;
  max_msgs_per_subject?: Integer;
  discard?: string;
  first_seq?: Integer;
  sealed?: boolean;
  mirror?: JsonObject;
  sources?: JsonObject[];
  placement?: { cluster?: string; tags?: string[] };
  metadata?: Record<string, string>;
}

/** A consumer's configuration as the server sent it. */
export interface ConsumerConfig extends JsonObject {
  name?: string;
  durable_name?: string;
  num_replicas?: number;
  mem_storage?: boolean;
}

/** A stream's state, parsed from the server's JSON. */
export interface StreamState {
  messages: number;
  /** Bytes in the server's store: subject, headers, body and the store's own record overhead. */
  bytes: number;
  firstSeq: bigint;
  /** Time of the first message (RFC 3339), or the zero time (`0001-01-01T00:00:00Z`) if there is no message. */
  firstTime: string;
  lastSeq: bigint;
  lastTime: string;
  consumerCount: number;
  numDeleted: number;
  /** Number of distinct subjects. Absent if the server reports none. */
  subjectCount?: number;
}

/** A consumer sequence and the corresponding stream sequence. */
export interface SequencePair {
  consumer: bigint;
  stream: bigint;
}

/** A consumer's delivery and acknowledgment progress. */
export interface ConsumerPosition {
  delivered: SequencePair;
  ackFloor: SequencePair;
  /** Number of messages delivered but not acknowledged. */
  ackPending: number;
  /** Number of messages not yet delivered. Only available from a live server. */
  pending?: number;
  redelivered: number;
}

export interface ConsumerSnapshot {
  name: string;
  config: ConsumerConfig;
  position: ConsumerPosition;
}

/** `v1`: a tar inside S2 (servers up to 2.14). `v2`: NATSARC1 inside S2 (2.15 and later). */
export type ArchiveFormat = 'v1' | 'v2';

/** Location of a file in a V1 archive. */
export interface ArchiveFileLocation {
  /** Byte range of the compressed chunks that contain the file. `end` is exclusive. */
  begin: number;
  end: number;
  /** Offset in the tar at which the content of these chunks starts. */
  from: number;
  /** Offset of the file in the tar, and its size in bytes. */
  at: number;
  size: number;
}

/** Location of `msgs/index.db` in a V1 archive. */
export interface ArchiveIndexLocation extends ArchiveFileLocation {
  /** Index format version, starting at 1. */
  version: number;
  /** Number of messages that limits removed but that remain in the blocks. Only the index records their removal. */
  hides: number;
  /** Present if the index lists messages that are lost. A restore erases it, so that the server counts the records. */
  isMisleading?: true;
}

/** A file in a V1 archive whose content a restore replaces with `bytes`, padded with zeros to the original size. */
export interface ReplacedFile extends ArchiveFileLocation {
  bytes: Uint8Array;
}

/** Totals for a run of consecutive messages in an archive. */
export interface MessagePart {
  messages: number;
  /** Upper bound on the size in bytes, as the file store counts it. */
  bytes: number;
  /** Time of the oldest message, in milliseconds since the Unix epoch. */
  oldest: number;
}

/** Distribution of an archive's messages, used to compute an upper bound on how many a stream's limits would remove. */
export interface MessageDistribution {
  /** Up to 1,024 parts, in archive order. Each part is a single message if the archive has few enough. */
  parts: MessagePart[];
  /**
   * Number of messages that exceed the `max_msgs_per_subject` limit that the restore will request. An upper bound
   * unless `exact` is true.
   */
  abovePerSubject: { messages: number; exact: boolean };
}

/** A stream's position in one of its sources, according to its last message from that source. */
export interface SourcePosition {
  /** Source key: `ORDERS filter destination` on servers 2.10 and later, and only the stream name up to 2.9. */
  source: string;
  seq: bigint;
  /** Identifier that distinguishes the origin from another stream with the same name (2.15+). */
  identity?: string;
}

/** Consecutive sequences, including both ends. */
export type SequenceRange = [first: number, last: number];

/** A message's sequence, and its timestamp in microseconds since the Unix epoch. */
export type Checkpoint = [seq: number, microseconds: number];

/**
 * Some sequences in ascending order, each with the number of messages up to it. They show roughly where a stream's gaps
 * are, however many it has. Empty if the sequences are not safe integers.
 */
export type SequenceOutline = [seq: number, messages: number][];

/** The messages of a restore point, in the form from which an increment continues. */
export interface StoredSequences {
  /** Sorted ranges that neither overlap nor touch. */
  ranges: SequenceRange[];
  /**
   * Some of the messages, in sequence order. If the live stream has one of them, it has the same history up to that
   * message.
   */
  checkpoints: Checkpoint[];
  /** Present for a bucket, except in the sets of release 0.3.0 and earlier. */
  entries?: BucketEntries;
}

/** A fingerprint of the name of a key or object, and the sequence of its latest revision. */
export type SampledEntry = [fingerprint: number, seq: number];

/** The keys or objects of a bucket that are not deleted. */
export interface BucketEntries {
  /** Their number. It is an estimate for a large bucket and for an increment. */
  count: number;
  /** Every entry whose fingerprint is below `limit`, sorted by fingerprint. */
  sample: SampledEntry[];
  /** Absent if the sample has all entries. */
  limit?: number;
  /** Largest size that the sample has had since the last full backup. */
  peakSize: number;
}

/** The place of a stored message in an atomic batch (2.12+). The messages of a batch have consecutive sequences. */
export interface BatchPlace {
  id: string;
  /** Position in the batch, starting at 1. */
  position: number;
  isLast: boolean;
}

/** Contents of an intact, verified archive. */
export interface ArchiveSummary {
  /** The sequences of the messages. Present only if requested, and if there are not too many gaps. */
  sequences?: StoredSequences;
  /** Present if the archive was verified under the name of a bucket. For an increment, they include the earlier entries. */
  entries?: BucketEntries;
  format: ArchiveFormat;
  /** Stream name from `meta.inf`. V1 only: a V2 archive does not contain it. */
  stream?: string;
  /** Stream configuration from `meta.inf`. V1 only: a V2 archive does not contain it. */
  config?: StreamConfig;
  /** Creation time of the stream (RFC 3339), V1 only. */
  created?: string;
  messages: number;
  /**
   * Number of removed messages that reappear after a restore but that the server does not count. V1 from server 2.9
   * only.
   */
  uncounted?: number;
  /**
   * Upper bound on the number of messages with a per-message TTL (2.11+), which may have expired. Absent if there are
   * none.
   */
  expiring?: number;
  /** Earliest time at which a per-message TTL passes, in milliseconds since the Unix epoch (V2 only). Absent if none ever does. */
  firstExpiryTime?: number;
  /**
   * Number of messages with headers or a subject that no client library would send. Absent if there are none. Servers
   * accept and store such messages, but they can also indicate that the boundaries between a message's parts were
   * shifted.
   */
  oddMessages?: number;
  /**
   * Size of the messages as the file store counts it (the memory store counts less). An upper bound unless `exact` is
   * true.
   */
  bytes: number;
  /** First sequence, or 0 if the stream never held a message. A server may report 1 in that case. */
  firstSeq: bigint;
  lastSeq: bigint;
  /** The last stored message, if it belongs to an atomic batch and does not commit it. A stale V1 index puts `lastSeq` after it. */
  openBatch?: BatchPlace & { seq: bigint };
  /**
   * Times of the oldest and newest records (RFC 3339), which can belong to removed messages. Present only for a V1 archive with at
   * least one record.
   */
  firstTime?: string;
  lastTime?: string;
  /**
   * Whether `messages`, `bytes`, `firstSeq` and `lastSeq` match the stream's state right after a restore, before any
   * message expires. False for a V1 archive without a usable index, which is common if the stream was written to during
   * the snapshot. Removals by limits and deletes are then only partly known.
   */
  exact: boolean;
  /**
   * Whether a V1 archive from server 2.10 or later contains tombstones, which a 2.9 server would misread as messages.
   */
  hasTombstones: boolean;
  /**
   * True if a block of a V1 archive skips sequences between records. Servers before 2.9.21 cannot read such a block.
   */
  hasGaps?: true;
  /** Present if the last block of a V1 archive only records the last sequence. Collected for a restore. */
  endMarker?: EndMarkerLocation;
  /** Present if the server may have skipped a block of a V1 archive. */
  blockGap?: BlockGap;
  /** Messages that `index.db` lists, but that the server lost when it cut off a damaged block. */
  truncated?: MissingMessages;
  /**
   * Largest number of consecutive sequences without a message, in V1 only between blocks. Present only for a new
   * snapshot.
   */
  longestGap?: number;
  /** Present only for a new backup. For an increment, it includes the earlier messages. */
  outline?: SequenceOutline | undefined;
  /** Consumers of a V1 archive whose ack floor has passed a pending message that exists. Absent if there are none. */
  consumersPastPending?: string[];
  /** Distribution of the messages. Present only if requested. */
  spread?: MessageDistribution;
  /** Positions in the sources from which the stream still holds a message. Collected for a restore. */
  sources?: SourcePosition[];
  /**
   * Location of the `index.db` file in a V1 archive from server 2.10 or later. An older server accepts the index only
   * in its own format.
   */
  index?: ArchiveIndexLocation;
  /**
   * Consumer state files in a V1 archive that were ahead of the saved messages. A restore moves each consumer to the
   * end of the stream, which is the position reported in {@link consumers}. Absent if there are none.
   */
  ahead?: ReplacedFile[];
  /**
   * Largest message by size of headers and body (V2 only). A server does not restore a message that exceeds its limits.
   */
  largest?: { seq: bigint; size: number };
  /** First message with a TTL that no server can parse (V2 only). Such a message makes the archive unrestorable. */
  unreadableTtl?: { seq: bigint; ttl: string };
  /**
   * Time of the newest message with a `Nats-Msg-Id`, in milliseconds since the Unix epoch. Collected for a V2 restore.
   * Absent if there is no such message.
   */
  lastMessageIdTime?: number;
  consumers: ConsumerSnapshot[];
  /** Fields of a V2 archive's `state.json` that the accompanying `backup.json` must match. */
  declared?: JsonObject;
  /** Size of the archive before S2 compression. */
  uncompressedBytes: number;
  archiveBytes: number;
}

/** The files of a block without messages at the end of a V1 archive. See `encodeEndMarker`. */
export interface EndMarkerLocation {
  /** Name of the stream in the archive. The block's checksum depends on it, and on `blockNumber`. */
  stream: string;
  blockNumber: number;
  index: ArchiveFileLocation;
  block: ArchiveFileLocation;
}

/** A last sequence that an upload gives to a stream whose archive ends earlier. */
export interface LaterEnd {
  seq: bigint;
  /** Time of the stream's last message. */
  nanoseconds: bigint;
  /** The files that are overwritten in a V1 archive. */
  marker: EndMarkerLocation | undefined;
  /** The fields that change in the `state.json` of a V2 archive. */
  stateChanges: JsonObject;
}

/** A number of messages that an archive lacks, and the range of their sequences. */
export interface MissingMessages {
  messages: number;
  firstSeq: bigint;
  lastSeq: bigint;
}

/** Signs that a server skipped a message block while it wrote a V1 archive. */
export interface BlockGap {
  /** The last sequence of each block of the archive. */
  blockEnds: bigint[];
  /** The messages that `index.db` lists in blocks that the archive lacks. */
  omitted?: MissingMessages;
  /** Present if the server wrote a block twice. Such an archive does not pass a verification. */
  hasRepeatedBlock?: true;
  /** Upper bound of the last block's first sequence. Present if there is no `index.db` to check the blocks against. */
  lastBlockFirstSeq?: bigint;
}

/** Selects the messages of an archive that a restore keeps. A message must meet both conditions. */
export interface MessageFilter {
  /** The last sequence or time (RFC 3339) to keep, inclusive. */
  until?: { seq: bigint } | { time: string };
  /** Subject filters with optional wildcards. A message must match at least one. */
  subjects?: string[];
}

/** An account as a server reports it. */
export type AccountIdentity = {
  /** The public key in operator mode, and otherwise the name in the configuration file. */
  id: string;
  /** The name in the account's JWT, or else the ID. Older servers, such as 2.11 and 2.12.3, do not report it. */
  name?: string;
};

/** A KV bucket or an object store. `name` has no `KV_` or `OBJ_` prefix. */
export interface Bucket {
  kind: 'kv' | 'object';
  name: string;
}

/** TLS settings, with PEM contents instead of paths. If present, the connection requires TLS. */
export interface TlsSettings {
  /** Whether to perform the TLS handshake before the server's INFO line (`tls_first`). */
  handshakeFirst: boolean;
  ca?: string;
  cert?: string;
  key?: string;
}

/** Credentials in plain text. Never logged, never part of an error or a manifest. */
export interface Credentials {
  user?: string;
  password?: string;
  token?: string;
  /** User JWT. Together with `seed`, it is the content of a creds file. */
  jwt?: string;
  /** NKEY seed, with or without a JWT. */
  seed?: string;
}

/** A SOCKS5 proxy. Its credentials are never logged, and never part of an error or a manifest. */
export interface SocksProxy {
  /** A host name, an IPv4 address, or an IPv6 address in brackets. */
  host: string;
  port: number;
  user?: string;
  password?: string;
}

/** Settings that a thread needs to open its own connection. */
export interface ConnectionSettings {
  /** Context name, for use in messages. */
  context: string;
  /** Server addresses as `host:port`, without scheme or user information. */
  servers: string[];
  /**
   * Path and query of each entry of {@link servers}, if they are WebSocket addresses. With {@link tls}, they are `wss`
   * addresses. A query may contain a secret.
   */
  webSocketPaths?: string[];
  /** Proxy for all connections, including those to servers that a cluster advertises. */
  socksProxy?: SocksProxy;
  credentials: Credentials;
  /** Paths of the files that {@link credentials} came from, by context field. They are read again for each connection. */
  credentialFiles?: Partial<Record<'creds' | 'user_jwt' | 'user_seed' | 'token', string>>;
  tls?: TlsSettings;
  inboxPrefix?: string;
  /** JetStream API prefix without the trailing dot: `$JS.API`, `$JS.<domain>.API` or the context's custom prefix. */
  apiPrefix: string;
  /** Whether the context is read-only. Requests that could change anything are rejected before they are sent. */
  readOnly?: boolean;
  /** Whether a read-only connection may still create, read and delete the temporary consumer of a backup. */
  allowsBackupConsumer?: boolean;
  /** Whether flags have changed the settings of the context, which alone may then lead to another account. */
  overridesContext?: boolean;
}

/** One replica of a Raft group, as reported by the group's leader. */
export interface ReplicaInfo {
  name: string;
  current: boolean;
  offline: boolean;
  /** Time since the replica was last active, in nanoseconds. */
  active: Integer;
  /** Number of Raft entries that the replica is behind the leader. */
  lag: number;
}

/** Raft group of a stream or consumer. Absent on a standalone server. */
export interface ClusterInfo {
  name: string;
  /** Name of the Raft group, which a restore chooses again. Absent for a single replica, and on older servers. */
  group?: string;
  leader?: string;
  /** Replicas other than the leader. */
  replicas: ReplicaInfo[];
  /** Status of a replica change in progress, as worded by the server (2.14.7+). */
  change?: string;
  /** The servers that the change is to end on (2.15+). Absent if the server has not selected any. */
  targets?: string[];
}

export interface StreamInfo {
  config: StreamConfig;
  state: StreamState;
  /** Creation time (RFC 3339). */
  created: string;
  cluster?: ClusterInfo;
}

export interface ConsumerInfo extends ConsumerSnapshot {
  stream: string;
  created: string;
  cluster?: ClusterInfo;
  /** Present if a client is waiting for messages, or has received one within the last minute. */
  isInUse?: true;
}

/** All streams of an account, including those whose information is unavailable. */
export interface StreamListing {
  /** Streams for which a server responded. */
  streams: StreamInfo[];
  /** Names of streams that the meta leader knows but for which no server responded. */
  missing: string[];
  /**
   * Details of the `missing` streams whose servers all announced their shutdown, taken from the meta leader's
   * assignments. Each has its configuration but appears empty, without messages or consumers.
   */
  offline: StreamInfo[];
  /**
   * The fences of replaces that are running or were interrupted, by their own name. One that did not respond has no
   * configuration. They are not the user's streams, so the other fields omit them.
   */
  fences?: ReadonlyMap<string, StreamConfig | undefined>;
  /** Names of the empty streams that a restore has created to load skipped files. They count as missing, so `streams` omits them. */
  emptyLoads?: string[];
  /** Streams that are offline because their server is too old for them (2.12+). Maps each name to the reason. */
  keptOffline?: Readonly<Record<string, string>>;
  /**
   * True if a multi-page listing may omit a stream, because other streams were created or deleted while it was read.
   * Set only if the list of names also changed on every read, or if listing names is not permitted.
   */
  unsure?: true;
}

/** The consumers of a stream, without the temporary consumers of backups. */
export interface ConsumerListing {
  consumers: ConsumerInfo[];
  /** Names of existing consumers for which no server responded. */
  missing: string[];
  /** True if there are missing consumers, and the cluster reports every replica of each as offline. */
  areMissingOffline?: true;
  /** Names of the temporary consumers of backups for which no server responded. Absent if there are none. */
  unresponsiveReaders?: string[];
  /** True if the listing may omit a consumer. See `unsure` in {@link StreamListing}. */
  unsure?: true;
}

/** JetStream usage and limits of an account. A limit of -1 means unlimited. */
export interface AccountInfo {
  memory: number;
  storage: number;
  streams: number;
  consumers: number;
  limits: AccountLimits;
  /**
   * Limits by replication tier, such as `R1` or `R3`, if the account has tiered limits. In that case {@link limits}
   * does not apply, and a stream can be created only with a replica count that has a tier.
   */
  tiers?: Readonly<Record<string, AccountLimits>>;
  /** Usage by replication tier. Set together with {@link tiers}. */
  tierUsage?: Readonly<Record<string, TierUsage>>;
  domain?: string;
  apiLevel: number;
}

/** The usage of a replication tier. `memory` and `storage` are the bytes in use, including all replicas. */
interface TierUsage extends Pick<AccountInfo, 'memory' | 'storage' | 'streams'> {
  /** Sum of `max_bytes` of the memory streams and of the file streams, respectively. 0 if the server does not report it. */
  reservedMemory: number;
  reservedStorage: number;
}

/** Account limits. A negative value means unlimited, and so does 0 except for memory and storage. */
export interface AccountLimits {
  /** Memory limit in bytes, including the bytes that streams reserve with `max_bytes`. */
  maxMemory: Integer;
  maxStorage: Integer;
  maxStreams: Integer;
  /** Maximum number of consumers per stream. */
  maxConsumers: Integer;
  /** Maximum number of pending acknowledgments per consumer. */
  maxAckPending: Integer;
  /** Highest allowed `max_bytes` for a memory stream and for a file stream, respectively. */
  maxMemoryStreamBytes: Integer;
  maxStorageStreamBytes: Integer;
  /** Whether every stream must set `max_bytes`. */
  maxBytesRequired: boolean;
}

/** The messages of a subject that an erasure hides. */
export interface OmittedSubject {
  /** A subject, which may contain wildcards. */
  subject: string;
  /** Time of the last omitted message (RFC 3339). Default: no limit. */
  until?: string;
}

/** The subjects of one erasure. They can be personal data, so they are `encrypted` if the archives are: an age file, in base64. */
export type Omission = { id: string } & ({ subjects: OmittedSubject[] } | { encrypted: string });

/** The numbers of the messages that omissions have removed from an archive. */
export interface ErasedCounts {
  messages: number;
  /** Those that only the last omission has removed. `values` excludes delete markers. */
  last: { messages: number; values: number };
  /** The subjects of the last omission that match any message, even one that an earlier omission removes. */
  matchedSubjects: string[];
}
