import type { BackupError } from '../../errors';
import { SequenceSet } from '../bytes/sequenceSet';
import { sequenceOf, timestampOf, type MessageBatches, type MessageRecord } from '../messages/messageSource';
import { mergeRefusedError, MessageSelection, type MergeInput } from './mergeInput';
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

/** How the messages of a backup relate to those of the live stream. */
interface HistoryComparison {
  /** The backup's messages that the live stream does not have at the same sequence. */
  unmatched: MessageSelection;
  /** Those of `unmatched` that the live stream has at another sequence, because an earlier merge moved them. */
  moved: SequenceSet;
  /** Those of `unmatched` whose sequence belongs to another live message, by the relative age of that message. */
  conflicts: Record<'liveIsOlder' | 'liveIsNewer', MessageSelection>;
  /** The live messages that predate the backup's end, but that the backup does not have at the same sequence. */
  foreignRuns: TimeRun[];
  /** Number of live messages from `firstNewerSeq` on. */
  newerCount: number;
  /** The first live sequence whose message the backup lacks, or else the one after the live stream's end. */
  firstLiveOnlySeq: number;
  /** The sequence from which the live messages are newer than the backup, or else the one after the live stream's end. */
  firstNewerSeq: number;
  /** The sequence of the live message before `firstNewerSeq`, or 0. */
  lastOlderSeq: number;
}

/** A range of sequences in which the time never goes back. A clock change or an earlier merge starts a new one. */
interface TimeRun {
  first: number;
  last: number;
  startTime: number;
  endTime: number;
}

/** Compares two archives of a stream in flat memory. Two messages are the same if their time and subject are. */
async function compareHistories(backup: MergeInput, live: MergeInput): Promise<HistoryComparison> {
  const liveEnd = live.lastSeq + 1;
  const found: HistoryComparison = {
    unmatched: new MessageSelection(),
    moved: new SequenceSet(),
    conflicts: { liveIsOlder: new MessageSelection(), liveIsNewer: new MessageSelection() },
    foreignRuns: [],
    newerCount: 0,
    firstLiveOnlySeq: liveEnd,
    firstNewerSeq: liveEnd,
    lastOlderSeq: 0,
  };
  const foreign = new MessageSelection();
  const unmatchedRuns: TimeRun[] = [];
  const addBackupOnly = (saved: MessageRecord, rival: MessageRecord | undefined) => {
    found.unmatched.add(saved);
    extendRuns(unmatchedRuns, saved);
    if (rival) found.conflicts[timestampOf(rival) < timestampOf(saved) ? 'liveIsOlder' : 'liveIsNewer'].add(saved);
  };
  const addLiveOnly = (message: MessageRecord) => {
    const seq = sequenceOf(message);
    found.firstLiveOnlySeq = Math.min(found.firstLiveOnlySeq, seq);
    if (timestampOf(message) > backup.endTime) {
      found.firstNewerSeq = Math.min(found.firstNewerSeq, seq);
    } else {
      foreign.add(message);
      extendRuns(found.foreignRuns, message);
    }
    if (seq < found.firstNewerSeq) found.lastOlderSeq = seq;
    else found.newerCount++;
  };
  for await (const pairs of pairMessages(backup.read(), live.read())) {
    for (const [saved, current] of pairs) {
      if (saved && current && isSameMessage(saved, current)) {
        found.lastOlderSeq = sequenceOf(current);
        // The histories cannot have diverged before a message that they share.
        found.firstNewerSeq = liveEnd;
        found.newerCount = 0;
        continue;
      }
      if (saved) addBackupOnly(saved, current);
      if (current) addLiveOnly(current);
    }
  }
  for (const liveRun of found.foreignRuns) {
    for (const { first, last, startTime, endTime } of unmatchedRuns) {
      if (startTime > liveRun.endTime || endTime < liveRun.startTime) continue;
      const candidates = foreign.read(live, liveRun.first, liveRun.last);
      await findMovedMessages(found.unmatched.read(backup, first, last), candidates, found.moved);
    }
  }
  return found;
}

function isSameMessage(a: MessageRecord, b: MessageRecord): boolean {
  if (a.timeLow !== b.timeLow || a.timeHigh !== b.timeHigh || a.subjectSize !== b.subjectSize) return false;
  for (let at = 0; at < a.subjectSize; at++) if (a.bytes[a.subjectAt + at] !== b.bytes[b.subjectAt + at]) return false;
  return true;
}

function extendRuns(runs: TimeRun[], message: MessageRecord): void {
  const seq = sequenceOf(message);
  const time = timestampOf(message);
  const run = runs.at(-1);
  if (run === undefined || time < run.endTime) {
    runs.push({ first: seq, last: seq, startTime: time, endTime: time });
  } else {
    run.last = seq;
    run.endTime = time;
  }
}

/**
 * Adds the sequences of the saved messages that are among the live ones to `moved`. Both must be sorted by time. This also
 * compares the content, because a coarse clock gives many messages on one subject the same time.
 */
async function findMovedMessages(saved: MessageBatches, live: MessageBatches, moved: SequenceSet): Promise<void> {
  let time = 0;
  let savedAtTime: MessageRecord[] = [];
  let liveAtTime: MessageRecord[] = [];
  const match = () => {
    for (const message of savedAtTime) {
      const index = liveAtTime.findIndex((other) => isSameMessage(message, other) && message.bytes.equals(other.bytes));
      if (index === -1) continue;
      liveAtTime.splice(index, 1);
      moved.add(message.seqHigh, message.seqLow);
    }
    savedAtTime = [];
    liveAtTime = [];
  };
  for await (const pairs of pairMessages(saved, live, timestampOf)) {
    for (const [a, b] of pairs) {
      const pairTime = timestampOf((a ?? b)!);
      if (pairTime !== time) match();
      time = pairTime;
      if (a) savedAtTime.push(a.with());
      if (b) liveAtTime.push(b.with());
    }
  }
  match();
}
