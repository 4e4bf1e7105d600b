import type {
  ArchiveFormat,
  ArchiveSummary,
  ConnectionSettings,
  JsonObject,
  StreamConfig,
  StreamState,
} from '../../model';
import type { SentOtherwise } from '../../archive/forServer';
import type { StreamChanges } from '../../archive/v1/renamedTar';
import type { FileIdentity } from '../../disk/archiveFile';
import type { PlainError } from '../../errors';
import type { MessagePage, MessageQuery } from '../../messageResults';
import type { StoreOwner } from '../../serverStore/findStore';
import type { RestoreStep } from '../../nats/stream/restoreStream';
import type { SnapshotRequest } from '../../nats/stream/snapshot';

/** One stream's snapshot to one folder. */
export interface BackupTask extends SnapshotRequest {
  kind: 'backup';
  settings: ConnectionSettings;
  /** Of the server that answers. */
  serverVersion: string;
  /** The stream's own data folder, which exists and is empty. */
  folder: string;
  /** Bytes of the stream, for progress. */
  expectedBytes: number;
  /** It is received whole before it goes to the disk, beside others of its kind; see `CollectedArchive`. */
  isSmall?: boolean;
}

export interface BackupTaskResult {
  summary: ArchiveSummary;
  config: StreamConfig;
  state: JsonObject;
  chunks: number;
  seconds: number;
  /** The files written, relative to the folder. */
  files: { name: string; size: number; sha256: string }[];
  /** Small ones are not: all of a run are flushed together. */
  isFlushed: boolean;
}

/** Adds the messages that follow a V2 snapshot to its archive. */
export interface TailTask {
  kind: 'tail';
  settings: ConnectionSettings;
  stream: string;
  /** The creation time of the stream, which tells it from a later one of the same name. */
  created: string;
  /** The contents of `backup.json`. */
  config: StreamConfig;
  state: JsonObject;
  /** The stream's data folder, and the archive in it. */
  folder: string;
  archivePath: string;
  /** The last sequence of the snapshot. */
  after: bigint;
  timeLimitMs: number;
}

/** Has neither member if no message follows the snapshot. */
export interface TailTaskResult {
  /** The new archive. Its files are flushed. */
  rewritten?: Pick<BackupTaskResult, 'summary' | 'files'>;
  /** Why the snapshot was left as it is. */
  error?: PlainError;
}

/** One archive read from disk to its last record. */
export interface VerifyTask {
  kind: 'verify';
  archivePath: string;
  /** The name the archive must be of; a V2 archive does not tell. */
  stream: string;
  /** `stream` is a guess, and the archive may be of any other one. */
  anyStream?: boolean;
  /** See `VerifierOptions.sent`. */
  sent?: Partial<StreamConfig>;
  /** From the manifest; a whole archive with another hash is not the one that was backed up. */
  sha256?: string;
  /** It goes on beside others of its kind: most of its time is spent waiting for the disk. */
  isSmall?: boolean;
}

export interface VerifyTaskResult {
  summary: ArchiveSummary;
  sha256: string;
  identity: FileIdentity;
}

/** One archive sent to a server. */
export interface RestoreTask {
  kind: 'restore';
  settings: ConnectionSettings;
  /** Of the server that answers. */
  serverVersion: string;
  archivePath: string;
  format: ArchiveFormat;
  stream: string;
  config: JsonObject;
  state: JsonObject;
  /** What was verified: the last piece is sent only if all bytes are the same. */
  sha256: string;
  identity: FileIdentity;
  /** Bytes that will be sent: those of the file unless it is inside gzip. */
  archiveBytes: number;
  changes: SentOtherwise;
  /** The archive names its stream, and it is another name: all of it is written anew on the way. */
  renamed?: true;
  idleTimeoutMs?: number;
  farewellMs?: number;
  /** It goes on beside others of its kind, over one connection. */
  isSmall?: boolean;
  /** The server must be sent no other restore meanwhile: this one asks for its turn. */
  alone?: boolean;
  /** The server that takes it may be another one than the connected one. */
  clustered?: boolean;
}

export type RestoreTaskResult = RestoreTaskSuccess | RestoreTaskFailure;

/** A restore that failed, with what its server said of it: only that tells whose a stream is that is there now. */
export interface RestoreTaskFailure {
  error: PlainError;
  /** Absent where nothing was asked of the server. */
  step?: RestoreStep;
  /** What the server answered to a restore that was given up. */
  refusal?: PlainError;
}

export interface RestoreTaskSuccess {
  error?: undefined;
  state: StreamState;
  /** The server's clock is so many milliseconds ahead of ours. */
  clockAhead: number;
  chunks: number;
  archiveBytes: number;
  uploadSeconds: number;
  recoverSeconds: number;
}

/** The files of a verified archive V1, as the data directory of a stopped server wants them. */
export interface ExtractTask {
  kind: 'extract';
  archivePath: string;
  stream: string;
  form: StreamChanges;
  /** What was verified. */
  sha256: string;
  identity: FileIdentity;
  changes: SentOtherwise;
  /** The newest version of `index.db` that the server takes. */
  indexVersion: number;
  /** A folder with the files, or a tar of them inside gzip. */
  as: 'folder' | 'tgz';
  /** Absolute, and not there yet. What is written of it before a failure stays. */
  path: string;
  /** Who gets the folder, where that is another user. */
  owner?: StoreOwner;
}

/** A file of a backup set that is copied. */
export interface CopiedFile {
  /** Relative to the set's folder, with forward slashes. */
  path: string;
  size: number;
  /** From the manifest; absent of what it does not list. */
  sha256?: string;
}

/** The files of a backup set, written into another folder and read again there. */
export interface CopyTask {
  kind: 'copy';
  /** What people call the set. */
  stream: string;
  /** Absolute paths of folders; there is nothing of the files in the second one yet. */
  from: string;
  to: string;
  files: readonly CopiedFile[];
}

/** A page of the messages in one archive. */
export interface MessagesTask {
  kind: 'messages';
  stream: string;
  /** How it is verified before its first page. */
  archive: VerifyTask;
  query: MessageQuery;
}

export interface MessagesTaskResult {
  page: MessagePage;
  /** Bytes of the archive that were decoded for it. */
  bytesRead: number;
}

export type TransferTask = BackupTask | TailTask | VerifyTask | RestoreTask | ExtractTask | CopyTask | MessagesTask;

/** Which result belongs to which task. */
export type TransferResult<T extends TransferTask> = T extends BackupTask
  ? BackupTaskResult
  : T extends VerifyTask
    ? VerifyTaskResult
    : T extends RestoreTask
      ? RestoreTaskResult
      : T extends MessagesTask
        ? MessagesTaskResult
        : T extends TailTask
          ? TailTaskResult
          : undefined;
