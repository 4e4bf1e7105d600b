import type { ArchiveSummary, Integer, SequenceOutline, StreamConfig } from '../../model';
import { archiveDamagedError } from '../bytes/archiveErrors';
import type { BlockIndex } from './blockIndex';
import { countSequencesPerPart, type SequenceRange } from './countSequencesPerPart';
import { findBlockGap } from './findBlockGap';
import { findTruncatedBlocks } from './findTruncatedBlocks';
import type { RecordTally, ScannedBlock } from './messageBlock';
import { limits, requireWithinLimit } from '../bytes/limits';
import type { LiveRecords } from '../bytes/messageObserver';
import { OutlineBuilder } from '../bytes/outlineBuilder';
import { SequenceSet } from '../bytes/sequenceSet';
import { countBlockMessages, type StreamIndex } from './streamIndex';
import { countOf } from '../../util/text/format';
import { formatNanosecondTime } from '../../util/serverTime';

/** The fields of an archive summary that describe its messages. */
export type MessageSummary = Pick<
  ArchiveSummary,
  | 'messages'
  | 'uncounted'
  | 'expiring'
  | 'oddMessages'
  | 'bytes'
  | 'firstSeq'
  | 'lastSeq'
  | 'openBatch'
  | 'exact'
  | 'hasTombstones'
  | 'hasGaps'
  | 'blockGap'
  | 'truncated'
  | 'firstTime'
  | 'lastTime'
  | 'spread'
  | 'sources'
>;

/** Determines which messages of a V1 archive a server will have after a restore. */
export class StreamContents {
  readonly tally: RecordTally = {
    live: new SequenceSet(),
    tombstones: new SequenceSet(),
    liveBytes: 0,
    expiring: 0,
    oddMessages: 0,
    hasTombstones: false,
  };
  private readonly blocks = new Map<number, ScannedBlock>();
  private readonly blockIndexes = new Map<number, BlockIndex>();
  private streamIndex: StreamIndex | undefined;
  private isIndexAfterBlocks = false;
  private liveBlocks: LiveRecords['blocks'];
  /** Largest number of sequences between the live records of two blocks. Set by {@link summarize}. */
  longestGap = 0;
  /**
   * Number of live records that `index.db` marks as removed but that have no tombstone, as happens when limits remove
   * messages. Set by {@link summarize}.
   */
  removedOnlyByIndexCount = 0;
  /**
   * Last sequence of the restored stream, after which every server version assigns new sequences. Set by
   * {@link summarize}.
   */
  restoredLastSeq = 0n;
  /** Whether the second copy of a block was ignored. */
  hasRepeatedBlock = false;

  /** Checks whether block `index` has been added. */
  hasBlock(index: number): boolean {
    return this.blocks.has(index);
  }

  addBlockIndex(index: number, blockIndex: BlockIndex): void {
    this.blockIndexes.set(index, blockIndex);
  }

  blockIndexOf(index: number): BlockIndex | undefined {
    return this.blockIndexes.get(index);
  }

  setStreamIndex(index: StreamIndex): void {
    this.streamIndex = index;
    this.isIndexAfterBlocks = this.hasBlocks;
  }

  /** Whether any block has been added. */
  get hasBlocks(): boolean {
    return this.blocks.size > 0;
  }

  /**
   * Adds a scanned block and checks it against its block index, if it has one.
   *
   * @throws BackupError `archiveDamaged` if the block's index is up to date but does not match its messages;
   * `limitExceeded`
   */
  addBlock(block: ScannedBlock): void {
    this.blocks.set(block.index, block);
    requireWithinLimit(this.blocks.size, limits.blocks, 'the number of message blocks');
    const index = this.blockIndexes.get(block.index);
    if (index === undefined) return;
    if (isUpToDate(index, block)) checkBlockIndex(index, block);
    index.releaseDeletedSet();
  }

  /**
   * Summarizes the messages that the restored stream will contain.
   *
   * @throws BackupError `archiveDamaged` if the sequences of two blocks overlap, or if `index.db` is up to date but does
   * not match the messages in the blocks.
   */
  summarize(config: StreamConfig): MessageSummary {
    const { times, expiring, oddMessages, sources, batches, hasGaps } = this.tally;
    const blockGap = findBlockGap([...this.blocks.values()], this.streamIndex, this.hasRepeatedBlock);
    this.checkBlockOrder();
    const index = this.isIndexAfterBlocks ? this.streamIndex : undefined;
    const truncated = index && findTruncatedBlocks(this.blocks, index, this.tally.live);
    const counts =
      truncated === undefined ? this.countMessages(config) : { ...this.rebuildFromBlocks(config), truncated };
    const openBatch = batches?.find(this.restoredLastSeq);
    const contents = {
      ...counts,
      ...(openBatch && { openBatch }),
      ...(blockGap === undefined ? {} : { blockGap }),
      ...(expiring === 0 ? {} : { expiring }),
      ...(oddMessages === 0 ? {} : { oddMessages }),
      ...(sources === undefined ? {} : { sources: sources.listPositions() }),
      ...(hasGaps === undefined ? {} : { hasGaps }),
    };
    if (times === undefined || contents.messages === 0) return contents;
    return { ...contents, firstTime: formatNanosecondTime(times.first), lastTime: formatNanosecondTime(times.last) };
  }

  /** Returns the outline of the messages that {@link summarize} has counted. */
  buildOutline(lastSeq: number): SequenceOutline {
    const builder = new OutlineBuilder();
    const countLive = (first: number, last: number) => this.tally.live.countRange(BigInt(first), BigInt(last));
    for (const block of this.liveBlocks?.values() ?? [{ firstSeq: 1, lastSeq }])
      builder.addSparseRange(Number(block.firstSeq), Math.min(lastSeq, Number(block.lastSeq)), countLive);
    return builder.finish();
  }

  /**
   * Checks that sequences rise with the block number, and measures the gaps. A server would count a sequence once for
   * each block that has it, and finds a message by a binary search over the blocks.
   */
  private checkBlockOrder(): void {
    let previous: { index: number; lastSeq: bigint } | undefined;
    for (const { index, live } of [...this.blocks.values()].sort((a, b) => a.index - b.index)) {
      if (live === undefined) continue;
      if (previous !== undefined) {
        if (live.firstSeq <= previous.lastSeq) {
          throw archiveDamagedError(
            `block ${index} begins at sequence ${live.firstSeq}, but block ${previous.index} ends at ${previous.lastSeq}`,
          );
        }
        this.longestGap = Math.max(this.longestGap, Number(live.firstSeq - previous.lastSeq) - 1);
      }
      previous = { index, lastSeq: live.lastSeq };
    }
  }

  private countMessages(config: StreamConfig): MessageSummary {
    const { hasTombstones } = this.tally;
    const index = this.streamIndex;
    if (index !== undefined && this.isIndexTrusted(index)) {
      const { live, tombstones } = this.tally;
      this.removedOnlyByIndexCount = live.size - live.countCommon(tombstones) - Number(index.messages);
      live.deleteAll(index.deleted);
      this.reportLiveRecords({
        sequences: live,
        blocks: new Map(index.blocks.map((block) => [block.index, block])),
      });
      this.restoredLastSeq = index.lastSeq;
      return {
        messages: Number(index.messages),
        bytes: Number(index.bytes),
        firstSeq: index.messages === 0n ? firstSeqOfEmptyStream(index.lastSeq) : index.firstSeq,
        lastSeq: index.lastSeq,
        exact: true,
        hasTombstones,
        ...this.computeSpread(index.blocks, index.messagesAboveSubjectLimit),
      };
    }
    return this.rebuildFromBlocks(config);
  }

  private reportLiveRecords(records: LiveRecords): void {
    this.liveBlocks = records.blocks;
    this.tally.observer?.kept(records);
    this.tally.entries?.retain(records);
  }

  /** Applies the checks that a server uses to decide between loading `index.db` and rebuilding from the blocks. */
  private isIndexTrusted(index: StreamIndex): boolean {
    const loadedBlocks = index.blocks.filter(
      (block, i) => i === index.blocks.length - 1 || countBlockMessages(block) > 0n,
    );
    const last = loadedBlocks[loadedBlocks.length - 1];
    const lastScanned = this.blocks.get(index.lastBlock);
    if (last?.index !== index.lastBlock || lastScanned === undefined) return false;
    if (!equalBytes(lastScanned.lastChecksum, index.lastChecksum)) return false;
    for (const block of this.blocks.keys()) if (block > index.lastBlock) return false;
    if (!loadedBlocks.every((block) => this.blocks.has(block.index))) return false;
    // Reject an overstated block size: a server would trust it and remove messages to stay within the stream's byte
    // limit.
    const oversizedBlock = loadedBlocks.find((block) => block.bytes > BigInt(this.blocks.get(block.index)?.size ?? 0));
    if (oversizedBlock !== undefined)
      throw archiveDamagedError(
        `msgs/index.db lists ${oversizedBlock.bytes} bytes for block ${oversizedBlock.index}, more than the block contains`,
      );
    if (loadedBlocks.reduce((sum, block) => sum + countBlockMessages(block), 0n) !== index.messages) return false;
    if (loadedBlocks.reduce((sum, block) => sum + block.bytes, 0n) !== index.bytes) return false;
    if (loadedBlocks.reduce((highest, { lastSeq }) => (lastSeq > highest ? lastSeq : highest), 0n) !== index.lastSeq)
      return false;
    const first = loadedBlocks[0]?.firstSeq ?? 0n;
    if (first > 1n && first !== index.firstSeq) return false;
    this.checkIndexMessageCount(index, loadedBlocks);
    return true;
  }

  /**
   * Checks the message count in `index.db` against the live records in the blocks.
   *
   * @throws BackupError `archiveDamaged` if the counts differ.
   */
  private checkIndexMessageCount(index: StreamIndex, loadedBlocks: StreamIndex['blocks']): void {
    const { live } = this.tally;
    const indexedMessageCount = index.messages;
    // Check this first, because it bounds the ranges that are walked below.
    let counted = -1;
    if (indexedMessageCount <= BigInt(live.size)) {
      counted = -live.countCommon(index.deleted);
      let last = 0n;
      for (const { index: number, firstSeq, lastSeq } of loadedBlocks) {
        if (lastSeq < firstSeq) continue;
        // With overlapping ranges, a small archive could cause the same messages to be counted almost indefinitely.
        if (firstSeq <= last)
          throw archiveDamagedError(`in msgs/index.db, block ${number} overlaps the previous block`);
        counted += live.countRange(firstSeq, lastSeq);
        last = lastSeq;
      }
    }
    if (indexedMessageCount !== BigInt(counted)) {
      throw archiveDamagedError(
        `msgs/index.db lists ${countOf(indexedMessageCount, 'message')}, which does not match the contents of the blocks`,
      );
    }
  }

  /**
   * Returns the distribution of the live messages as `spread`, or an empty object if it was not collected.
   *
   * @param ranges Sequence ranges in which live messages are kept.
   * @param messagesAboveSubjectLimit See {@link SpreadTally.summarize}.
   */
  private computeSpread(
    ranges: readonly SequenceRange[],
    messagesAboveSubjectLimit?: number,
  ): Pick<MessageSummary, 'spread'> {
    const { live, spread } = this.tally;
    if (spread === undefined) return {};
    return {
      spread: spread.summarize(
        countSequencesPerPart(live, spread.parts.lastSequences(), ranges),
        messagesAboveSubjectLimit,
      ),
    };
  }

  private rebuildFromBlocks(config: StreamConfig): MessageSummary {
    const { live, tombstones } = this.tally;
    const deleted = live.deleteAll(tombstones);
    this.reportLiveRecords({ sequences: live });
    let lastSeq = 0n;
    let areAllBlocksIndexed = this.blocks.size > 0;
    let bytes = this.tally.liveBytes;
    let uncounted = 0;
    let counted = true;
    for (const block of this.blocks.values()) {
      const index = this.blockIndexes.get(block.index);
      const upToDate = index !== undefined && isUpToDate(index, block);
      if (upToDate) {
        bytes += Number(index.bytes) - block.bytes;
        uncounted += block.messages - Number(index.messages);
      }
      counted &&= index?.hasInconsistentCounts !== true;
      areAllBlocksIndexed &&= upToDate;
      const last = upToDate ? index.lastSeq : block.lastSeq;
      if (last > lastSeq) lastSeq = last;
    }
    const configuredFirstSeq = BigInt(config.first_seq ?? 0);
    const applyFirstSeq = (last: bigint) =>
      live.size === 0 && configuredFirstSeq > last ? configuredFirstSeq - 1n : last;
    this.restoredLastSeq = applyFirstSeq(lastSeq);
    // A stale index still records the last assigned sequence, although not every server version uses it.
    const lastAssignedSeq = this.streamIndex?.lastSeq ?? 0n;
    const hasLaterSeqInIndex = lastAssignedSeq > lastSeq;
    if (hasLaterSeqInIndex) lastSeq = lastAssignedSeq;
    lastSeq = applyFirstSeq(lastSeq);
    const firstSeq = live.first() ?? firstSeqOfEmptyStream(lastSeq);
    return {
      messages: live.size - uncounted,
      ...(uncounted === 0 ? {} : { uncounted }),
      bytes,
      firstSeq,
      lastSeq,
      // The sizes of records deleted by a later tombstone are not tracked, and removals by limits leave no trace in the
      // blocks.
      exact: counted && !hasLaterSeqInIndex && deleted === 0 && (areAllBlocksIndexed || !hasLimits(config)),
      hasTombstones: this.tally.hasTombstones,
      ...this.computeSpread([{ firstSeq, lastSeq }]),
    };
  }
}

/** Returns the first sequence of an empty stream: the one after its last sequence, or 0 if it never held a message. */
function firstSeqOfEmptyStream(lastSeq: bigint): bigint {
  return lastSeq === 0n ? 0n : lastSeq + 1n;
}

function isUpToDate(index: BlockIndex, block: ScannedBlock): boolean {
  if (block.size === 0) return index.messages === 0n;
  return equalBytes(index.checksum, block.lastChecksum);
}

function checkBlockIndex(index: BlockIndex, block: ScannedBlock): void {
  if (index.messages !== BigInt(block.messages) && !index.hasInconsistentCounts) {
    throw archiveDamagedError(
      `it contains ${countOf(block.messages, 'message')}, but its index lists ${index.messages}`,
    );
  }
  if (index.bytes > BigInt(block.size)) {
    throw archiveDamagedError(`it has ${block.size} bytes, but its index lists ${index.bytes}`);
  }
}

function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

function hasLimits(config: StreamConfig): boolean {
  const limitValues: unknown[] = [config.max_msgs, config.max_bytes, config.max_age, config.max_msgs_per_subject];
  return limitValues.some((limit) => limit !== undefined && (limit as Integer) > 0);
}
