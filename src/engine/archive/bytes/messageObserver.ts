import type { SequenceSet } from './sequenceSet';

/** Which records of an archive V1 are messages still: deleted ones stay in their blocks. */
export interface KeptRecords {
  sequences: SequenceSet;
  /** By the number of each block, where `index.db` counts: records outside of these bounds are deleted too. */
  blocks?: ReadonlyMap<number, { firstSeq: bigint; lastSeq: bigint }>;
}

/** Is told where the messages of an archive are while it is verified. Positions are bytes after decompression. */
export interface MessageObserver {
  /** A compressed chunk begins at this byte of the archive, and its content at this position. */
  chunk(compressed: number, position: number): void;
  /** V1: the messages that follow are of this block, and their offsets count from its position. */
  block(index: number, position: number): void;
  /** @param high of the sequence, in two halves with `low` */
  message(offset: number, size: number, high: number, low: number, nanoseconds: number): void;
  /** Of the message before, in `bytes[start..end)`. */
  subject(bytes: Uint8Array, start: number, end: number): void;
  /** V1: once, after all messages. */
  kept(records: KeptRecords): void;
}
