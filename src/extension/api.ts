/**
 * The extension's API, which `activate()` returns. Every method is also available as the command `jetstream.<method>`,
 * which accepts the same options object and returns the same result.
 *
 * A call with an options object does not prompt or show a dialog. Missing or contradictory options reject immediately
 * with a {@link BackupError}, whose `code` identifies the problem and whose `option` names the option. Results are
 * plain JSON.
 *
 * The path of a backup or of a backup folder can also be an address such as `s3://bucket/prefix`, if it is in one of the
 * locations of the user setting `jetstream.backupLocations`.
 */
import type {
  AcceptResetResult,
  BackupConfigurationResult,
  BackupError,
  BackupResult,
  BucketComparison,
  CleanUpRestoreResult,
  CompareBackupsResult,
  CompareWithLiveResult,
  ContextFile,
  CopyBackupResult,
  DeleteBackupResult,
  EntryHistory,
  EntryPage,
  ExportTgzResult,
  JsonObject,
  PruneBackupsResult,
  RecoveryReport,
  RemovePeerResult,
  RemoveResult,
  RenameBackupResult,
  RestoreConfigurationResult,
  RestoreResult,
  ScaleReplicasResult,
  StepDownResult,
  VerifyResult,
} from '../engine';
import type {
  CompareBucketOptions,
  GetEntryHistoryOptions,
  GetEntryOptions,
  GetEntryResult,
  ListEntriesOptions,
  RestoreEntriesOptions,
  RestoreEntriesResult,
  WithStringRevisions,
} from './api/bucketTypes';
import type {
  BackupConfigurationOptions,
  ChangeStreamsOptions,
  RestoreConfigurationOptions,
} from './api/configurationTypes';
import type { RestoreConsumersOptions, RestoreConsumersResult } from './api/consumerTypes';
import type { DrillResult, RunDrillOptions } from './api/drillTypes';
import type { RepairOptions, RepairResult } from './api/repairTypes';
import type { ExtractToStoreOptions, ExtractToStoreResult, SalvageResult, SalvageStoreOptions } from './api/storeTypes';
import type { BackingUpFirst, Cancellable, ExcludingConsumers, SavingMessages, Writing } from './api/sharedOptions';

export type * from './api/configurationTypes';
export type * from './api/consumerTypes';
export type * from './api/drillTypes';
export type * from './api/repairTypes';
export type * from './api/storeTypes';
export type {
  AcceptResetResult,
  FoundReset,
  SafetyReason,
  StreamReset,
  AccountBackup,
  AppliedChange,
  AppliedDeletion,
  BackupConfigurationResult,
  BackupResult,
  CleanedUpStream,
  CleanUpRestoreResult,
  ComparedConfiguration,
  ComparedField,
  CompareBackupsResult,
  CompareWithLiveResult,
  ComparisonProblem,
  CopyBackupResult,
  DeleteBackupResult,
  Difference,
  ExportTgzResult,
  FailedChange,
  FieldChange,
  GoneFile,
  MessagesAtStake,
  PlannedChange,
  PlannedDeletion,
  PruneBackupsResult,
  PrunedSet,
  RecoveryReport,
  RemovedSet,
  RemovePeerResult,
  RemoveResult,
  RenameBackupResult,
  ReplacedStream,
  ReplacementStep,
  ReplicaOutcome,
  RestoreConfigurationResult,
  RestoreResult,
  ScaleReplicasResult,
  StepDownResult,
  StreamBackupResult,
  StreamFigures,
  StreamRecovery,
  StreamRestoreResult,
  VerifiedArchive,
  VerifyProblem,
  VerifyResult,
} from '../engine';
export type * from './api/bucketTypes';
export type { BackupError, Cancellable, Writing };

/** Options shared by `backupStream` and `backupAccount`. */
export interface BackupOptions extends Cancellable, SavingMessages {
  /** Name of the context. */
  context: string;
  /**
   * Folder in which backup sets are created, absolute or relative to the first workspace folder. Default: the
   * `jetstream.backupFolder` setting.
   */
  directory?: string;
  /** Whether to include consumers and their positions. Default: true. */
  consumers?: boolean;
  /**
   * Whether to save only the changes since each stream's last backup with this option, if possible. This creates a
   * temporary consumer. Default: false.
   */
  incremental?: boolean;
  /**
   * Whether to read memory streams through a temporary consumer on servers before 2.15. Default: true, unless that could
   * close a leaf node connection.
   */
  memoryStreams?: boolean;
  /**
   * Names of the streams that applications routinely purge or recreate, in which `*` matches any text. This backup
   * accepts their resets, unless it also finds a lost stream or another reset. Default: none.
   */
  expectResets?: string | string[];
  /** Whether to keep the streams that were backed up completely if the backup is canceled. Default: true. */
  keepPartial?: boolean;
}

/** Options of `jetstream.backupStream`, which backs up one or more streams with their messages. */
export interface BackupStreamOptions extends BackupOptions {
  /** Names of the streams to back up. */
  streams: string | string[];
  /**
   * Whether to check every stored message, by taking a full backup instead of an increment. The server's own check is
   * never requested, because it destroys intact messages before 2.15. Default: false.
   */
  checkMessages?: boolean;
  /** Chunk size in bytes, clamped to between 1 KiB and 1 MiB. */
  chunkSize?: number;
  /**
   * Maximum number of bytes in flight, clamped to between 1 KiB and 32 MiB. Applies to nats-server 2.12.5 and later.
   */
  windowSize?: number;
}

/** Options of `jetstream.backupAccount`, which backs up every stream and consumer. */
export interface BackupAccountOptions extends Omit<BackupOptions, 'context'> {
  /**
   * Name of the context, or a list of names. Several contexts are backed up in one operation, and the result's
   * `accounts` describes each backup set.
   */
  context: string | string[];
  /** Whether to include the messages. Default: true. */
  data?: boolean;
  /** Streams to back up. Allowed only with a single context. Default: all streams. */
  streams?: string | string[];
}

/**
 * Options of `jetstream.scheduleBackups`, which backs up the whole account periodically while any VS Code window is
 * open. Replaces the context's existing schedule. For a protected or read-only context, the user is prompted before
 * each backup.
 */
export interface ScheduleBackupsOptions extends Pick<BackupOptions, 'incremental' | 'memoryStreams' | 'expectResets'> {
  /** Name of the context. */
  context: string;
  /** Interval between backup sets in hours, from 1 to 8,760. 0 removes the schedule. */
  hours: number;
  /** Backup folder, as in {@link BackupOptions.directory}. It is stored as an absolute path. */
  directory?: string;
  /** Whether to include the messages. Default: true. */
  data?: boolean;
  /** Local time of the backup, such as `02:30`. Requires `hours` to be a divisor or a multiple of 24. */
  timeOfDay?: string;
  /**
   * Retention rule, with the counts of {@link PruneBackupsOptions}. After each successful scheduled backup, the context's sets
   * in `directory` that the rule does not keep are deleted permanently. Default: all sets are kept.
   */
  retention?: { keepLast?: number; daily?: number; weekly?: number; monthly?: number; keepDeletedDays?: number };
}

/** Options of `jetstream.restoreStream`, which restores all streams in a backup, or the selected ones. */
export interface RestoreStreamOptions extends Cancellable, BackingUpFirst, SavingMessages, Writing {
  /** Name of the context to restore into. */
  context: string;
  /** Path of a backup set, a stream folder, or an account folder written by the NATS CLI. */
  source: string;
  streams?: string | string[];
  /**
   * How to handle a stream that already exists. Default: `fail`.
   *
   * `update` changes the configuration of the stream and its durable consumers to match the backup, using the same plan
   * as `restoreConfiguration`. It does not restore messages.
   *
   * `replace` creates and verifies a safety backup, deletes the stream, and restores it from the source. If the restore
   * fails, the original stream is rolled back. The result's `replaced` reports each step. Requires `confirm`. If the
   * stream has no leader, the restore waits for one. If it gets none, see `assumeLost`.
   *
   * `replace-empty` replaces a stream that has never held a message, without a safety backup, and fails if it changes
   * first. Any other existing stream fails with `streamNotEmpty`. Requires `confirm` only for a stream that cannot be
   * stopped from receiving messages, such as a mirror.
   *
   * `merge` brings back the messages or entries that the stream lacks, and keeps its own. The result's `merged` has the
   * counts. A stream is deleted and restored as for `replace`, and requires `confirm`. A bucket stays in use.
   */
  existing?: 'fail' | 'skip' | 'update' | 'replace' | 'replace-empty' | 'merge';
  /** A mirror whose messages from after the backup are merged too. Requires `existing: 'merge'`, and restores only its origin. */
  fromMirror?: string;
  /**
   * The sequence of each stream's first new message. `auto` continues after the backup, the replaced stream and the followers
   * in the account, so that they and connected clients miss no new message. A sequence as a string serves a lost stream with
   * followers elsewhere; a stream fails with `invalidOption` if it has already used that sequence. `backup` continues after the
   * backup, and the result's `replaced.reusedSequences` reports any sequences that are used again. Mirrors are exempt. Default: `auto`.
   */
  nextSequence?: string;
  /**
   * Names of streams that `replace` may delete without a safety backup. This applies to streams whose servers are
   * offline, that do not reply or that have no quorum. Requires `confirm` too. A stream that its server
   * keeps offline is never replaced.
   */
  assumeLost?: string | string[];
  /**
   * Names of streams that `replace` may delete even if their safety backup fails because they are damaged. What the server
   * sends is then kept in `replaced.unverifiedCopy`, and a failed restore cannot be rolled back. Requires `confirm` too.
   * Without this option, such a stream is unchanged and its error has the `option` `acceptDamaged`.
   */
  acceptDamaged?: string | string[];
  /**
   * Whether to disable the outputs of the restored streams. If true, push consumers deliver to
   * `_INACTIVE.<stream>.<subject>`, and `republish` and `allow_msg_schedules` are removed, as is a mirror or source
   * that reads a work queue or uses a named consumer. If false, the result's `warnings` list each active output of a
   * stream that is restored under a new name. Default: true for a stream that gets a new name in its original account,
   * and otherwise false.
   */
  inactive?: boolean;
  /** Number of replicas, from 1 to 5. Default: the number in the backup. */
  replicas?: number;
  /** Placement cluster. Together with `tags`, it overrides the placement in the backup. */
  cluster?: string;
  tags?: string | string[];
  /** Stream configuration fields that override those in the backup. A null value removes the field. */
  config?: JsonObject;
  /**
   * New name for the stream or, for several streams, a map from names in the backup to new names. Messages keep their
   * subjects. If the original stream also exists, use `config` to give the restored stream different subjects for new
   * messages. For a bucket, see `renameBuckets`.
   */
  renameTo?: string | Record<string, string>;
  /**
   * Whether a KV bucket or object store that `renameTo` gives another `KV_` or `OBJ_` name is rewritten, so that clients
   * can use it under that name. This changes the subjects of its messages and the metadata of its objects. If false,
   * the result's `warnings` report that the bucket is unusable. Default: true.
   */
  renameBuckets?: boolean;
  /**
   * The last message to restore: a sequence as a string, or an RFC 3339 time. The stream keeps its last sequence, so no
   * sequence is reused. Default: all messages.
   */
  until?: string;
  /** Subjects of the messages to restore, which can contain the wildcards `*` and `>`. Default: all subjects. */
  subjects?: string | string[];
  /**
   * Names of the streams for which destructive steps are allowed: replacing the stream, deleting what a failed restore
   * left on the server even if it cannot be paused, and applying a configuration update that can delete or lose messages.
   */
  confirm?: string | string[];
}

/**
 * Options of `jetstream.copyStream`, which copies streams and their consumers to another context without keeping a
 * backup.
 */
export interface CopyStreamOptions extends Cancellable, SavingMessages, Writing {
  /** Name of the source context. */
  from: string;
  /** Name of the target context, which `confirmContext` refers to. It can equal `from` if `renameTo` is set. */
  to: string;
  /** Names of the streams to copy. */
  streams: string | string[];
  /**
   * How to handle a stream that already exists in `to`. Default: `fail`. For the others, see
   * {@link RestoreStreamOptions.existing}.
   */
  existing?: 'fail' | 'replace' | 'replace-empty';
  /** The sequence of each copy's first new message. See {@link RestoreStreamOptions.nextSequence}. */
  nextSequence?: string;
  /**
   * Names of target streams that may be replaced without a safety backup. See {@link RestoreStreamOptions.assumeLost}.
   */
  assumeLost?: string | string[];
  /** Names of target streams that may be replaced even if damaged. See {@link RestoreStreamOptions.acceptDamaged}. */
  acceptDamaged?: string | string[];
  /** Whether to disable the outputs of the copied streams. See {@link RestoreStreamOptions.inactive}. */
  inactive?: boolean;
  /** New name for the copy, or a map from source names to new names. See {@link RestoreStreamOptions.renameTo}. */
  renameTo?: string | Record<string, string>;
  /** Whether renamed buckets are rewritten for their new names. See {@link RestoreStreamOptions.renameBuckets}. */
  renameBuckets?: boolean;
  /** Number of replicas, from 1 to 5. Default: that of the source stream. */
  replicas?: number;
  /** Placement cluster. Together with `tags`, it overrides the placement of the source stream. */
  cluster?: string;
  tags?: string | string[];
  /**
   * Stream configuration fields that override those of the source stream. A copy in the same account as the source
   * stream needs different subjects. See {@link RestoreStreamOptions.config}.
   */
  config?: JsonObject;
  /** Names of the streams that may be replaced, and whose leftovers in `to` are deleted if the copy fails. */
  confirm?: string | string[];
}

/** Options of `jetstream.promoteMirror`, which promotes a mirror to take over from its lost origin stream. */
export interface PromoteMirrorOptions extends Cancellable, SavingMessages, Writing {
  context: string;
  /** Name of the mirror. */
  stream: string;
  /**
   * Name of the promoted stream. By default, a copy of the mirror replaces the lost origin under the origin's name. If
   * this option is the mirror's own name, the mirror itself becomes a regular stream: nats-server 2.12 and later update
   * it in place, and on earlier versions it is backed up and replaced by a restore.
   */
  as?: string;
  /**
   * Subjects that the promoted stream listens on. Default: those of the lost origin, taken from its configuration file
   * or inferred from its messages.
   */
  subjects?: string | string[];
  /**
   * Stream names, repeated as confirmation. Include the lost origin if the cluster still lists it; the data on its
   * servers is then discarded. Include the mirror if it is promoted under its own name.
   */
  confirm?: string | string[];
  /**
   * Name of the origin stream, which allows deleting the origin even though the cluster does not report it as lost. See
   * {@link RestoreStreamOptions.assumeLost}.
   */
  assumeLost?: string | string[];
}

/** Options of `jetstream.refresh`. */
export interface RefreshOptions {
  /** Context whose server is queried again. By default, all contexts are refreshed and all data on disk is reloaded. */
  context?: string;
  /** Stream to which the refresh is limited. Requires `context`. */
  stream?: string;
}

/**
 * A context, given as the fields of its file, such as `url`, `user`, `password` and `creds`. An empty string clears a
 * field.
 */
export interface ContextOptions extends ContextFile {
  /** Name of the context, which is also the name of its file. */
  name: string;
}

export interface SelectContextOptions {
  name: string;
}

/** Options of `jetstream.testContext`, which checks whether a context's server is reachable. */
export interface TestContextOptions {
  name: string;
}

/** The server that a context connects to. */
export interface TestContextResult {
  serverName: string;
  serverVersion: string;
}

export interface RemoveContextOptions {
  name: string;
  /** The context's name, repeated as confirmation. */
  confirm: string;
}

/** Options of `jetstream.verifyBackup`, which verifies that a backup is intact. It needs no server. */
export interface VerifyBackupOptions extends Cancellable {
  /** Absolute path of a backup set, a stream folder, or an account folder written by the NATS CLI. */
  source: string;
}

/** Options of `jetstream.deleteBackup`, which moves entire backup sets to the trash, if one is available. */
export interface DeleteBackupOptions {
  /**
   * Paths of the backup sets, absolute or relative to the first workspace folder. A set that is being written or read
   * is not deleted.
   */
  source: string | string[];
  /** The folder name or absolute path of each set, repeated as confirmation. */
  confirm: string | string[];
  /** Whether to delete a set permanently if no trash is available. If false, such a set is kept. Default: false. */
  forGood?: boolean;
}

/**
 * Options of `jetstream.renameBackup`, which gives a backup set a custom name. Its contents and backup time are
 * unchanged.
 */
export interface RenameBackupOptions {
  /** Path of a backup set, absolute or relative to the first workspace folder. */
  source: string;
  /** New folder name, such as `before-migration`. The set's original timestamp name is also accepted. */
  name: string;
}

/** Options of `jetstream.copyBackup`, which copies a backup set to another folder or drive. */
export interface CopyBackupOptions extends Cancellable {
  /** Path of the backup set to copy, absolute or relative to the first workspace folder. */
  source: string;
  /**
   * Target backup folder, which is created if it does not exist. The copy is written to `<target>/<context>/<name of
   * the set>`. An existing set is never replaced. The sets that its increments need are copied too.
   */
  target: string;
  /** Whether to write a standalone, unencrypted set that the NATS CLI can restore. Default: false. */
  full?: boolean;
}

/**
 * Options of `jetstream.pruneBackups`, which keeps a given number of backups of each stream and removes the sets that
 * no stream needs. Days, weeks (starting on Monday) and months are in UTC and based on the time in the manifest.
 *
 * Regardless of the counts, each stream's newest verified backup is kept, as is any newer backup. Damaged and
 * unverified backups do not count toward the limits. Sets with a custom name or a date in the future are always kept.
 */
export interface PruneBackupsOptions extends Cancellable {
  /**
   * Folder to prune, absolute or relative to the first workspace folder, or a remote location. Default: the workspace's
   * backup folders.
   */
  folder?: string;
  /** Context whose sets are pruned. Default: all contexts, each evaluated separately. */
  context?: string;
  /** Number of most recent backups to keep. At least one of `keepLast`, `daily`, `weekly` and `monthly` is required. */
  keepLast?: number;
  /**
   * Number of days for which the last backup is kept, counting only the most recent days that have a backup. `weekly`
   * and `monthly` work the same way.
   */
  daily?: number;
  weekly?: number;
  monthly?: number;
  /**
   * Number of days for which a deleted stream keeps its last backup, from the first backup that missed it. A set that
   * is removed for this reason names the streams in `lastBackupOf`. Default: indefinitely.
   */
  keepDeletedDays?: number;
  /** Whether to hash all kept archives, instead of recent ones in a folder and none in a bucket. Default: false. */
  rehash?: boolean;
  /** Whether to report which sets would be removed and kept, without removing any. Default: false. */
  dryRun?: boolean;
  /**
   * The sets that may be removed, each given as its `directory` or its folder name. If omitted, nothing is removed and
   * the result lists the sets that would be removed.
   */
  confirm?: string | string[];
  /** Whether to delete a set permanently if no trash is available. See {@link DeleteBackupOptions.forGood}. */
  forGood?: boolean;
}

/** Options of `jetstream.exportTgz`, which writes `stream_<NAME>.tgz` files from a backup that contains messages. */
export interface ExportTgzOptions extends Cancellable, SavingMessages {
  /**
   * Path of a backup set, a stream folder, an account folder written by the NATS CLI, or an archive.
   */
  source: string;
  /** Target folder, which is created if it does not exist. Existing files are never replaced. */
  target: string;
  /** Streams to export. Default: all streams in the source. */
  streams?: string | string[];
}

/**
 * Options of `jetstream.compareWithLive`, which opens a diff for each difference, with the backup on the left and the
 * server on the right. Nothing opens if there are no differences.
 */
export interface CompareWithLiveOptions extends Cancellable, ExcludingConsumers {
  /** Name of the context. */
  context: string;
  /**
   * Path of a configuration source, such as a file, a folder of configuration files, a backup set or a stream folder.
   * Absolute or relative to the first workspace folder. If the source covers a whole account, streams that exist only
   * on the server are reported too. A single file is compared on its own.
   */
  source: string;
  /** Streams to compare, with their consumers. Default: all streams. */
  streams?: string | string[];
  /** Whether to open the diffs. If false, only the result is returned. Default: true. */
  openDiffs?: boolean;
}

/** Options of `jetstream.compareBackups`, which opens a diff for each configuration difference between two backups. */
export interface CompareBackupsOptions extends Cancellable {
  /** Path of the backup that is shown on the left side of each diff. See {@link CompareWithLiveOptions.source}. */
  left: string;
  right: string;
  /** Whether to open the diffs. If false, only the result is returned. Default: true. */
  openDiffs?: boolean;
}

/**
 * Options of `jetstream.assessRecovery`, which reports whether each stream of an account would survive a server loss,
 * and how to recover it.
 */
export interface AssessRecoveryOptions extends Cancellable {
  /** Name of the context. */
  context: string;
  /** System account context on the same servers. Default: the one in the `jetstream.systemContexts` setting. */
  systemContext?: string;
  /** Names of servers whose loss the report simulates, in addition to any that are already offline. */
  without?: string | string[];
}

/** Options of `jetstream.openRunbook`, which opens the ordered recovery steps for an account that has lost a server. */
export interface OpenRunbookOptions {
  /** Name of the context. */
  context: string;
}

/**
 * Options of `jetstream.showConfiguration` and `jetstream.showInformation`, which open a live stream or consumer as a
 * read-only document. The document refreshes every few seconds while it is visible.
 */
export interface ShowLiveOptions {
  /** Name of the context. */
  context: string;
  stream: string;
  /** Consumer to show instead of the stream. */
  consumer?: string;
}

/** Options shared by all commands that delete something on a server. */
export interface DeletingOptions extends Cancellable, SavingMessages, Writing {
  /** Name of the context. */
  context: string;
  /**
   * Whether to create a verified backup of each stream first. If that backup fails, nothing is deleted from the stream.
   * Default: true.
   */
  backup?: boolean;
  /** The name of each affected stream, or of the consumer, repeated as confirmation. */
  confirm: string | string[];
}

/** Options of `jetstream.deleteStream`. */
export interface DeleteStreamOptions extends DeletingOptions {
  streams: string | string[];
}

/**
 * Options of `jetstream.purgeStream`, which deletes messages. Messages that arrive after the safety backup are kept.
 */
export interface PurgeStreamOptions extends DeletingOptions {
  streams: string | string[];
  /** Subject filter, which can contain the wildcards `*` and `>`. Default: all subjects. */
  subject?: string;
}

/**
 * Options of `jetstream.rollBackStream`, which drops the messages of a live stream after a sequence or time. Mirrors,
 * sourcing streams and buckets are rejected.
 */
export interface RollBackStreamOptions extends Cancellable, SavingMessages, Writing {
  context: string;
  stream: string;
  /** The last message to keep: a sequence as a string, or an RFC 3339 time. */
  until: string;
  /** Maximum number of messages to drop. If there are more, the stream is left unchanged. Default: no limit. */
  maxDropped?: number;
  /** The sequence of the first new message. See {@link RestoreStreamOptions.nextSequence}. */
  nextSequence?: string;
  /** The name of the stream, repeated as confirmation. */
  confirm: string | string[];
}

/** Options of `jetstream.deleteConsumer`. */
export interface DeleteConsumerOptions extends DeletingOptions {
  stream: string;
  consumer: string;
}

/** Options of `jetstream.deleteMessage`. Set `confirm` to the name of the stream. */
export interface DeleteMessageOptions extends DeletingOptions {
  stream: string;
  /** Sequence number of the message, as a string. */
  seq: string;
}

/**
 * Options of `jetstream.showMessages`, which opens a stream's messages as a read-only document, newest first, with
 * links to older and newer pages. Without `from` or `since`, it shows the latest messages. A backup's archive is
 * verified before the first page is shown; `token` cancels the verification.
 */
export interface ShowMessagesOptions extends Cancellable {
  /** Name of the context that has the stream. Specify either `context` or `source`. */
  context?: string;
  /** Absolute path of a backup that contains messages, as in {@link VerifyBackupOptions}. */
  source?: string;
  stream: string;
  /** Subject filter, which can contain the wildcards `*` and `>`. Default: all subjects. */
  subject?: string;
  /**
   * Sequence number of the first message to show. If that message does not exist, the page starts at the next one.
   * Given as a string, because the value can exceed 2^53.
   */
  from?: string;
  /** Start time in RFC 3339 format. Cannot be combined with `from`. */
  since?: string;
  /** Number of messages per page, from 1 to 1,000. Default: 20. Above 20, long bodies are truncated further. */
  limit?: number;
  /** Whether to read live messages even if a large one could close a leaf node connection. Default: false. */
  force?: boolean;
}

/**
 * Options of `jetstream.acceptReset`, which accepts that streams lost their messages. The reset is no longer reported, and
 * a prune can remove the backups from before it. Nothing is written to the server.
 */
export interface AcceptResetOptions extends Cancellable {
  context: string;
  /** Names of the streams whose message loss is accepted. Streams that have no unresolved reset are ignored. */
  streams: string | string[];
}

/**
 * Options of `jetstream.cleanUpRestore`, which finds and deletes the leftovers of failed restores in a cluster. A
 * leftover keeps the stream name in use, so the stream cannot be restored until the leftover is deleted. A stream that
 * has received a message or has a consumer is never deleted.
 */
export interface CleanUpRestoreOptions extends Cancellable, Writing {
  context: string;
  /** Streams to check. Default: all streams of the context. */
  streams?: string | string[];
  /** Names of the streams that may be deleted. If omitted, nothing is changed and the result lists the leftovers. */
  confirm?: string | string[];
}

/** Options shared by the cluster operations that need a system account user. */
export interface UsingSystemAccount {
  /** System account context on the same servers. Default: the one in the `jetstream.systemContexts` setting. */
  systemContext?: string;
}

/**
 * Options of `jetstream.removePeer`. With `stream`, it removes a server from those streams so that another server
 * replaces it. Without `stream`, it permanently removes the server from the cluster, which loses the data of every
 * account that only this server holds.
 */
export interface RemovePeerOptions extends Cancellable, Writing, UsingSystemAccount {
  context: string;
  /** Name of the server, or its ID if no other server still knows its name. */
  peer: string;
  /** The server's name, repeated as confirmation. */
  confirm: string;
  stream?: string | string[];
  /**
   * Number of streams that may lose messages when the server is removed from the cluster, given as confirmation.
   * Required if there are any such streams. The error for a missing or wrong number names them.
   */
  atStake?: number;
  /**
   * Contexts of other accounts on the same servers, whose streams are also checked before the server is removed from
   * the cluster. A context that may lose messages counts as a context that the command writes to.
   */
  contexts?: string | string[];
  /**
   * Whether to remove the server from the cluster even if the streams of some accounts cannot be checked, because none
   * of the given contexts covers those accounts. Default: false.
   */
  unseen?: boolean;
  /**
   * Whether to proceed even if the server is online, or if it is unknown whether another server can replace it.
   * Default: false.
   */
  force?: boolean;
}

/**
 * Options of `jetstream.stepDown`, which makes the leader of a stream or consumer step down. Without `stream`, the meta
 * leader steps down.
 */
export interface StepDownOptions extends Cancellable, Writing, UsingSystemAccount {
  context: string;
  stream?: string;
  consumer?: string;
  /** Name of the preferred new leader (nats-server 2.11 and later). Default: any elected peer. */
  peer?: string;
  /** Optional confirmation. It is accepted but not required, because a step-down loses no data. */
  confirm?: string;
}

/**
 * Options of `jetstream.scaleReplicas`, which changes the replica count of streams and waits until the replicas are
 * current.
 */
export interface ScaleReplicasOptions extends Cancellable, Writing {
  context: string;
  stream: string | string[];
  /** Number of replicas, from 1 to 5. */
  replicas: number;
  /** Names of the streams whose replica count decreases or whose publishers are paused, repeated as confirmation. */
  confirm?: string | string[];
}

/** Options of `jetstream.openBackupFolder`, which adds a folder to the Backups view. */
export interface OpenBackupFolderOptions {
  /** Absolute path of a backup set, a backup folder written by the NATS CLI, or a folder that contains either. */
  source: string;
}

/** The operations that are available to other extensions, key bindings, tasks and tests. */
export interface JetStreamVerbs {
  /** Backs up streams and resolves with the outcome for each. Rejects only if the backup could not start. */
  backupStream(options: BackupStreamOptions): Promise<BackupResult>;
  backupAccount(options: BackupAccountOptions): Promise<BackupResult>;
  /** Saves a backup schedule and resolves when it is saved. If a backup is due, it then starts. */
  scheduleBackups(options: ScheduleBackupsOptions): Promise<void>;
  /**
   * Backs up stream and consumer configurations to files, and resolves with the files that were written. A file is
   * rewritten only if its configuration has changed.
   */
  backupConfiguration(options: BackupConfigurationOptions): Promise<BackupConfigurationResult>;
  /**
   * Restores configuration and resolves with the plan and its outcome. Saves the current configuration before each
   * update, and never deletes a stream or consumer.
   */
  restoreConfiguration(options: RestoreConfigurationOptions): Promise<RestoreConfigurationResult>;
  /** Changes the configuration of streams and resolves with the plan and its outcome, like `restoreConfiguration`. */
  changeStreams(options: ChangeStreamsOptions): Promise<RestoreConfigurationResult>;
  /**
   * Restores streams. Verifies the entire source before sending any data, and checks the restored streams on the server
   * afterward.
   */
  restoreStream(options: RestoreStreamOptions): Promise<RestoreResult>;
  /**
   * Restores or merges each stream that has lost data, from the backups of the context in all locations. It removes no
   * message. The repair is complete if `remaining`, `gaps` and `unfinished` are empty and no stream has an `error`.
   */
  repair(options: RepairOptions): Promise<RepairResult>;
  /**
   * Replaces a stream with its own safety backup, up to a sequence or time. In the result, `filtered` has the numbers of
   * kept and dropped messages, and `replaced.savedIn` is the backup that still has the dropped ones.
   */
  rollBackStream(options: RollBackStreamOptions): Promise<RestoreResult>;
  /**
   * Puts consumers back at their backed-up position, or after a sequence or time, and creates the missing ones. A consumer
   * that is rejected or fails has an `error` in the result.
   */
  restoreConsumers(options: RestoreConsumersOptions): Promise<RestoreConsumersResult>;
  /** Resolves with one page of a bucket's keys or objects, including those that are marked as deleted. */
  listEntries(options: ListEntriesOptions): Promise<WithStringRevisions<EntryPage>>;
  /** Resolves with a value or object. Rejects with `entryNotFound` if it is missing or deleted. */
  getEntry(options: GetEntryOptions): Promise<GetEntryResult>;
  /** Resolves with the revisions, newest first. `unreadable` lists the backups that could not be read. */
  getEntryHistory(options: GetEntryHistoryOptions): Promise<WithStringRevisions<EntryHistory>>;
  /** Resolves with the keys or objects that were added, changed or deleted on the server since the backup. */
  compareBucket(options: CompareBucketOptions): Promise<WithStringRevisions<BucketComparison>>;
  /** Restores keys or objects and resolves with the outcome for each. Overwritten values are saved in `savedIn` first. */
  restoreEntries(options: RestoreEntriesOptions): Promise<RestoreEntriesResult>;
  /** Copies streams and resolves with the outcome for each, like `restoreStream`. */
  copyStream(options: CopyStreamOptions): Promise<RestoreResult>;
  /** Promotes a mirror and resolves with the outcome: `restored` if it was copied, or `updated`. */
  promoteMirror(options: PromoteMirrorOptions): Promise<RestoreResult>;
  /**
   * Compares a backup with the server and resolves with the state of each stream and consumer. `problems` lists
   * anything that could not be compared.
   */
  compareWithLive(options: CompareWithLiveOptions): Promise<CompareWithLiveResult>;
  compareBackups(options: CompareBackupsOptions): Promise<CompareBackupsResult>;
  /**
   * Verifies a backup and resolves with all problems found. Rejects only if the source is not a backup. `whole` is
   * false after a cancellation.
   */
  verifyBackup(options: VerifyBackupOptions): Promise<VerifyResult>;
  /**
   * Runs a restore drill and resolves with the outcome for each stream. Rejects only if there is nothing to restore or no
   * nats-server is available.
   */
  runDrill(options: RunDrillOptions): Promise<DrillResult>;
  /**
   * Resolves with the leftovers of failed restores and the outcome for each. Takes about ten seconds, which are needed
   * to distinguish a leftover from a restore in progress.
   */
  cleanUpRestore(options: CleanUpRestoreOptions): Promise<CleanUpRestoreResult>;
  /** Accepts that streams lost their messages, and resolves with the streams whose resets were accepted. */
  acceptReset(options: AcceptResetOptions): Promise<AcceptResetResult>;
  /** Resolves with the report that the Recovery view shows. */
  assessRecovery(options: AssessRecoveryOptions): Promise<RecoveryReport>;
  /**
   * Removes a peer and resolves with the outcome for each stream when its replicas are current or have stopped making
   * progress.
   */
  removePeer(options: RemovePeerOptions): Promise<RemovePeerResult>;
  /** Makes a leader step down and resolves with the previous and the new leader. */
  stepDown(options: StepDownOptions): Promise<StepDownResult>;
  /** Changes replica counts and resolves with the outcome for each stream, like {@link removePeer}. */
  scaleReplicas(options: ScaleReplicasOptions): Promise<ScaleReplicasResult>;
  /** Deletes backup sets and resolves with the outcome for each. */
  deleteBackup(options: DeleteBackupOptions): Promise<DeleteBackupResult>;
  /** Renames a backup set and resolves with its new path. */
  renameBackup(options: RenameBackupOptions): Promise<RenameBackupResult>;
  /**
   * Copies a backup set and resolves when every copied file has been read back and matches the size and SHA-256 in the
   * manifest. If the check fails, the copy is deleted.
   */
  copyBackup(options: CopyBackupOptions): Promise<CopyBackupResult>;
  /** Prunes backup sets. Resolves with whether each set is kept and why, and with the outcome of each removal. */
  pruneBackups(options: PruneBackupsOptions): Promise<PruneBackupsResult>;
  /**
   * Exports streams and resolves with the files. A stopped server loads an exported stream at startup if its file is
   * extracted into `<store_dir>/jetstream/<account>/streams/<NAME>`. The files can also be verified and restored like
   * any backup.
   */
  exportTgz(options: ExportTgzOptions): Promise<ExportTgzResult>;
  /**
   * Extracts streams and resolves with the outcome for each. A stream is extracted completely or not at all, and
   * existing data is never replaced.
   */
  extractToStore(options: ExtractToStoreOptions): Promise<ExtractToStoreResult>;
  /**
   * Salvages a store and resolves with the outcome and the findings of each stream. A canceled salvage rejects with
   * `cancelled`, and leaves no set.
   */
  salvageStore(options: SalvageStoreOptions): Promise<SalvageResult>;
  /** Saves a new context as a file that the NATS CLI can also read. */
  addContext(options: ContextOptions): Promise<void>;
  /** Changes the given fields of a context and leaves the others unchanged. */
  editContext(options: ContextOptions): Promise<void>;
  removeContext(options: RemoveContextOptions): Promise<void>;
  /** Makes a context the default for commands and for the NATS CLI. */
  selectContext(options: SelectContextOptions): Promise<void>;
  /** Resolves with the server's name and version, or rejects with the reason why it is unreachable. */
  testContext(options: TestContextOptions): Promise<TestContextResult>;
  /** Cancels all running operations. */
  cancel(options: object): Promise<void>;
  /** Reloads data from the servers and from disk. */
  refresh(options: RefreshOptions): Promise<void>;
  /** Adds a folder to the Backups view and remembers it for this workspace. */
  openBackupFolder(options: OpenBackupFolderOptions): Promise<void>;
  /** Opens the runbook, which stays up to date with the cluster while it is visible. */
  openRunbook(options: OpenRunbookOptions): Promise<void>;
  /** Opens the configuration as JSON. Rejects if the stream or consumer does not exist. */
  showConfiguration(options: ShowLiveOptions): Promise<void>;
  /** Opens a human-readable summary of the configuration, state, replicas and consumers that the server reports. */
  showInformation(options: ShowLiveOptions): Promise<void>;
  /** Deletes streams and resolves with the outcome for each and the location of its safety backup. */
  deleteStream(options: DeleteStreamOptions): Promise<RemoveResult>;
  purgeStream(options: PurgeStreamOptions): Promise<RemoveResult>;
  deleteConsumer(options: DeleteConsumerOptions): Promise<RemoveResult>;
  deleteMessage(options: DeleteMessageOptions): Promise<RemoveResult>;
  /** Opens a stream's messages in a read-only document. Rejects if the messages cannot be read. */
  showMessages(options: ShowMessagesOptions): Promise<void>;
  /** Shows the log channel. */
  showLog(options: object): Promise<void>;
}

/** The API that `activate()` returns. */
export type JetStreamBackupApi = JetStreamVerbs;
