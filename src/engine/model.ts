/** Plain data shared by all rooms of the engine. Everything here can cross a thread. */

/** An integer of the server's JSON: a number where that is exact, else a bigint. */
export type Integer = number | bigint;

export type JsonValue = null | boolean | string | number | bigint | JsonValue[] | JsonObject;

export interface JsonObject {
  [key: string]: JsonValue | undefined;
}

/** A stream's configuration as the server sent it: the fields we look at, and all others untouched. */
export interface StreamConfig extends JsonObject {
  name: string;
  subjects?: string[];
  storage?: 'file' | 'memory';
  retention?: string;
  num_replicas?: number;
  /** Nanoseconds; 0 is unlimited. */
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

/** A stream's state, from a server's JSON. */
export interface StreamState {
  messages: number;
  /** Bytes in the server's store: subject, headers, body and the store's own record overhead. */
  bytes: number;
  firstSeq: bigint;
  /** RFC 3339; the zero time (`0001-01-01T00:00:00Z`) where there is no message. */
  firstTime: string;
  lastSeq: bigint;
  lastTime: string;
  consumerCount: number;
  numDeleted: number;
}

/** How far a consumer is: consumer sequence and stream sequence. */
export interface SequencePair {
  consumer: bigint;
  stream: bigint;
}

/** Where a consumer stands. */
export interface ConsumerPosition {
  delivered: SequencePair;
  ackFloor: SequencePair;
  /** Delivered and not acknowledged. */
  ackPending: number;
  /** Messages of the stream still to be delivered; only a live server knows it. */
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

/** Where a file is in an archive V1. */
export interface FilePlace {
  /** Bytes of the archive, `end` not included, whose chunks hold the file. */
  begin: number;
  end: number;
  /** Where the content of these chunks begins in the tar. */
  from: number;
  /** Where the file begins in the tar, and its size in bytes. */
  at: number;
  size: number;
}

/** Where `msgs/index.db` is in an archive V1. */
export interface IndexPlace extends FilePlace {
  /** Version of its form, from 1. */
  version: number;
  /** Messages that are still in the blocks and that limits removed: only the index says so. */
  hides: number;
}

/** A file of an archive V1 of which a restore sends something else: these bytes, and zeros up to its size. */
export interface ReplacedFile extends FilePlace {
  bytes: Uint8Array;
}

/** Messages that follow each other in an archive, taken together. */
export interface MessagePart {
  messages: number;
  /** As the file store counts them; at most. */
  bytes: number;
  /** Time of the oldest one, in milliseconds since 1970. */
  oldest: number;
}

/** How an archive's messages are spread: enough to tell what limits of a stream remove of them at most. */
export interface MessageSpread {
  /** In the order of the archive, 1,024 at most; of one message each where these are enough. */
  parts: MessagePart[];
  /** Messages above the `max_msgs_per_subject` that will be sent: at most so many, where not `exact`. */
  abovePerSubject: { messages: number; exact: boolean };
}

/** How far a stream has read one of its sources, as its last message from there says. */
export interface SourcePosition {
  /** `ORDERS filter destination`, as servers from 2.10 on tell the sources of a stream apart; up to 2.9 the name alone. */
  source: string;
  seq: bigint;
  /** Tells the origin from another stream of its name (2.15+). */
  identity?: string;
}

/** What a whole, verified archive holds. */
export interface ArchiveSummary {
  format: ArchiveFormat;
  /** V1: the stream's name from `meta.inf`; a V2 archive does not hold one. */
  stream?: string;
  /** V1: the configuration from `meta.inf`; a V2 archive does not hold one. */
  config?: StreamConfig;
  /** Creation time of the stream (RFC 3339), V1 only. */
  created?: string;
  messages: number;
  /** V1 of server 2.9: removed messages that are there again after a restore, and that the server does not count. */
  uncounted?: number;
  /** Messages with a time to live of their own (2.11+), which may have passed by now; at most, and absent for none. */
  expiring?: number;
  /**
   * Messages with headers, or a subject, that no client library sends; absent for none. Servers take and keep them, but
   * they are also what a message looks like whose parts somebody has shifted.
   */
  oddMessages?: number;
  /** Bytes of the messages as the file store counts them (a memory store counts less); at most, where not `exact`. */
  bytes: number;
  /** 0 where the archive holds no message and never held one; a server may show 1 for that. */
  firstSeq: bigint;
  lastSeq: bigint;
  /** Times of the oldest and the newest record (RFC 3339), V1 only and only where there is one. */
  firstTime?: string;
  lastTime?: string;
  /**
   * Whether `messages`, `bytes`, `firstSeq` and `lastSeq` are what a server will hold right after restore, before age
   * removes anything. Not so for a V1 archive without a usable index, as a stream that is written to meanwhile often
   * leaves: limits and deletes are then known only in part.
   */
  exact: boolean;
  /** V1 of a server from 2.10 on with tombstones, which a 2.9 server would take for messages. */
  hasTombstones: boolean;
  /** V1: sequences are left out between records of a block, which servers before 2.9.21 cannot read; absent for none. */
  hasGaps?: true;
  /** Only where it was asked for. */
  spread?: MessageSpread;
  /** Of a sourcing stream, for a restore: those sources that it still has a message of. */
  sources?: SourcePosition[];
  /** V1 of a server from 2.10 on: its index, which an older server takes only in a form of its own. */
  index?: IndexPlace;
  /**
   * V1: states of consumers that were ahead of the messages saved. A restore puts each at the end of the stream, which is
   * where {@link consumers} has it. Absent for none.
   */
  ahead?: ReplacedFile[];
  /** V2: the message with the most bytes of headers and body, as servers restore none above their limits. */
  largest?: { seq: bigint; size: number };
  /** V2: the first message whose time to live no server can read, so that none restores the archive. */
  unreadableTtl?: { seq: bigint; ttl: string };
  /** V2, for a restore: time of the newest message with a `Nats-Msg-Id`, in milliseconds since 1970. Absent if there is none. */
  lastMessageIdTime?: number;
  consumers: ConsumerSnapshot[];
  /** V2: what its own `state.json` says of the stream, as far as the `backup.json` beside it must say the same. */
  declared?: JsonObject;
  /** Size of the archive before S2 compression. */
  uncompressedBytes: number;
  archiveBytes: number;
}

/** PEM texts, not paths. Present means: TLS or no connection. */
export interface TlsSettings {
  /** TLS handshake before the server's INFO line (`tls_first`). */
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
  /** User JWT; with `seed` it is a creds file's content. */
  jwt?: string;
  /** NKEY seed, with or without a JWT. */
  seed?: string;
}

/** Everything that a thread needs to make a connection of its own. */
export interface ConnectionSettings {
  /** The context's name, for messages. */
  context: string;
  /** `host:port` each, without scheme or user information. */
  servers: string[];
  credentials: Credentials;
  tls?: TlsSettings;
  inboxPrefix?: string;
  /** Prefix of the JetStream API without the trailing dot: `$JS.API`, `$JS.<domain>.API` or the context's own. */
  apiPrefix: string;
  /** Whether the user wants nothing to be changed there: requests that could are refused before they are sent. */
  readOnly?: boolean;
}

/** One replica of a raft group, as its leader sees it. */
export interface ReplicaInfo {
  name: string;
  current: boolean;
  offline: boolean;
  /** Nanoseconds since it was last heard. */
  active: Integer;
  /** Raft entries behind the leader. */
  lag: number;
}

/** A stream's or consumer's raft group. Absent on a server without a cluster. */
export interface ClusterInfo {
  name: string;
  leader?: string;
  /** Without the leader. */
  replicas: ReplicaInfo[];
  /** While its replicas change: what that is at or waits for, in the server's words (2.14.7+). */
  change?: string;
}

export interface StreamInfo {
  config: StreamConfig;
  state: StreamState;
  /** RFC 3339. */
  created: string;
  cluster?: ClusterInfo;
}

export interface ConsumerInfo extends ConsumerSnapshot {
  stream: string;
  created: string;
  cluster?: ClusterInfo;
}

/** Every stream of an account, and those that could not be told. */
export interface StreamListing {
  /** Those that a server answered for. */
  streams: StreamInfo[];
  /** Streams that the meta leader knows and that no server answered for. */
  missing: string[];
  /**
   * Of `missing` those whose servers all said that they end, as the meta leader assigned them: with their configuration, and
   * without messages or consumers, as if they were empty.
   */
  offline: StreamInfo[];
  /** Streams that their server keeps offline because it is too old for them (2.12+): the reason by name. */
  keptOffline?: Readonly<Record<string, string>>;
  /**
   * Of more than one page, read while streams came and went: one that was there all the time may be left out. Only where the
   * names, too, changed at each reading, or may not be asked for.
   */
  unsure?: true;
}

/** The consumers of a stream. */
export interface ConsumerListing {
  consumers: ConsumerInfo[];
  /** Consumers that the stream has and that no server answered for. */
  missing: string[];
  /** As of {@link StreamListing}. */
  unsure?: true;
}

/** JetStream use of an account; -1 is unlimited. */
export interface AccountInfo {
  memory: number;
  storage: number;
  streams: number;
  consumers: number;
  limits: AccountLimits;
  /**
   * Where the account has other limits for streams of one replica than for those of three: each by its name, `R1` or
   * `R3`. A stream with a number of replicas that is not there cannot be made, and {@link limits} says nothing.
   */
  tiers?: Readonly<Record<string, AccountLimits>>;
  domain?: string;
  apiLevel: number;
}

/** Below 0 there is no limit; 0 is also none for all but memory and storage. */
export interface AccountLimits {
  /** Bytes, also of those that streams reserve by their max_bytes. */
  maxMemory: Integer;
  maxStorage: Integer;
  maxStreams: Integer;
  /** Of each stream. */
  maxConsumers: Integer;
  /** Of each consumer. */
  maxAckPending: Integer;
  /** The highest max_bytes of a stream in memory and of one in files. */
  maxMemoryStreamBytes: Integer;
  maxStorageStreamBytes: Integer;
  /** Every stream must have max_bytes. */
  maxBytesRequired: boolean;
}
