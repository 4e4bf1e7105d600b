/**
 * Results of a recovery assessment: whether each stream of an account would survive, and whether it recovers
 * automatically. Plain JSON, as in `runResults.ts`: sequences are decimal strings and times are RFC 3339.
 */
import type { JsonObject } from '../model';

import type { PlainError } from '../errors';
import type { Advice } from '../nextStep';
import type { ConsumerAhead } from './consumerResults';

/** Current recovery status of a stream. */
export type RecoveryVerdict =
  /** Every replica is online and current. */
  | 'healthy'
  /** The stream is degraded but recovers without intervention. */
  | 'healsByItself'
  /** The stream's servers are online, but have not elected a leader in time, for example because their storage is full. */
  | 'noLeader'
  /** One of the stream's servers is offline. Another server takes over once that peer is removed. */
  | 'waitsForPeerRemoval'
  /** The stream lacks a replica, and no other server is known that would take over. */
  | 'noFreeServer'
  /** The stream is unreachable, but it has a verified backup. */
  | 'restoreFromBackup'
  /** The stream is unreachable or started again empty, and a mirror has more of its messages than any backup. */
  | 'restoreFromMirror'
  /** The stream is unreachable, and no other copy of its messages exists. */
  | 'noWayBack'
  /** The stream looks like the leftover of a failed restore. Clean it up or restore it again. */
  | 'leftByRestore'
  /**
   * The stream responds normally but has lost messages that its last verified backup holds. For example, its
   * application recreated it, or it started empty on another server after its own was removed.
   */
  | 'behindBackup'
  /** A replica of an interest stream counts as current, but lacks messages that a consumer still awaits. */
  | 'shortReplica'
  /** The replicas are healthy, but a consumer is ahead of the stream and skips new messages. */
  | 'consumerAhead'
  /** The replicas are healthy, but a running or interrupted replace or delete makes the stream reject publishers. */
  | 'paused'
  /** The replicas are healthy, but the stream has the temporary values of a running or interrupted restore. */
  | 'unfinishedRestore'
  /** The stream exists, but its server is too old for it and keeps it offline. No data is lost. */
  | 'needsNewerServer'
  /** The stream was not queried, so it may be healthy or lost. */
  | 'unknown';

/** One replica of a stream, or one member of the meta group. */
export interface RecoveryPeer {
  server: string;
  /** State of the peer. `offline` means that its server does not respond. */
  state: 'current' | 'lagging' | 'offline';
  /** Number of Raft log entries that the peer is behind. Present while it lags. */
  lag?: number;
  /** True if the peer lags because it does not participate in the group, although its server is online. */
  silent?: true;
  /** Time when the peer was last seen, if known. */
  offlineSince?: string;
  /** Messages held by this replica. Requires a system account. */
  holds?: HeldMessages;
}

/** A replica of an interest stream that has dropped messages. A consumer that it leads skips them. */
export interface ShortReplica {
  server: string;
  /** Minimum number of messages that only other replicas have. */
  missingMessages: number;
  /** Names of the replicated consumers whose leader is on that server. */
  ledConsumers: string[];
}

/** A replica of an interest stream that shows no gap, on a server whose replica of another stream is short. */
export type DoubtfulReplica = Omit<ShortReplica, 'missingMessages'>;

/**
 * A durable consumer with one replica that can lose its position in a peer removal. That replica is offline or, before
 * nats-server 2.15, on any server.
 */
export interface LostConsumer {
  name: string;
  /** Absolute path of the last good set that has its position. Absent if there is none, or if the consumer responds. */
  source?: string;
  /** The sequence up to which it has processed all messages. Absent if `source` has the position or it is unknown. */
  until?: string;
  /** The first unacknowledged sequence at that position. Absent if it is unknown. */
  nextSeq?: string;
  /** Present if the name looks generated, and neither the cluster nor a backup shows that the consumer is durable. */
  mayBeEphemeral?: true;
}

/** A recorded {@link LostConsumer} whose server was removed or replaced, and that was neither restored nor dismissed since. */
export interface ResetConsumer extends LostConsumer {
  /** The first unacknowledged sequence now. Absent if the consumer does not respond. */
  currentSeq?: string;
}

/** A storage limit that an account can reach, because the bytes of a lost server still count against it. */
export interface LimitInReach {
  storage: 'file' | 'memory';
  /** Name of the limit tier, if the account has tiered limits. */
  tier?: string;
  /** The configured limit, and one that leaves room for the recovery, in bytes. */
  limit: number;
  advisedLimit: number;
  /** Bytes that count against the limit, but that no responding server holds. */
  lostBytes: number;
}

/** Start and end of a restore that may have left something on the server, by this machine's clock (RFC 3339). */
export interface FailedRestore {
  began: string;
  ended: string;
}

/** The leftover of a failed restore in a cluster. It remains until it is deleted. */
export type LeftByRestore = WhatIsLeft & {
  /** Creation time of the stream, if it exists. */
  created?: string;
  /**
   * The restore that caused the leftover, if known. Otherwise another client may have caused it, and a leftover of kind
   * `name` may have a different cause.
   */
  restore?: FailedRestore;
};

type WhatIsLeft =
  /**
   * The name is assigned, but the assigned server has no such stream. This also occurs while a server unpacks a large
   * restore, or if it cannot open the stream's files.
   */
  | { kind: 'name' }
  /** A stream with part of the backup. It can be read but accepts no messages. */
  | { kind: 'partial'; messages: number }
  /**
   * A stream that accepts messages but has never held one. `lacking` is a server that should have a replica but never
   * created it. That server creates the replica when it restarts, after which only a record of the restore identifies
   * the leftover.
   */
  | { kind: 'empty'; lacking?: string };

/** Outcome of cleaning up after a failed restore of one stream. */
export interface CleanedUpStream {
  name: string;
  /**
   * Outcome of the cleanup. `removed`: the leftover of the failed restore was deleted and the name is available.
   * `found`: a leftover exists, but the user did not confirm its deletion. `notFound`: there is no evidence of a
   * leftover, and the stream was not changed.
   */
  outcome: 'removed' | 'found' | 'notFound' | 'failed' | 'cancelled';
  left?: LeftByRestore;
  error?: PlainError;
}

export interface CleanUpRestoreResult {
  streams: CleanedUpStream[];
}

export interface HeldMessages {
  messages: number;
  firstSeq: string;
  lastSeq: string;
}

/** Message count and sequence range of a stream, with the timestamps of its first and last messages. */
export interface MessageRange extends HeldMessages {
  /** Time of the first message. Absent if it is unknown or there is none. */
  firstTime?: string;
  /** Time of the newest message when the snapshot began. Absent if it is unknown or there is none. */
  lastTime?: string;
  /** Sequence of the message at `lastTime`, if later messages arrived during the snapshot. */
  lastTimeSeq?: string;
}

/** Contents of a stream, as reported by the server that responded for it. */
export interface StreamExtent extends HeldMessages {
  bytes: number;
  /** Time of the first message. Absent if the stream is empty. */
  firstTime?: string;
}

/** The operation before which a safety backup was taken. */
export type SafetyReason =
  | 'replace'
  | 'delete'
  | 'purge'
  | 'deleteMessage'
  | 'deleteConsumer'
  | 'update'
  | 'copy'
  | 'salvage';

/**
 * The backup to use for recovering a stream: the latest good backup or, if the stream has lost messages and the user
 * has not accepted the loss, the last good backup before that loss.
 */
export interface VerifiedBackup extends MessageRange {
  /** Absolute path of the set, to be used as the source of a restore. */
  directory: string;
  /** Start of the set. Texts name a backup by this time, which is the same for all its streams. */
  startedAt: string;
  /** Start of the snapshot. */
  takenAt: string;
  /** Number of replicas in the stream's configuration. */
  replicas: number;
  /** Present if the backup was taken without consumers. */
  withoutConsumers?: true;
  /** Present if this is a safety backup, which is reported only if it is the stream's only copy. */
  safety?: SafetyReason;
  /** Present if no backup from before the stream's reset is good. This is then the last one, and may not be restorable. */
  isDamaged?: true;
  /**
   * Details of the loss, if the stream has since lost the messages of this backup and the user has not accepted the
   * loss.
   */
  reset?: StreamReset;
  /** The stream's last known state, if a restore, replace or purge changed it after this backup. */
  baseline?: MessageRange;
  /** A salvaged restore point that has newer messages than this backup, or any if this backup is damaged. */
  salvaged?: VerifiedBackup;
}

/** A loss of messages that normal operation does not explain: the stream was recreated, rewound or purged. */
export interface StreamReset {
  /** Clause that describes the evidence of the reset, such as "it ends at sequence 0, but it had reached 500". */
  reason: string;
  /** Time when the reset was first recorded. Absent if so far only the live state shows it. */
  seenAt?: string;
  /**
   * Number of the stream's message losses that are neither repaired nor accepted. This object describes the newest that
   * has a good backup, preferably one with messages.
   */
  count: number;
  /** The latest good restore point after the reset, if there is one. */
  latest?: VerifiedBackup;
  /** The last good restore point before each of the other losses, newest first. Absent if there is none. */
  others?: VerifiedBackup[];
}

/** A way to bring a stream's messages back. None of these removes a message from the server. */
export type RepairAction = 'restore' | 'replaceEmpty' | 'merge' | 'replace' | 'none';

/** The state of a stream that determines its {@link RepairAction}. */
export type RepairReason =
  | 'unresponsive'
  | 'intact'
  | 'deleted'
  /** The stream is missing, and only a salvaged set or a safety backup has it. */
  | 'onlyCopy'
  | 'noBackup'
  /** See {@link StreamMismatch}. */
  | 'mismatch'
  | 'oldLoss'
  | 'partialLoss'
  /** The stream was purged, and its backups expect that. */
  | 'expectedReset'
  /** The stream was created again, possibly by a restore. */
  | 'possibleLoss'
  /** The server's MQTT streams have been used since their loss. */
  | 'mqtt'
  | 'missing'
  /** The stream exists, and has never held a message. */
  | 'unused'
  | 'used'
  | 'unmergeable';

/** The safety backup of an earlier merge. */
export interface KeptBackup extends VerifiedBackup {
  /** Last sequence of the stream after that merge, which may have renumbered the messages of this backup. */
  mergedLastSeq: string;
}

/** The part of a repair plan for one stream. */
export interface StreamRepair {
  name: string;
  action: RepairAction;
  /** The action if the user selects the stream by name, which also repairs a deletion and an old or partial loss. */
  actionIfNamed: RepairAction;
  reason: RepairReason;
  /** Sentences that explain the action. They do not name the stream. */
  why: string;
  /** The restore point to use, even if the action is `none`. Absent if there is no good one. */
  backup?: VerifiedBackup;
  /** The latest loss that is neither repaired nor accepted. Absent for a deletion and for a partial loss. */
  loss?: OpenLoss;
  /** Present if the stream or its server does not seem to be the one that was backed up. */
  mismatch?: StreamMismatch;
  /** The sentence that names both accounts, if the backup is known to be of another one. The repair then needs the user's consent. */
  otherAccount?: string;
  /** Present if the configuration of the live stream rules out a merge. */
  isUnmergeable?: true;
  /** Present for a memory stream of a server before 2.15, which cannot restore it into memory or take its safety backup. */
  needsFileStorage?: true;
  /** Present if the live stream listens on no subjects, as a mirror does. */
  withoutSubjects?: true;
  /** Present if another stream of the name received messages in the same period as the backup. A merge cannot order those. */
  overlap?: 'certain' | 'possible';
  /** Present if a running server keeps the stream offline. `why` has the server's reason. */
  isKeptOffline?: true;
  /** Present if the stream is repaired as one that was created again since its backup, and started empty. */
  isRecreated?: true;
  /** Present for an unused mirror or sourcing stream that can fetch every message again, so that its replace loses none. */
  holdsOnlyCopies?: true;
  /**
   * Present for a recreated mirror or sourcing stream that is left out, because it has messages again. It is
   * replaceable if it can fetch them again.
   */
  usedFollower?: { isReplaceable: boolean; hasSubjects: boolean };
  /** The safety backups that are merged too, oldest first. They have the messages that earlier merges kept. */
  keptBackups?: KeptBackup[];
  /** A mirror that may have messages from after `backup`, which the stream lacks. */
  mirror?: RepairMirror;
  /** Path of the set with the configuration of a missing stream whose messages were never backed up. */
  configuration?: string;
  cautions: RepairCaution[];
  offers: RepairOffer[];
}

export interface RepairMirror {
  name: string;
  /** Present if its messages stay out: it changes subjects, its origin is a bucket or cannot be merged, or a confirmed change may have discarded them. */
  obstacle?: 'transform' | 'bucket' | 'unmergeable' | 'changed';
}

export type FollowerRepair = Pick<StreamRepair, 'name' | 'backup' | 'usedFollower'>;

/** Evidence that an apparent loss is another stream of the same name. Such a stream is repaired only if it is named. */
export interface StreamMismatch {
  /** Present if the backup was taken from another JetStream domain or API prefix at the same address. */
  isOtherDomain?: true;
  /** `otherStream` if a further stream proves that the server is the right one, or a repair is for another address. */
  kind: 'otherServer' | 'otherStream';
  /** Text that names the streams with different messages, or both domains. All affected streams have the same one. */
  text: string;
}

export interface OpenLoss {
  /** Clause that describes the evidence. */
  reason: string;
  /** Time at which the loss was first seen (RFC 3339, UTC). */
  seenAt: string;
  /** Whether the user has evidently moved on since the loss, so that it is repaired only on request. */
  isOld: boolean;
  /** Present if only the live state shows the loss, because no backup has run since. */
  isUnrecorded?: true;
  /** Number of the stream's open losses, including this one. */
  count: number;
}

/** The open losses of one stream, in a form that can be added up over many streams. */
export interface LossFigures extends Pick<OpenLoss, 'reason' | 'count'> {
  stream: string;
  isMissing: boolean;
  mismatch?: StreamMismatch | undefined;
  /** The backup from before the loss. Undefined if there is no good one. */
  backup: Pick<VerifiedBackup, 'startedAt' | 'messages'> | undefined;
}

/** A fact that the user should know before a repair. Several streams can have the same text. */
export interface RepairCaution {
  kind: 'otherServer' | 'olderBackup' | 'noConsumers' | 'mayBeRepaired';
  text: string;
}

/** Another backup of a stream that the user may need instead of the planned one, or after it. */
export interface RepairOffer {
  /** `regular` is the backup that a salvaged set was preferred to. The others have messages that the repair leaves out. */
  kind: 'otherLoss' | 'salvaged' | 'safety' | 'kept' | 'regular';
  backup: VerifiedBackup;
  /** Sentences that say what the backup has, without its path. */
  text: string;
}

export interface AcceptResetResult {
  /** Names of the streams whose resets were accepted. */
  streams: string[];
}

/** A stream that exists only in backups. */
export interface SavedStream {
  name: string;
  lastVerifiedBackup: VerifiedBackup;
  /** The stream's part of the repair plan. */
  repair?: StreamRepair;
}

/** A condition for automatic recovery, with its state and the evidence for it. */
export interface RecoveryCondition {
  state: 'met' | 'notMet' | 'notKnown';
  /** The evidence, in one sentence. */
  seen: string;
}

/** Conditions for automatic recovery. A stream recovers from the loss of a server if all four are met. */
export interface RecoveryConditions {
  /** The stream has at least three replicas. */
  replicas: RecoveryCondition;
  /** A quorum of the replicas is reachable. */
  quorum: RecoveryCondition;
  /** A server without a replica of the stream can host one. */
  freeServer: RecoveryCondition & {
    /** A server that no known placement rule excludes. If `state` is `notKnown`, some rules could not be checked. */
    candidate?: string;
  };
  /** No offline server is still a peer. */
  peersRemoved: RecoveryCondition;
}

/**
 * The command recommended for a recovery status: its ID without the `jetstream.` prefix, and its options except for the
 * context and confirmations.
 */
export type RecoveryCommand =
  | { id: 'backupStream'; options: { streams: string[] } }
  | { id: 'changeStreams'; options: { streams: string[]; change: JsonObject } }
  /** Restores from configuration files or a backup that the user selects. */
  | { id: 'restoreConfiguration'; options: { streams: string[]; updateStreams: true } }
  | {
      id: 'restoreStream';
      options: {
        source: string;
        streams: string[];
        existing?: 'replace' | 'replace-empty' | 'merge';
      };
    }
  | {
      id: 'copyStream';
      options: {
        streams: string[];
        renameTo: string;
        existing?: 'replace';
        config?: JsonObject;
      };
    }
  /**
   * Promotes a mirror: replaces its origin with a copy of the mirror under the name `as`, or promotes the mirror in
   * place if `as` is the mirror's own name.
   */
  | { id: 'promoteMirror'; options: { stream: string; as: string } }
  | { id: 'restoreConsumers'; options: { stream: string; consumers: string[]; until: string; startSequence: boolean } }
  | { id: 'cleanUpRestore'; options: { streams: string[] } }
  /** Removes a peer from `stream` or, without `stream`, from the meta group, which requires a system account. */
  | { id: 'removePeer'; options: { stream?: string; peer: string } };

/** One step of an ordered procedure. */
export interface GuidedStep {
  /** The instruction, as a sentence. */
  text: string;
  /** Reason for the step, in one or two sentences. */
  why?: string;
  /** Command that performs the step. Absent if there is none. */
  command?: RecoveryCommand;
  /** Direction of a copy between two contexts: to or from the context of the mirror's origin. */
  between?: 'toOrigin' | 'fromOrigin';
}

/** Observed state of a mirror that may need to be promoted. */
export interface SeenMirror {
  name: string;
  /** Version of the server that hosts the mirror. */
  serverVersion: string;
  /** Name of the mirrored stream. */
  origin: string;
  /**
   * State of the origin. `there`: it is available. `lost`: no server responds for it, but its name and subjects are
   * still reserved. `reset`: it is available, but started again without mirrored messages. `gone`: the account has
   * no such stream. `elsewhere`: it is in another account or domain and cannot
   * be queried.
   */
  originIs: 'there' | 'lost' | 'reset' | 'gone' | 'elsewhere';
  /** Whether the mirror is still in contact with the origin. Applies if `originIs` is `elsewhere`. */
  hearsOrigin?: boolean;
  /** Number of messages that the mirror is known to be behind. */
  lag: number;
  lastSeq: string;
  /** The `mirror` field of the stream configuration. */
  mirror: JsonObject;
  /** Whether the mirror serves direct gets. A regular stream uses a different configuration field for this. */
  isDirect: boolean;
  /** Subjects of the origin, either known or inferred from the messages. Empty if they cannot be determined. */
  subjects: string[];
  /** Whether {@link subjects} are from the origin's configuration. */
  subjectsAreKnown: boolean;
}

/** Observed state of a stream. */
export interface SeenStream {
  name: string;
  /**
   * Configured number of replicas. If no server reports it, the number in the last verified backup, or 1 without a
   * backup.
   */
  replicas: number;
  /** Name of the leader. Absent if there is none, and on a standalone server. */
  leader?: string;
  /** Present if the stream still had no leader after the time that an election takes. */
  isElectionOverdue?: true;
  /** Replicas, including the leader. Empty if no server could report them. */
  peers: RecoveryPeer[];
  /** Status of a replica change in progress, as worded by the server (2.14.7+). */
  change?: string;
  /** Contents of the stream. Absent if no server responded for it. */
  holds?: StreamExtent;
  /** Creation time. Absent if unknown. */
  created?: string;
  /** Time of the last message. Absent if it is unknown or there is none. */
  lastMessageAt?: string;
  /** Present if the stream keeps its messages in memory instead of files. */
  inMemory?: true;
  /** Present if the stream has interest retention. */
  hasInterestRetention?: true;
  /** The stream's `max_bytes`, which a server must be able to reserve. Absent if there is no limit. */
  maxBytes?: number;
  /** Placement constraints. Only servers in this cluster that have all of these tags can host a replica. */
  placement?: { cluster?: string; tags?: string[] };
  /** Streams in this account that mirror the entire stream. Mirrors in other accounts and domains are not visible. */
  mirrors: string[];
  /** Streams in this account that copy part of the stream or use it as a source. */
  sourcedBy: string[];
  /** The stream in this account that this stream mirrors. */
  mirrorOf?: string;
  /**
   * Servers whose replicas report that they are current but differ from the other replicas. A backup's contents then
   * depend on which replica is the leader. Requires a system account. Absent if there are none.
   */
  differing?: string[];
  /** Replicas that lack messages which a consumer still awaits. Requires a system account. Absent if there are none. */
  shortReplicas?: ShortReplica[];
  /** Present if a replica may have a gap that is too small to see, and two other servers have complete ones. */
  doubtfulReplica?: DoubtfulReplica;
  /** Consumers that can lose their positions when the offline peer is removed or replaced. Absent if there are none. */
  lostConsumers?: LostConsumer[];
  /** Consumers whose positions are still to be restored after a removal or replacement. Absent if there are none. */
  resetConsumers?: ResetConsumer[];
  /** Durable consumers whose position is beyond the stream's last sequence. Absent if there are none. */
  consumersAhead?: ConsumerAhead[];
  /** Present if a replace or delete has swapped the stream's subjects for a placeholder. */
  isPaused?: true;
  /** Present if a running or interrupted restore has given the stream temporary values. */
  unfinishedRestore?: Advice;
  /** Present if an apply has begun the stream's steps, and is running or was interrupted. Absent if the stream is in `closedStreams`. */
  unfinishedApply?: Advice;
  leftByRestore?: LeftByRestore;
  /** Present if the listing omitted the stream and it was not queried individually. */
  wasNotQueried?: true;
  /** Reason why the server keeps the stream offline, as worded by the server. */
  needsNewerServer?: string;
  lastVerifiedBackup?: VerifiedBackup;
  /** The stream's part of the repair plan. Absent if it responds and has lost nothing, or has no backup. */
  repair?: StreamRepair;
}

export interface StreamRecovery extends SeenStream {
  /** Quorum: the minimum number of replicas that must be reachable. */
  quorumNeeded: number;
  /** Number of replicas that are current. */
  current: number;
  verdict: RecoveryVerdict;
  /** Explanation of the status, in one or two sentences. */
  why: string;
  /** Recommended command. Absent if no action is needed or no command applies. */
  command?: RecoveryCommand;
  /** Present if the stream is healthy, but its only copy is on one server: it has no other replica, backup or mirror. */
  hasSingleCopy?: true;
  /** Present if no replica responds. The verdict then applies only if the servers do not return with their data. */
  isOffline?: true;
  conditions: RecoveryConditions;
}

export interface RecoveryServer {
  name: string;
  online: boolean;
  /** Time when the server was last seen, if known. */
  offlineSince?: string;
  /** Present if some servers know this offline server only by that ID. */
  peerId?: string;
  /** Name of the server's cluster. Absent if unknown. */
  cluster?: string;
  /** The server's tags. Absent if unknown. */
  tags?: string[];
  /** Server version. This field and the following ones require a system account. */
  version?: string;
  /** File storage that the server's streams use, that their `max_bytes` reserve, and its limit, in bytes. */
  storage?: { used: number; reserved?: number; limit: number };
  /** Memory that the server's streams use, that their `max_bytes` reserve, and its limit, in bytes. */
  memory?: { used: number; reserved?: number; limit: number };
  /** Number of Raft groups on the server, including the meta group, and its `max_ha_assets` limit if it has one. */
  haAssets?: { used: number; limit?: number };
  /** The server's `unique_tag`: a tag prefix whose value must differ between replicas. 2.9 does not report it. */
  uniqueTag?: string;
}

/**
 * State of the meta group, which manages stream assignments. Without its quorum, no stream can be created, deleted,
 * restored or moved.
 */
export interface MetaQuorum {
  /** Whether a meta leader responds, which implies a quorum. */
  held: boolean;
  /** Name of the group. This field and the following ones require a system account. */
  name?: string;
  leader?: string;
  /** Number of members, including offline servers that have not been removed. */
  size?: number;
  needed?: number;
  /** True if the group was forced to continue without a majority, which lasts for five minutes (2.15+). */
  isRescued?: true;
  peers?: RecoveryPeer[];
  /** Other meta groups that respond on the same system account, such as those of leaf nodes. */
  others?: string[];
  /** Present if one of {@link others} is a cluster. */
  hasOtherClusters?: true;
  /** JetStream domain of the group, and the one that the system context specifies. Each is absent if there is none. */
  domain?: string;
  systemContextDomain?: string;
}

/** Observed state of an account, from which every recovery status is derived. */
export interface RecoveryPicture {
  context: string;
  /** Name of the system context. Absent if none was specified or it could not be used. */
  systemContext?: string;
  /** Server-side name of the context's account. Absent if unknown. */
  account?: string;
  /** Time of the assessment. */
  at: string;
  /** Version of the server that handles the requests. */
  serverVersion: string;
  clustered: boolean;
  /** State of the meta group. Absent on a standalone server. */
  quorumOfMeta?: MetaQuorum;
  /**
   * All JetStream servers if a system account was used. Otherwise, the servers that host a replica of a stream and,
   * if one of them is offline, the servers that respond to the user.
   */
  servers: RecoveryServer[];
  /** Whether {@link servers} is complete. */
  allServers: boolean;
  /** Facts that could not be determined, each with the reason and how to find out. */
  notKnown: string[];
  /**
   * Streams that have a verified backup but are not on the server, because they were lost or deleted. A lost stream
   * has a `reset`. Absent if there are none.
   */
  onlyInBackups?: SavedStream[];
  /**
   * Streams that are missing or paused because a replace, merge or recreation has not ended. They are not in
   * {@link onlyInBackups}. Absent if there are none.
   */
  closedStreams?: (Advice & { name: string })[];
  /** Storage limits to raise before a lost server's streams are recovered. Absent if there are none. */
  limitsInReach?: LimitInReach[];
}

export interface RecoveryReport extends RecoveryPicture {
  /** Streams, sorted by name. */
  streams: StreamRecovery[];
  /** Remote backup locations that could not be read. A stream without `lastVerifiedBackup` may have a backup there. */
  unreadLocations?: { location: string; error: PlainError }[];
}
