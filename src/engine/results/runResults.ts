/**
 * Results of runs. They are plain JSON, so they can be passed between threads and through VS Code's RPC. Sequences are
 * decimal strings because they can exceed 2^53. Other quantities are numbers.
 */
import type { PlainError } from '../errors';
import type { ArchiveFormat } from '../model';
import type { Advice, NextStep } from '../nextStep';
import type { ConsumerAhead } from './consumerResults';
import type { StreamMismatch } from './recoveryResults';

/** Outcome of comparing a backup with the server. */
export type Compared = 'equal' | 'differs' | 'notCompared';

/** Comparison of an archive with the stream state that the server reported. */
export interface ComparedArchive {
  /** Number of messages in the stream when its snapshot began. */
  announced: number;
  compared: Compared;
  /** Reason why the server could not be queried. The archive itself is still verified. */
  notComparedBecause?: string;
  /** Reason why the archive holds more or fewer messages than announced, if known. */
  differsBecause?: string;
}

/** Outcome of the backup of one stream. */
export type BackupOutcome = 'backedUp' | 'configurationOnly' | 'failed' | 'cancelled';

export interface StreamBackupResult extends Partial<ComparedArchive> {
  name: string;
  /** Context name. Present in a backup of several accounts. */
  context?: string;
  outcome: BackupOutcome;
  /** Archive format. Absent if no data was backed up. */
  format?: ArchiveFormat;
  messages: number;
  /** Bytes of the messages in the server's store. */
  bytes: number;
  archiveBytes: number;
  uncompressedBytes: number;
  chunks: number;
  /**
   * Whether the archive was verified to its last record. `compared` shows whether it matches what the server announced.
   */
  verified: boolean;
  /**
   * Present if only the changes since an earlier backup were saved. `messages` is the number of new messages. The
   * stream's `messages` and `bytes` still cover the entire stream.
   */
  increment?: { messages: number };
  /** Consumers that were saved at their ack floor because they had unacknowledged messages. Absent if there are none. */
  rolledBackConsumers?: string[];
  /** Present for a memory stream of a server before 2.15. Such a server can restore its messages only to file storage. */
  needsFileStorage?: true;
  /** Durable consumers that skip new messages, because they are ahead of the live stream. Absent if there are none. */
  consumersAhead?: ConsumerAhead[];
  /** Present if the backup may lack messages, because the stream's leader seems to have fewer than another replica. */
  shortLeader?: ShortLeader;
  /** A warning if the stream has the temporary values of an unfinished restore. */
  temporaryLimits?: string;
  /** The actions that `temporaryLimits` advises. */
  steps?: NextStep[];
  /** Reason why the stream got a full backup, although an increment was requested. */
  fullBecause?: string;
  /** Reason why no server can restore the intact archive as is, and the workaround. Absent if it is restorable. */
  notRestorable?: string;
  /** Description of a check that was skipped for lack of permission, although the backup is complete. */
  notChecked?: string;
  /**
   * Start of the snapshot (RFC 3339, UTC), which differs for each stream of a backup. Absent if no data was backed up.
   */
  takenAt?: string;
  /** Consumers that the server left out of the snapshot; the manifest holds their configuration and position. */
  missingConsumers: string[];
  /** Reason why the stream failed or, if its backup was kept, what that backup lacks. */
  error?: PlainError;
}

/** A consumer of an interest stream that awaits more messages than the stream's leader has. */
export interface ShortLeader {
  /** Name of the server that leads the stream. */
  leader: string;
  /** Number of messages on that server. */
  messages: number;
  consumer: string;
  /** Name of the server that leads the consumer, and should lead the stream. */
  consumerLeader: string;
  /** Number of messages that the consumer has not received or not acknowledged. */
  awaited: number;
  /** The other consumers that await more than `messages`, and can move to `consumerLeader`. */
  otherConsumers?: string[];
  /** The other consumers that await more than `messages`, but have no replica on `consumerLeader`. */
  unmovableConsumers?: string[];
}

/** Outcome for one account in a backup of several accounts. */
export interface AccountBackup extends Pick<
  BackupResult,
  | 'mayLackStreams'
  | 'resets'
  | 'partialLosses'
  | 'expectedResets'
  | 'missingStreams'
  | 'deletedConsumers'
  | 'isFirstBackup'
> {
  context: string;
  /** Folder of the backup set. Absent if nothing was kept. */
  directory?: string;
  /** Reason why the account's backup could not start. */
  error?: PlainError;
}

/** A stream that no longer holds the messages of its previous backup. */
export interface FoundReset {
  stream: string;
  /** Clause that describes the evidence of the reset. */
  reason: string;
  /** Absolute path of the set with the last good backup before the reset, or the last backup if none is good. */
  directory: string;
  /** False if that backup is damaged or was not verified. */
  isVerified: boolean;
  /** Number of messages in that backup. */
  messages: number;
  /** Present if a partial loss is only estimated, so that nothing may be missing. */
  isEstimate?: true;
  /** Present if the stream survived and only lost messages, which an application may have deleted on purpose. */
  mayBeCleanup?: true;
  /** Present if a queue with a partial loss would look the same after an unrecorded repair and the work of its consumers. */
  mayBeRepaired?: true;
  /** Sentences that name both servers. Present if that backup came from another server or account than this one. */
  serverChange?: string;
  /** Sentence that names both accounts. Present if that backup is known to be of another account than this one. */
  otherAccount?: string;
  /** Present if the stream or its server does not seem to be the one that was backed up before. */
  mismatch?: StreamMismatch;
}

export interface BackupResult {
  /** Folder of the backup set. Absent if nothing was kept, and in a backup of several accounts. */
  directory?: string;
  /** Outcome for each account, which has its own set. Present in a backup of several accounts. */
  accounts?: AccountBackup[];
  /**
   * Reason why `streams` may omit a stream of the account. Absent if the listing is complete. In a backup of several
   * accounts, each entry of `accounts` has its own.
   */
  mayLackStreams?: string;
  /**
   * Unexpected losses of a stream's messages that this backup was the first to detect. They do not make the backup
   * fail. Absent if there are none.
   */
  resets?: FoundReset[];
  /** Streams that have lost a tenth or more of their messages without a reset. Absent if there are none. */
  partialLosses?: FoundReset[];
  /** Streams whose reset was accepted, because the backup expected it. Absent if there are none. */
  expectedResets?: string[];
  /** Streams that have disappeared from the account since its previous backup. Absent if there are none. */
  missingStreams?: string[];
  /** Durable consumers that the previous backup of their stream had, and that no longer exist. Absent if there are none. */
  deletedConsumers?: DeletedConsumers[];
  /** Present if the location had no set of this context, as is also the case if its volume is not mounted. */
  isFirstBackup?: true;
  streams: StreamBackupResult[];
  seconds: number;
}

/** The durable consumers that a stream has lost since its previous backup. */
export interface DeletedConsumers {
  stream: string;
  consumers: string[];
  /** Folder of the previous backup. */
  directory: string;
  /** Present if the stream was created again without them, so that only a repair can bring them back. */
  isRecreated?: true;
}

/** Statistics of a stream, either expected from a backup or reported by a server. */
export interface StreamFigures {
  messages: number;
  bytes: number;
  firstSeq: string;
  lastSeq: string;
  consumers: number;
}

export type RestoreOutcome = 'restored' | 'skipped' | 'updated' | 'failed' | 'cancelled';

/**
 * Leftover of a failed restore on the server: nothing, a partial stream, or a name without data. `unknown` if there is
 * no proof that the stream with that name came from this restore, or if the server could not be queried.
 */
export type LeftBehind = 'nothing' | 'partial' | 'name' | 'unknown';

/** A statistic or consumer position that differs from the backup. */
export interface Difference {
  /**
   * The subject of the difference. Later versions can add kinds.
   *
   * - `messages`, `lastSeq`: the number of messages, or the last sequence.
   * - `droppedMessages`: the number of messages, if the server is known to drop some from such an archive.
   * - `earlyMessages`: the new messages that may be lost, because they arrived before the consumers or followers.
   * - `content`: another statistic, a message or an entry.
   * - `missingConsumer`: a consumer that only the backup has.
   * - `consumer`: a position, an additional consumer, or the number of consumers.
   * - `follower`: the start or the connection of a mirror or sourcing stream.
   * - `configuration`: a field of the stream or of a consumer, or their current replicas.
   */
  kind:
    | 'messages'
    | 'lastSeq'
    | 'droppedMessages'
    | 'earlyMessages'
    | 'content'
    | 'missingConsumer'
    | 'consumer'
    | 'follower'
    | 'configuration';
  /** Name of the value, such as `messages`, `lastSeq` or `consumer NEW: ack floor`. */
  what: string;
  expected: string;
  actual: string;
}

/** A difference from the backup that has a known cause, such as messages consumed since the restore. */
export interface Explained extends Difference {
  /** Name of the stream whose source got an `opt_start_seq`, if the difference is such an added start. */
  sourcingStream?: string;
  because: string;
}

/**
 * One step of replacing a stream. `error` is present if the step failed. A stream that changed concurrently is backed
 * up again.
 */
export interface ReplacementStep {
  step: 'backUp' | 'delete' | 'restore' | 'putBack';
  error?: PlainError;
}

/** Outcome for the existing stream that a restore was to replace. */
export interface ReplacedStream {
  /**
   * Current state of the original stream. `asItWas`: it is unchanged. `replaced`: the restored stream replaced it.
   * `putBack`: the restore failed and was rolled back. `onlyInBackup`: it is not on the server but is intact in
   * `savedIn`. `unknown`: the server became unreachable during the deletion, so the stream is either unchanged or only
   * in `savedIn`. Also `unknown` if its subjects were replaced by a placeholder subject and could not be restored, or
   * if another client deleted it after the safety backup. `deleted` occurs only with `wasEmpty`: the restore failed, and
   * the empty stream was not created again, for example because another client has done so.
   */
  now: 'asItWas' | 'replaced' | 'putBack' | 'onlyInBackup' | 'unknown' | 'deleted';
  /** True if the stream had never held a message and was deleted without a safety backup. */
  wasEmpty?: true;
  /**
   * Absolute path of the safety backup taken before the deletion. If the stream was damaged or no server responded for
   * it, no safety backup was possible, and this is either the set being restored or absent.
   */
  savedIn?: string;
  /**
   * Absolute path of the folder with what the server sent of a damaged stream, whose safety backup failed. The copy is not
   * verified, and is not used for a rollback.
   */
  unverifiedCopy?: string;
  /**
   * Upper bound for the messages that are now only in the safety backup, because the restored backup lacks them or
   * a filter dropped them. Absent if there are none.
   */
  setAsideMessages?: number;
  steps: ReplacementStep[];
  /**
   * Upper bound for the time in which publishers were rejected, in seconds. It includes reading the restored stream back.
   * Absent if the stream was not paused. A pause that has not ended is not counted; see `unfinished`.
   */
  pausedSeconds?: number;
  /** The sequences that new messages get a second time. Present only if the option `nextSequence` is `backup`. */
  reusedSequences?: { first: string; last: string };
  /**
   * Reasons why a message that arrived just before the deletion may be lost. Absent if the stream was first stopped
   * from receiving new messages.
   */
  warnings?: string[];
  /** True if the replacement is incomplete and its record was kept, so that the user can finish it or roll it back. */
  unfinished?: true;
}

/** Outcome of a delete or purge operation for one stream. */
export interface RemovedFrom {
  name: string;
  /**
   * Outcome for the stream. `unknown` means that the server became unreachable during the operation. With `failed` and
   * `cancelled`, the stream is unchanged.
   */
  outcome: 'removed' | 'failed' | 'cancelled' | 'unknown';
  /** Number of messages deleted, if the operation deletes messages. */
  messages?: number;
  /** Time in which publishers were rejected while the stream still existed, in seconds. Absent if it was not paused. */
  pausedSeconds?: number;
  /** Absolute path of the safety backup taken before the operation. */
  savedIn?: string;
  /**
   * Reasons why a message that arrived just before the deletion may be lost. Absent if the stream was first stopped
   * from receiving new messages.
   */
  warnings?: string[];
  /**
   * True if the operation is incomplete and its record was kept, so that the user can finish it or roll it back. Until
   * then, the stream may reject published messages.
   */
  unfinished?: true;
  error?: PlainError;
}

export interface RemoveResult {
  /** Outcomes in the order in which the streams were requested. */
  streams: RemovedFrom[];
  seconds: number;
}

export interface StreamRestoreResult {
  name: string;
  restoredAs: string;
  outcome: RestoreOutcome;
  expected: StreamFigures;
  /** Numbers of the backup's messages that a filter kept and dropped. `expected` describes the kept messages. */
  filtered?: { kept: number; dropped: number };
  /**
   * Number of the backup's messages that the server removed because they are older than `max_age`. An upper bound unless
   * `exact` is true. To keep them, restore with a longer `max_age`, or with 0. Absent if there are none.
   */
  expired?: { messages: number; exact: boolean };
  /**
   * Durable consumers that got another start or storage, because the server could not restore their position otherwise.
   * `nextSteps` has the changes. Absent if there are none.
   */
  changedConsumers?: string[];
  /**
   * Set if a cluster rejected or did not answer the request that protects the stream from a crash of its server in the next
   * two minutes.
   */
  mayBeLostInCrash?: true;
  /** The effect of a merge. Also present for a skipped stream that had nothing to merge. */
  merged?: MergeReport;
  /** Present if a mirror was read for a stream that was not merged. `expected` includes its messages. */
  mirror?: MirrorReport;
  /** Statistics of the restored stream. Absent unless the stream was read back. */
  actual?: StreamFigures;
  /** Outcome of the comparison. `equal` if the only differences are those in `explained`. */
  compared: Compared;
  /** Reason why the stream was not compared. Present if `compared` is `notCompared`. */
  notComparedBecause?: string;
  differences: Difference[];
  explained: Explained[];
  leftBehind: LeftBehind;
  /** Outcome for the existing stream. Present if a stream with this name was to be replaced. */
  replaced?: ReplacedStream;
  /**
   * Present if the stream's consuming clients need a restart, because it was replaced or has returned to its own context.
   * Names the consumers that clients are known to have been reading from.
   */
  consumersInUse?: string[];
  /**
   * Warnings from the restore plan for a stream that was restored, for example that a copy still has active push
   * consumers, `republish` or message schedules. For a skipped stream, a warning if it is empty although its backup has
   * messages. Absent if there are none.
   */
  warnings?: string[];
  /** Actions that the user must still take, such as restarting the server for an MQTT stream. Absent if there are none. */
  nextSteps?: string[];
  /** Caveats of the result, such as the settings that a repair chose or what a skipped stream lacks, with any steps that change it. */
  advice?: RestoreAdvice[];
  /** The actions among `nextSteps` that a command performs. */
  steps?: NextStep[];
  error?: PlainError;
}

/** The effect of merging a backup into an existing stream or bucket. */
export interface MergeReport {
  /** The unit of `returned`, `omitted` and `behindMarkers`. */
  unit: 'message' | 'key' | 'object';
  /** Number of the backup's messages or entries that the merge brings back. */
  returned: number;
  /** Number of messages that the stream had before the merge. */
  kept: number;
  /**
   * Numbers of the backup's messages or entries that the stream still lacks: those that the filter excludes, those that a
   * newer one replaces, and those that the backup's own limits or retention would have removed by now.
   */
  omitted: { filtered: number; superseded: number; expired: number };
  /** First sequence of the atomic batch that the filter's point falls into, and that the merge leaves out entirely. */
  batchStart?: string;
  /** Number of a bucket's superseded entries that have a delete or purge marker. */
  behindMarkers?: number;
  /** Number of keys that have another value than in the backup. Present if a KV bucket is merged like a stream. */
  supersededKeys?: number;
  /** Names of the first ten superseded entries of a bucket. */
  supersededNames?: string[];
  /** Names of the entries that are deleted in the backup, but readable on the server with a value from before that deletion. */
  undeletedNames?: string[];
  /** Names of such keys that the repair of a rewound bucket deletes again. Their values are in `savedIn`. */
  deletedNames?: string[];
  /** The sequences between the end of the backup and the next live message, and the number of them that do not return. */
  gap?: { first: string; last: string; messages: number };
  /** Present if a mirror of the stream was read. `returned` includes its messages. */
  mirror?: MirrorReport;
  /** Absolute path of the folder with the older or damaged values that the merge of a bucket has overwritten. */
  savedIn?: string;
  /** Present if live messages had reused the backup's sequences: their number, and the amount that is added to each. */
  renumbered?: { messages: number; by: number };
  /** Present if the returning messages follow the live ones: the new sequence of the first. */
  appendedAt?: string;
  /** Number of deliveries that consumers are known to repeat. */
  redelivered: number;
}

/** The part of a mirror in the restore or merge of its origin. */
export interface MirrorReport {
  name: string;
  /** Number of its messages from after the backup that return. */
  returned: number;
  /** Present if none returns, because it may have copied another stream of the same name. */
  doubt?: 'otherStream' | 'noSharedMessage';
  /** The consumers that get only the messages that they have certainly missed. */
  uncertainConsumers?: string[];
}

export interface RestoreResult {
  streams: StreamRestoreResult[];
  /** Sentences about the streams that a request for all streams has left out, because the set has no messages of them. */
  gaps?: string[];
  seconds: number;
}

/** Outcome of extracting or exporting the files of one stream. */
export interface ExtractedStream {
  name: string;
  outcome: 'extracted' | 'failed' | 'cancelled';
  /** Absolute path of the file or folder. Absent if none was written. */
  path?: string;
  /** Warnings to read before starting a server with these files. */
  warnings: string[];
  error?: PlainError;
}

export interface ExportTgzResult {
  /** Absolute paths of the files written. */
  files: string[];
  streams: ExtractedStream[];
  /** See {@link RestoreResult.gaps}. */
  gaps?: string[];
  seconds: number;
}

export interface ExtractToStoreResult {
  /** Absolute paths of the extracted stream folders. */
  directories: string[];
  streams: ExtractedStream[];
  /** See {@link RestoreResult.gaps}. */
  gaps?: string[];
  seconds: number;
}

export interface CopyBackupResult {
  /** Copies of the sets that the set's increments need and that the target lacked. Absent if there are none. */
  ancestors?: string[];
  /** Absolute path of the copy. Every file in it was read back and verified. */
  directory: string;
  files: number;
  bytes: number;
  seconds: number;
  /** Present if the target already held an intact copy, so that nothing was written. */
  wasAlreadyCopied?: true;
  /** The other sets that the tool's `copy latest` has selected, newest first. Absent if there are none. */
  extraSets?: ExtraSetCopy[];
}

/** A set that is copied together with the newest one, with the result or the error of its copy. */
export type ExtraSetCopy = {
  /** Absolute path or address of the original. */
  source: string;
  /** The streams whose restore needs the set. */
  streams: string[];
  /** Present if one of those streams has an open data loss. */
  hasOpenLoss?: true;
  /** Present if the target has the set, and `error` only reports that archived files prevented a check of it. */
  isInTarget?: true;
} & ({ copy: CopyBackupResult; error?: never } | { error: PlainError; copy?: never });

export interface RenameBackupResult {
  /** New absolute path of the set. */
  directory: string;
}

/** Outcome of removing one backup set. */
export interface RemovedSet {
  /** Absolute path of the set. */
  directory: string;
  /** Outcome of the removal. `deleted` means permanently deleted. */
  outcome: 'trashed' | 'deleted' | 'failed';
  error?: PlainError;
}

export interface DeleteBackupResult {
  sets: RemovedSet[];
}

/** `good` means that the files match the manifest and that no verification or drill has failed. */
export type BackupCondition = 'good' | 'incomplete' | 'unverified' | 'damaged' | 'future' | 'archived';

/** The result of copying some streams, or all sets of a context. */
export interface CopySetsResult {
  /** Absolute path or address of the context's folder in the target. */
  directory: string;
  /** The sets that were written, oldest first. */
  copied: string[];
  /** The sets that the target already had. */
  existing: string[];
  /** For a copy of all sets, the folders of the source that have other data and were not copied. */
  leftBehind?: string[];
  /** The public keys of all copies, if they were encrypted again. */
  recipients?: string[];
}

/** Decision of the retention rule for one backup set. */
export interface PrunedSet {
  /** Absolute path of the set. */
  directory: string;
  context: string;
  /** Start time from the manifest (RFC 3339, UTC). */
  started: string;
  /** Total size of the set's files. */
  bytes: number;
  condition: BackupCondition;
  /** Present if the set's archives are encrypted. */
  isEncrypted?: true;
  /** `reduce` writes a new set with only `keptStreams`, and then removes this one. */
  action: 'keep' | 'remove' | 'reduce';
  keptStreams?: string[];
  /** Absolute path of the reduced set, once it is written. */
  reducedTo?: string;
  /** Reason for the action, in one sentence. */
  why: string;
  /** Present if the rule would remove the set, but newer backups must be checked first. `why` names the next step. */
  isHeldBack?: true;
  /** The deleted streams whose last backup is in this set. Present only if the rule releases them and the set is removed. */
  lastBackupOf?: string[];
  /** Outcome of the removal. Absent if the set is kept or the user did not confirm its removal. */
  outcome?: RemovedSet['outcome'];
  error?: PlainError;
}

export interface PruneBackupsResult {
  /** Sets ordered by folder and context, newest first. */
  sets: PrunedSet[];
}

/** A problem found in a backup, and its location. */
export interface VerifyProblem {
  /** Affected file or folder, relative to the backup's folder and with forward slashes. `.` is the backup's folder. */
  file: string;
  /** Error code. `cancelled` if the verification was canceled before it reached this file. */
  code: PlainError['code'];
  message: string;
}

export interface VerifiedArchive {
  stream: string;
  /** Absolute path of the archive, or of the stream's folder if there is no archive. */
  path: string;
  /**
   * Archive format. The format and the statistics come from the archive and are known only if it was read to the end.
   */
  format?: ArchiveFormat;
  messages: number;
  bytes: number;
  firstSeq: string;
  lastSeq: string;
  consumers: number;
  /** Reason why no server can restore the intact archive as is, and the workaround. Absent if it is restorable. */
  notRestorable?: string;
  /** Sentence about the messages that the server skipped in its snapshot. Absent if none are known. */
  omitted?: string;
  /**
   * Present if the archive is encrypted and there was no private key, so that only its size and SHA-256 were checked. The
   * statistics then come from the manifest.
   */
  notDecrypted?: true;
  problems: VerifyProblem[];
}

export interface VerifyResult {
  /** Whether the backup is intact: everything that it lists exists and passed verification. */
  whole: boolean;
  /** Absolute path of the verified backup. For a set, this is its folder even if only part of it was specified. */
  source: string;
  archives: VerifiedArchive[];
  /** Problems outside the archives: in a configuration file, in the manifest, or a folder that contains no backup. */
  problems: VerifyProblem[];
  /** Streams that were requested but, according to the manifest, not backed up. They do not count as problems. */
  notBackedUp: string[];
  /**
   * Sentences that describe other omissions or possible omissions of the backup. Absent if there are none.
   */
  gaps?: string[];
}

export interface RestoreAdvice extends Advice {
  /** Present if the plan had the same advice, and no data is missing because of it. */
  isPlanned?: true;
  /** Present if messages or deletions that should have returned have not, which makes the restore incomplete. */
  isIncomplete?: true;
}
