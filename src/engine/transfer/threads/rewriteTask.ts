import type { OmittedEntries } from '../../archive/messages/omittedEntryCounter';
import type { FileIdentity } from '../../disk/archiveFile';
import type {
  ArchiveFormat,
  ArchiveSummary,
  Bucket,
  ConsumerConfig,
  JsonObject,
  MessageFilter,
  StreamConfig,
} from '../../model';
import type { MirrorReport } from '../../results/runResults';
import type { IndexedArchive, MirrorArchive } from './mergedArchive';

/** The changes that a rewrite makes. The sequences, timestamps and headers of messages are preserved. */
export interface ArchiveChanges {
  /** Format of the new archive. Default: the format of the original. */
  format?: ArchiveFormat;
  filter?: MessageFilter;
  /** Whether to drop the last messages if they are only a part of an atomic batch. Default: false. */
  omitsOpenBatch?: boolean;
  /** A later last sequence for the stream. The time of the last message stays. Default: the original's. */
  lastSeq?: bigint;
  /** Whether the copy ends with the last message that `filter` keeps, if there is one. Default: false. */
  endsAtLastMessage?: boolean;
  /** A backup of the mirror whose later messages follow those of the original. */
  mirror?: MirrorArchive;
  /** Moves the messages of a bucket to the subjects of another. `filter` applies to the original subjects. */
  rename?: { from: Bucket; to: Bucket };
  /** Configurations of durable consumers. Each replaces the saved one of its name and keeps its position, or is added. */
  consumers?: ConsumerConfig[];
  /** Creation time of the live stream that the copy continues. It must hold no schedules. Only V1 keeps the time. */
  continues?: string;
  /** Creation time of a V1 copy that replaces a live stream. Default: that of the original. */
  created?: string;
  /** Set if a V1 copy has no creation time, so that the server uses the time of the restore, as it does for V2. */
  isNewStream?: true;
  /** Whether a restore uploads the original if there is no room for the copy. Default: false. */
  isOptional?: boolean;
  /** Whether `lastSeq` is the only reason for the copy. Default: false. */
  isOnlyContinued?: boolean;
}

/** A task that verifies an archive, and writes and verifies a changed copy. */
export interface RewriteTask {
  kind: 'rewrite';
  archivePath: string;
  /** Name of the stream in the backup. A V1 copy contains the same name. */
  stream: string;
  /** Whether `stream` is only a guess, so that the archive may contain any stream. */
  anyStream?: boolean;
  /** Expected hash of the original, from the manifest. */
  sha256?: string | undefined;
  /** Stream configuration and state from `backup.json`. Absent for a standalone archive. */
  config?: StreamConfig;
  state?: JsonObject;
  /** Known fields of the configuration that a restore will send. See `VerifierOptions.sent`. */
  sent?: Partial<StreamConfig>;
  changes: ArchiveChanges;
  /** Kind of the bucket whose entries the stream holds, if any. */
  bucketKind?: Bucket['kind'] | undefined;
  /** Names of the consumers that the backup has outside the archive. Default: none. */
  omittedConsumers?: string[];
  /** Absolute path of the copy, which must not exist yet. A partial copy is not removed after a failure. */
  path: string;
  /** Whether the task may share its thread. Default: false. */
  isSmall?: boolean;
}

export interface RewriteTaskResult {
  /** Contents of the original archive. */
  original: ArchiveSummary;
  /** The verified copy. */
  copy: {
    summary: ArchiveSummary;
    sha256: string | undefined;
    identity: FileIdentity;
    /** See `VerifyTaskResult.convertible`. */
    convertible?: IndexedArchive | undefined;
  };
  /** Stream state of the copy, in the form of `backup.json`. */
  state: JsonObject;
  /** Whether the changes have left the last sequence without a message. */
  endsInGap: boolean;
  /** The sequence after which `lastSeq` skips, including a mirror's messages. Absent if it skips none. */
  skipsAfter?: bigint;
  /** Number of messages that the filter dropped. */
  dropped: number;
  /** Lowest sequence that the filter dropped. Absent if it dropped nothing. */
  firstDroppedSeq?: bigint;
  /** First sequence of the atomic batch that was dropped entirely, because the copy would have ended inside it. */
  batchStart?: bigint;
  /** Present if the changes have a mirror. */
  mirror?: MirrorReport;
  /** Present if a bucket was cut at a point in time. */
  omittedEntries?: OmittedEntries;
}
