import { SequenceSet } from '../../archive/bytes/sequenceSet';
import type { SequenceBounds } from '../../archive/messages/messageSource';
import type { LastMessage } from '../../archive/write/streamContent';
import { countOf, groupDigits } from '../../util/text/format';
import type { StoredBlock } from './storedBlocks';
import { createRemovalTest, type StoreIndexes } from './readIndexes';
import type { StreamFiles } from './streamFiles';

/** The contents of a stream's blocks, after its indexes and tombstones have been applied. */
export interface BlockSurvey {
  /** Sequences of the messages that are still in the stream. */
  kept: SequenceSet;
  /** Sequences that are known to be deleted. Disjoint from `kept`. */
  deleted: SequenceSet;
  /** The record with the highest sequence, even if it is a deletion. */
  last: LastMessage;
  /** The sequences between the neighbors of each damaged span. */
  gaps: SequenceBounds[];
  /** The sequences between the messages on both sides of each block number that has no file. */
  absent: SequenceBounds[];
  /** Sequence of the last message before damage that no message follows. */
  damagedAfter: bigint | undefined;
  /** Numbers of the blocks that have a file. */
  numbers: Set<number>;
  /** Number of the last block that has a message. */
  lastUsedBlock: number | undefined;
  /** Whether no block has changed since the indexes were written. */
  areIndexesCurrent: boolean;
  /** Whether the server stored or deleted a message after it wrote the indexes. */
  hasNewerRecords: boolean;
}

/** Reads all blocks once, and notes the damaged ones. */
export async function surveyBlocks(
  blocks: AsyncIterable<StoredBlock>,
  indexes: StoreIndexes,
  files: StreamFiles,
): Promise<BlockSurvey> {
  const { deleted, ranges, checksums, whole } = indexes;
  const countIndexedDeletions = () =>
    [...ranges.values()].reduce(
      (sum, { firstSeq, lastSeq }) => sum + Math.max(0, deleted.countRange(firstSeq, lastSeq)),
      0,
    );
  const indexedDeletions = countIndexedDeletions();
  const kept = new SequenceSet();
  const numbers = new Set<number>();
  const gaps = new GapFinder();
  let last: LastMessage = { seq: 0n, nanoseconds: 0n };
  let lastUsedBlock: number | undefined;
  let lastWritten: Pick<StoredBlock, 'number' | 'lastChecksum'> | undefined;
  let isEachBlockIndexed = true;
  for await (const block of blocks) {
    const { number, messages, deletions, lastChecksum } = block;
    const isRemoved = createRemovalTest(indexes, number);
    // Messages are removed only from the ends, and creating a bigint for each message is slow.
    const needsTest =
      messages.length > 0 && (isRemoved(messages[0]!) || messages.at(-1)!.seq > (ranges.get(number)?.lastSeq ?? 0n));
    for (const message of messages)
      (needsTest && isRemoved(message) ? deleted : kept).add(message.seqHigh, message.seqLow);
    for (const { seqHigh, seqLow } of deletions) deleted.add(seqHigh, seqLow);
    for (const { seq, nanoseconds } of [...messages.slice(-1), ...deletions])
      if (seq > last.seq) last = { seq, nanoseconds };
    numbers.add(number);
    gaps.add(block);
    noteBlockDamage(block, files);
    if (messages.length > 0) lastUsedBlock = number;
    if (messages.length > 0 && whole === undefined && !ranges.has(number)) isEachBlockIndexed = false;
    if (lastChecksum.length > 0) lastWritten = { number, lastChecksum };
  }
  kept.deleteAll(deleted);
  const hasNewerRecords = last.seq > indexes.lastSeq || countIndexedDeletions() > indexedDeletions;
  // Only the last block decides, because erasing a message changes an earlier one without updating its index.
  const isLastUnchanged =
    lastWritten === undefined ||
    lastWritten.number < (whole?.lastBlock ?? 0) ||
    lastWritten.lastChecksum.equals(checksums.get(lastWritten.number) ?? Buffer.alloc(0));
  const areIndexesCurrent = isEachBlockIndexed && isLastUnchanged && !hasNewerRecords;
  const { found, absent, damagedAfter } = gaps;
  return {
    kept,
    deleted,
    last,
    gaps: found,
    absent,
    damagedAfter,
    numbers,
    lastUsedBlock,
    areIndexesCurrent,
    hasNewerRecords,
  };
}

/** Collects the sequences between the messages on both sides of damage, also across blocks. */
class GapFinder {
  readonly found: SequenceBounds[] = [];
  readonly absent: SequenceBounds[] = [];
  damagedAfter: bigint | undefined;
  private lastSeq = 0n;
  private lastNumber = 0;
  private isAfterAbsentBlock = false;

  add({ number, messages, damage }: StoredBlock): void {
    this.isAfterAbsentBlock ||= this.lastSeq > 0n && number > this.lastNumber + 1;
    this.lastNumber = number;
    const [first] = messages;
    if (first !== undefined && this.isAfterAbsentBlock)
      this.absent.push({ firstSeq: this.lastSeq + 1n, lastSeq: first.seq - 1n });
    if (first !== undefined) this.isAfterAbsentBlock = false;
    this.close(messages[0]?.seq);
    for (const { messagesBefore } of damage) {
      this.damagedAfter ??= messages[messagesBefore - 1]?.seq ?? this.lastSeq;
      this.close(messages[messagesBefore]?.seq);
    }
    this.lastSeq = messages.at(-1)?.seq ?? this.lastSeq;
  }

  private close(next: bigint | undefined): void {
    if (this.damagedAfter === undefined || next === undefined) return;
    this.found.push({ firstSeq: this.damagedAfter + 1n, lastSeq: next - 1n });
    this.damagedAfter = undefined;
  }
}

function noteBlockDamage({ file, damage, repeats }: StoredBlock, files: StreamFiles): void {
  const [first] = damage;
  if (first !== undefined) {
    const bytes = countOf(
      damage.reduce((sum, span) => sum + span.bytes, 0),
      'unreadable byte',
    );
    files.noteDamage(
      file,
      `has ${bytes} in ${countOf(damage.length, 'place')}, starting at byte ${groupDigits(first.offset)}`,
    );
  }
  if (repeats > 0) files.noteDamage(file, `has ${countOf(repeats, 'message')} whose sequence was already used`);
}
