import type { BackupError } from '../../errors';
import {
  forEachMessage,
  sequenceOf,
  timestampOf,
  type MessageBatches,
  type MessageRecord,
} from '../messages/messageSource';
import { compareHistories, type HistoryComparison } from './compareHistories';
import { mergeRefusedError, type MergeInput, MessageSelection } from './mergeInput';
import { pairMessages } from './pairMessages';

/** The sequences that the messages of a merge get. At most one of the two shifts is above 0. */
export class MergeLayout {
  constructor(
    readonly backup: MergeInput,
    readonly live: MergeInput,
    readonly history: HistoryComparison,
    /** The backup's messages that return, by their sequences in the backup. */
    readonly returning: MessageSelection,
    /** The amounts that are added to the sequences of the returning messages, and of the live messages from `firstNewerSeq`. */
    readonly shifts: { returning: number; newer: number },
  ) {}

  get lastSeq(): number {
    const { backup, live, returning, shifts } = this;
    return Math.max(backup.lastSeq, live.lastSeq + shifts.newer, returning.last + shifts.returning);
  }

  /** Returns the sequence that a live message gets. */
  toMergedSeq(liveSeq: number): number {
    return liveSeq < this.history.firstNewerSeq ? liveSeq : liveSeq + this.shifts.newer;
  }

  /** Returns the same layout with only the returning messages that `keep` accepts. It receives their original sequences. */
  async narrow(keep: (message: MessageRecord) => boolean): Promise<MergeLayout> {
    const { backup, live, history, shifts } = this;
    return new MergeLayout(backup, live, history, await this.returning.narrow(backup, keep), shifts);
  }

  /** Returns the same layout with only the returning messages among `merged`, and counts the live ones among them. */
  async retain(merged: MessageBatches): Promise<{ layout: MergeLayout; liveCount: number }> {
    const { backup, live, history, returning, shifts } = this;
    const kept = new MessageSelection();
    let liveCount = 0;
    await forEachMessage(merged, (message) => {
      const seq = sequenceOf(message) - shifts.returning;
      const original = { seqHigh: Math.floor(seq / 0x1_0000_0000), seqLow: seq >>> 0 };
      if (seq >= returning.first && returning.has(original)) kept.add(original);
      else liveCount++;
    });
    return { layout: new MergeLayout(backup, live, history, kept, shifts), liveCount };
  }

  /** Starts a pass over a range of the merged stream. Each pair has either a returning message or a live one. */
  readPairs(first = 0, last = Infinity): ReturnType<typeof pairMessages> {
    const shift = this.shifts.returning;
    const returning = renumber(this.returning.read(this.backup, first - shift, last - shift), shift);
    return pairMessages(returning, this.readLive(first, last));
  }

  /** Starts a pass over a range of the merged stream. */
  async *read(first = 0, last = Infinity): MessageBatches {
    for await (const pairs of this.readPairs(first, last)) yield pairs.map(([returning, live]) => (live ?? returning)!);
  }

  private async *readLive(first: number, last: number): MessageBatches {
    const { firstNewerSeq } = this.history;
    const shift = this.shifts.newer;
    yield* this.live.read(first, Math.min(last, firstNewerSeq - 1));
    yield* renumber(this.live.read(Math.max(first - shift, firstNewerSeq), last - shift), shift);
  }
}

async function* renumber(batches: MessageBatches, shift: number): MessageBatches {
  for await (const batch of batches) {
    for (const message of batch) {
      const seq = sequenceOf(message) + shift;
      message.seqHigh = Math.floor(seq / 0x1_0000_0000);
      message.seqLow = seq >>> 0;
    }
    yield batch;
  }
}

/**
 * Selects the messages that return, and decides where they go. They keep their sequences, and newer live messages that have
 * reused those are moved behind them. If older live messages are in the way, the returning ones are appended instead.
 *
 * @param mayReturn Called once for each message that the live stream lacks.
 * @param nextSeq The lowest sequence for the first renumbered live message.
 * @throws BackupError `notSupported` if the order of the messages is unknown.
 */
export async function layOutMerge(
  backup: MergeInput,
  live: MergeInput,
  mayReturn: (message: MessageRecord) => boolean,
  nextSeq: number,
): Promise<MergeLayout> {
  const history = await compareHistories(backup, live);
  const { unmatched, moved, conflicts, foreignRuns, firstNewerSeq } = history;
  let oldestTime = Infinity;
  let hasConflict = false;
  const returning = await unmatched.narrow(backup, (message) => {
    if (moved.has(message.seqHigh, message.seqLow) || !mayReturn(message)) return false;
    oldestTime = Math.min(oldestTime, timestampOf(message));
    if (sequenceOf(message) >= firstNewerSeq) return true;
    const isLiveNewer = conflicts.liveIsNewer.has(message);
    // If an earlier merge has appended a part of this backup, the rest follows it.
    if (isLiveNewer && moved.size === 0) throw unknownOrderError(live.config.name, message.seq);
    hasConflict ||= isLiveNewer || conflicts.liveIsOlder.has(message);
    return true;
  });
  const wouldPrecedeOlder = foreignRuns.some(({ last, endTime }) => last > returning.first && endTime < oldestTime);
  const shifts = { returning: 0, newer: 0 };
  if (wouldPrecedeOlder || hasConflict) shifts.returning = live.lastSeq + 1 - returning.first;
  else if (firstNewerSeq <= backup.lastSeq) shifts.newer = Math.max(backup.lastSeq + 1, nextSeq) - firstNewerSeq;
  return new MergeLayout(backup, live, history, returning, shifts);
}

function unknownOrderError(stream: string, seq: bigint): BackupError {
  const reason =
    `the order of the messages is unknown: sequence ${seq} is a different message in the stream and in the backup, ` +
    'and both received messages in the same period. The backup may be from another server';
  return mergeRefusedError(stream, reason);
}
