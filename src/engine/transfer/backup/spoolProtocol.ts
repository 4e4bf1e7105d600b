import type { PlainError } from '../../errors';
import type { ArchiveSummary } from '../../model';
import type { SnapshotAnnouncement } from '../../nats/stream/snapshot';
import type { TransferProgress } from '../../progress';
import type { WrittenFile } from '../../disk/privateFile';

/** One archive that the second thread checks and writes. */
export interface SpoolOrder {
  stream: string;
  /** The stream's own data folder, which exists and is empty. */
  folder: string;
  /** Bytes of the stream, for progress. */
  expectedBytes: number;
  /** Of the {@link ByteRing} that the archive comes through. */
  memory: SharedArrayBuffer;
}

/** A small archive that came whole. */
export interface WholeArchive {
  stream: string;
  /** As {@link SpoolOrder.folder}. */
  folder: string;
  bytes: Uint8Array<ArrayBuffer>;
  announced: SnapshotAnnouncement;
}

export interface SpooledArchive {
  summary: ArchiveSummary;
  /** The files written, relative to the folder. */
  files: WrittenFile[];
}

/** The chunks are counted by who receives them. */
export type SpoolProgress = Omit<TransferProgress, 'chunks'>;

export type ToSpool =
  | { type: 'begin'; order: SpoolOrder }
  /** After the ring's end, with the hash of all that went through it. */
  | { type: 'finish'; announced: SnapshotAnnouncement; sha256: string }
  /** After the ring was dropped: nothing is kept. */
  | { type: 'abort' }
  /** Several may wait for their turn. */
  | { type: 'whole'; id: number; archive: WholeArchive };

export type FromSpool =
  | { type: 'progress'; progress: SpoolProgress }
  | { type: 'done'; archive: SpooledArchive }
  | { type: 'failed'; error: PlainError }
  /** The answer to an abort: the file is closed and removed. */
  | { type: 'aborted' }
  /** Of a whole archive, which is not flushed; or what was wrong with it. */
  | { type: 'written'; id: number; archive: SpooledArchive }
  | { type: 'refused'; id: number; error: PlainError };
