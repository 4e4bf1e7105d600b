import { SequenceSet } from '../bytes/sequenceSet';
import { sequenceOf, timestampOf, type MessageBatches, type MessageRecord } from '../messages/messageSource';
import { MessageSelection, type MergeInput } from './mergeInput';
import { pairMessages } from './pairMessages';

/** How the messages of a backup relate to those of the live stream. */
export interface HistoryComparison {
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
export async function compareHistories(backup: MergeInput, live: MergeInput): Promise<HistoryComparison> {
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

export function isSameMessage(a: MessageRecord, b: MessageRecord): boolean {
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
