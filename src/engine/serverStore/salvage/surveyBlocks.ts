import { SequenceSet } from '../../archive/bytes/sequenceSet';
import type { SequenceBounds } from '../../archive/messages/messageSource';
import type { LastMessage } from '../../archive/write/streamContent';
import { countOf } from '../../util/text/countOf';
import { groupDigits } from '../../util/text/groupDigits';
import type { StoredBlock } from './readBlocks';
import { createRemovalTest, type StoreIndexes } from './readIndexes';
import type { StreamFiles } from './streamFiles';

/** What the blocks of a stream hold, after its indexes and tombstones have been applied. */
export interface BlockSurvey {
  /** Sequences of the messages that are still in the stream. */
  kept: SequenceSet;
  /** Sequences that are known to be deleted. Disjoint from `kept`. */
  deleted: SequenceSet;
  /** The record with the highest sequence, even if it is a deletion. */
  last: LastMessage;
  /** The sequences between the neighbors of each damaged span. */
  gaps: SequenceBounds[];
  /** Sequence of the last message before damage that no message follows. */
  damagedAfter: bigint | undefined;
  /** Numbers of the blocks that have a file. */
  numbers: Set<number>;
  /** Whether no block has changed since the indexes were written. */
  areIndexesCurrent: boolean;
}

/** Reads all blocks once, and notes the damaged ones. */
export async function surveyBlocks(
  blocks: AsyncIterable<StoredBlock>,
  indexes: StoreIndexes,
  files: StreamFiles,
): Promise<BlockSurvey> {
  const { deleted, checksums, whole } = indexes;
  const survey: BlockSurvey = {
    kept: new SequenceSet(),
    deleted,
    last: { seq: 0n, nanoseconds: 0n },
    gaps: [],
    damagedAfter: undefined,
    numbers: new Set(),
    areIndexesCurrent: true,
  };
  let lastMessageSeq = 0n;
  let isLastUnchanged = true;
  for await (const block of blocks) {
    const { number, messages, deletions, damage, lastChecksum } = block;
    survey.numbers.add(number);
    const isRemoved = createRemovalTest(indexes, number);
    const isAnyRemoved = messages.length > 0 && mayHaveRemovedEnds(block, indexes, isRemoved);
    for (const message of messages)
      (isAnyRemoved && isRemoved(message.seq) ? deleted : survey.kept).add(message.seqHigh, message.seqLow);
    for (const { seqHigh, seqLow } of deletions) deleted.add(seqHigh, seqLow);
    for (const { seq, nanoseconds } of [...messages.slice(-1), ...deletions])
      if (seq > survey.last.seq) survey.last = { seq, nanoseconds };

    const closeGap = (next: bigint | undefined) => {
      if (survey.damagedAfter === undefined || next === undefined) return;
      survey.gaps.push({ firstSeq: survey.damagedAfter + 1n, lastSeq: next - 1n });
      survey.damagedAfter = undefined;
    };
    closeGap(messages[0]?.seq);
    for (const { messagesBefore } of damage) {
      survey.damagedAfter ??= messages[messagesBefore - 1]?.seq ?? lastMessageSeq;
      closeGap(messages[messagesBefore]?.seq);
    }
    lastMessageSeq = messages.at(-1)?.seq ?? lastMessageSeq;
    noteBlockDamage(block, files);

    // Only the last block decides, because erasing a message changes an earlier one without updating its index.
    const checksum = checksums.get(number);
    if (lastChecksum.length > 0) isLastUnchanged = checksum !== undefined && lastChecksum.equals(checksum);
    else isLastUnchanged ||= whole !== undefined && number <= whole.lastBlock;
    survey.areIndexesCurrent &&= whole !== undefined || checksum !== undefined || messages.length === 0;
  }
  survey.areIndexesCurrent &&= isLastUnchanged;
  survey.kept.deleteAll(deleted);
  return survey;
}

/** Returns whether any message of a block must be tested, because creating a bigint for each message is slow. */
function mayHaveRemovedEnds(
  { number, messages }: StoredBlock,
  { ranges }: StoreIndexes,
  isRemoved: (seq: bigint) => boolean,
): boolean {
  return isRemoved(messages[0]!.seq) || messages.at(-1)!.seq > (ranges.get(number)?.lastSeq ?? 0n);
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
