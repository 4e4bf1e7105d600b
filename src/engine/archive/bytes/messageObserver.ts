import type { ArchivedConsumer } from './consumerState';
import type { SequenceSet } from './sequenceSet';

/** Identifies the records of a V1 archive that are still live. Deleted messages remain in their blocks. */
export interface LiveRecords {
  sequences: SequenceSet;
  /** Sequence bounds by block number, if `index.db` is authoritative. Records outside these bounds are deleted too. */
  blocks?: ReadonlyMap<number, { firstSeq: bigint; lastSeq: bigint }>;
}

/**
 * Receives the locations of messages while an archive is verified. Positions are offsets into the uncompressed content.
 */
export interface MessageObserver {
  /** Reports a chunk that starts at offset `compressed` in the archive and whose content starts at `position`. */
  chunk(compressed: number, position: number): void;
  /** Reports the start of a V1 block. The offsets of the following messages are relative to `position`. */
  block(index: number, position: number): void;
  /**
   * Reports a message. `high` and `low` are the 32-bit halves of its sequence.
   *
   * @param storedSize Size of its record in a file store. Default: `size`, as in a V1 archive.
   */
  message(offset: number, size: number, high: number, low: number, nanoseconds: number, storedSize?: number): void;
  /** Reports the subject of the preceding message, in `bytes[start..end)`. */
  subject(bytes: Uint8Array, start: number, end: number): void;
  /** Reports the live records. Called once after all messages, for V1 only. */
  kept(records: LiveRecords): void;
  /** Reports a consumer with its complete state. A consumer that was ahead of the stream is moved to its end. */
  consumer?(consumer: ArchivedConsumer): void;
}
