/**
 * What a run gives back: plain JSON that survives a thread and VS Code's RPC. Sequences are decimal strings, because
 * they pass 2^53; other figures are numbers.
 */
import type { PlainError } from './errors';
import type { ArchiveFormat, ConsumerPosition, JsonObject } from './model';

/** What is known of the difference between a backup and the server, and never more. */
export type Compared = 'equal' | 'differs' | 'notCompared';

/** An archive beside what the server said of its stream. */
export interface ComparedArchive {
  /** Messages that the stream held when its snapshot began. */
  announced: number;
  compared: Compared;
  /** Why nobody could be asked. The archive itself is verified all the same. */
  notComparedBecause?: string;
  /** Why the archive holds more or fewer messages than were announced, as far as that is known. */
  differsBecause?: string;
}

/** What became of one stream of a backup. */
export type BackupOutcome = 'backedUp' | 'configurationOnly' | 'failed' | 'cancelled';

export interface StreamBackupResult extends Partial<ComparedArchive> {
  name: string;
  /** Present in a backup of several accounts. */
  context?: string;
  outcome: BackupOutcome;
  /** Absent without data. */
  format?: ArchiveFormat;
  messages: number;
  /** Bytes of the messages in the server's store. */
  bytes: number;
  archiveBytes: number;
  uncompressedBytes: number;
  chunks: number;
  /** The archive was checked to its last record; `compared` tells whether it is what the server announced. */
  verified: boolean;
  /** Why no server restores the archive as it is, although it is whole, and the way out; absent where one does. */
  notRestorable?: string;
  /** When its snapshot began (RFC 3339, UTC). Streams of one backup are of different moments. Absent without data. */
  takenAt?: string;
  /** Consumers that the server left out of the snapshot; the manifest holds their configuration and position. */
  missingConsumers: string[];
  /** Why the stream failed. If its backup was kept, what that backup lacks. */
  error?: PlainError;
}

/** What became of one account of several. */
export interface AccountBackup extends Pick<BackupResult, 'resets' | 'missingStreams'> {
  context: string;
  /** The set's folder; absent if nothing was kept. */
  directory?: string;
  /** Why its backup could not start. */
  error?: PlainError;
}

/** A stream that no longer holds the messages of its previous backup. */
export interface FoundReset {
  stream: string;
  /** The evidence, as a clause. */
  reason: string;
  /** Absolute path of the set with the last good backup before the reset. */
  directory: string;
  /** Number of messages in that backup. */
  messages: number;
}

export interface BackupResult {
  /** The set's folder; absent if nothing was kept, and for several accounts. */
  directory?: string;
  /** Present in a backup of several accounts, each with a set of its own. */
  accounts?: AccountBackup[];
  /** Why the account may have a stream that is not in `streams`; absent where its listing is sure. For one account. */
  mayLackStreams?: string;
  /** Resets that this backup is the first to see. They do not make the backup fail. Absent if there are none. */
  resets?: FoundReset[];
  /** Streams that have disappeared from the account since its previous backup. Absent if there are none. */
  missingStreams?: string[];
  streams: StreamBackupResult[];
  seconds: number;
}

/** A stream's figures, as a backup expects them and as a server has them. */
export interface StreamFigures {
  messages: number;
  bytes: number;
  firstSeq: string;
  lastSeq: string;
  consumers: number;
}

export type RestoreOutcome = 'restored' | 'skipped' | 'updated' | 'failed' | 'cancelled';

/**
 * What a restore that failed left on the server: nothing, a partial stream, or a name without data. `unknown` where
 * nothing proves that a stream of that name is of this restore, or where the server could not be asked.
 */
export type LeftBehind = 'nothing' | 'partial' | 'name' | 'unknown';

/** One figure or consumer position that is not as in the backup. */
export interface Difference {
  /** Such as `messages`, `lastSeq`, `consumer NEW: ack floor`. */
  what: string;
  expected: string;
  actual: string;
}

/** Something that is not as in the backup and has a named cause, such as messages that consumers took since. */
export interface Explained extends Difference {
  because: string;
}

/** One step of replacing a stream; with an `error` it failed. A stream that was changed meanwhile is saved again. */
export interface ReplacementStep {
  step: 'backUp' | 'delete' | 'restore' | 'putBack';
  error?: PlainError;
}

/** What became of the stream that a restored one was to replace. */
export interface ReplacedStream {
  /**
   * `asItWas`: nothing was done to it. `replaced`: the restored one is there. `putBack`: the restore failed, and it is there
   * again. `onlyInBackup`: it is not on the server, but whole in `savedIn`. `unknown`: the server went away while it was
   * deleted; it is there as it was, or only in `savedIn`. `unknown` also if its subjects were swapped and could not be restored.
   */
  now: 'asItWas' | 'replaced' | 'putBack' | 'onlyInBackup' | 'unknown';
  /**
   * Absolute path of the backup set that was made of it before it was deleted. Of a stream that no server answered for none
   * could be made: then it is the one that was to be restored, or nothing.
   */
  savedIn?: string;
  steps: ReplacementStep[];
  /** Reasons why a message that arrived just before the deletion may be lost. Absent if intake was stopped first. */
  warnings?: string[];
  /** True if the operation's record was kept, so that the user can finish it or roll it back. */
  unfinished?: true;
}

/** What became of a stream of which something was to be deleted. */
export interface RemovedFrom {
  name: string;
  /** `unknown`: the server went away meanwhile, and nobody can tell. With `failed` and `cancelled` all is as it was. */
  outcome: 'removed' | 'failed' | 'cancelled' | 'unknown';
  /** Messages that were deleted, where it was about messages. */
  messages?: number;
  /** Absolute path of the backup set that was made of it before. */
  savedIn?: string;
  /** Reasons why a message that arrived just before the deletion may be lost. Absent if intake was stopped first. */
  warnings?: string[];
  /** True if the operation's record was kept, so that the user can finish it or roll it back. The stream may reject publishers. */
  unfinished?: true;
  error?: PlainError;
}

export interface RemoveResult {
  /** In the order in which they were asked for. */
  streams: RemovedFrom[];
  seconds: number;
}

export interface StreamRestoreResult {
  name: string;
  restoredAs: string;
  outcome: RestoreOutcome;
  expected: StreamFigures;
  /** Absent unless the stream was read back. */
  actual?: StreamFigures;
  /** `equal` where nothing differs but what is `explained`. */
  compared: Compared;
  /** Present with `notCompared`. */
  notComparedBecause?: string;
  differences: Difference[];
  explained: Explained[];
  leftBehind: LeftBehind;
  /** Present where a stream of this name was there and was to be replaced. */
  replaced?: ReplacedStream;
  /** Warnings of the plan for a stream that was restored, such as the active outputs of a copy. Absent if there are none. */
  warnings?: string[];
  error?: PlainError;
}

export interface RestoreResult {
  streams: StreamRestoreResult[];
  seconds: number;
}

/** What became of a stream whose files were wanted. */
export interface ExtractedStream {
  name: string;
  outcome: 'extracted' | 'failed' | 'cancelled';
  /** Absolute path of the file or folder; absent where there is none. */
  path?: string;
  /** What to know before a server starts with it. */
  warnings: string[];
  error?: PlainError;
}

export interface ExportTgzResult {
  /** Absolute paths of what was written. */
  files: string[];
  streams: ExtractedStream[];
  seconds: number;
}

export interface ExtractToStoreResult {
  /** Absolute paths of the streams' folders that are there now. */
  directories: string[];
  streams: ExtractedStream[];
  seconds: number;
}

export interface CopyBackupResult {
  /** Absolute path of the copy, of which every file was read again and proved. */
  directory: string;
  files: number;
  bytes: number;
  seconds: number;
}

export interface RenameBackupResult {
  /** Absolute path of the set from now on. */
  directory: string;
}

/** What became of a set that was to be removed. */
export interface RemovedSet {
  /** Absolute. */
  directory: string;
  /** `deleted` is for good. */
  outcome: 'trashed' | 'deleted' | 'failed';
  error?: PlainError;
}

export interface DeleteBackupResult {
  sets: RemovedSet[];
}

/** What a rule of how many backups stay says of a set. */
export interface PrunedSet {
  /** Absolute. */
  directory: string;
  context: string;
  /** When it was begun, by its manifest (RFC 3339, UTC). */
  started: string;
  /** Of all its files. */
  bytes: number;
  action: 'keep' | 'remove';
  /** In a sentence. */
  why: string;
  /** Absent of what stays, and of what was not confirmed. */
  outcome?: RemovedSet['outcome'];
  error?: PlainError;
}

export interface PruneBackupsResult {
  /** By folder and context, the newest first. */
  sets: PrunedSet[];
}

/** One thing wrong with a backup, and where. */
export interface VerifyProblem {
  /** The file or folder it was found in, relative to the backup's folder, with forward slashes; `.` is that folder. */
  file: string;
  /** `cancelled` where the verification was ended before it came to this file. */
  code: PlainError['code'];
  message: string;
}

export interface VerifiedArchive {
  stream: string;
  /** Absolute path of the archive; of the stream's folder where there is none. */
  path: string;
  /** This and the figures are the archive's own, known only where it was read to its end. */
  format?: ArchiveFormat;
  messages: number;
  bytes: number;
  firstSeq: string;
  lastSeq: string;
  consumers: number;
  /** Why no server restores the archive as it is, although it is whole, and the way out; absent where one does. */
  notRestorable?: string;
  problems: VerifyProblem[];
}

export interface VerifyResult {
  /** Everything that the backup says it holds is there, and proved: no problem anywhere. */
  whole: boolean;
  /** Absolute path of what was verified: the set's folder also where a part of it was named. */
  source: string;
  archives: VerifiedArchive[];
  /** What is wrong outside the archives: a configuration file, the manifest, a folder without a backup. */
  problems: VerifyProblem[];
  /** Streams that the backup was asked for and, as its manifest says, did not get. They are no problem of its files. */
  notBackedUp: string[];
  /** What else the backup said of itself that it lacks or may lack, in sentences; absent where there is nothing. */
  gaps?: string[];
}

/** A consumer that a snapshot left out, as the manifest keeps it. */
export interface MissingConsumer {
  name: string;
  config: JsonObject;
  position: ConsumerPosition;
}
