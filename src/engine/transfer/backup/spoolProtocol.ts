import type { FileKey } from '../../archive/age/ageHeader';
import type { PlainError } from '../../errors';
import type { ArchiveSummary } from '../../model';
import type { SnapshotAnnouncement } from '../../nats/stream/snapshot';
import type { TransferProgress } from '../../progress';
import type { WrittenFile } from '../../disk/privateFile';

/** A request for the spool thread to verify and write one archive. */
export interface SpoolRequest {
  stream: string;
  /** The stream's own data folder, which exists and is empty. */
  folder: string;
  /** Size of the stream in bytes, for progress reporting. */
  expectedBytes: number;
  /** A new key, or undefined for an unencrypted archive. */
  key: FileKey | undefined;
  shouldFlush: boolean;
  recordsSequences?: boolean | undefined;
  /** Shared memory of the {@link ByteRing} that carries the archive. */
  memory: SharedArrayBuffer;
}

export interface SpooledArchive {
  summary: ArchiveSummary;
  /** The files written, relative to the folder. */
  files: WrittenFile[];
}

/** Progress of the spool thread. It omits the chunk count, which the receiving thread tracks. */
export type SpoolProgress = Omit<TransferProgress, 'chunks'>;

export type ToSpoolMessage =
  | { type: 'begin'; order: SpoolRequest }
  /**
   * Request to finish the archive. Sent after the last byte was written to the ring buffer, with the hash of all the
   * data unless the archive is encrypted.
   */
  | { type: 'finish'; announced: SnapshotAnnouncement; sha256: string | undefined }
  /** Request to discard the archive. Sent after the contents of the ring buffer were dropped. */
  | { type: 'abort' };

export type FromSpoolMessage =
  | { type: 'progress'; progress: SpoolProgress }
  | { type: 'done'; archive: SpooledArchive }
  | { type: 'failed'; error: PlainError }
  /** The reply to an abort. The file has been closed and removed. */
  | { type: 'aborted' };
