import type { ArchivedConsumer } from '../bytes/consumerState';
import { indexByFilter } from './indexByFilter';
import { sequenceOf, type MessageRecord } from './messageSource';

/** A consumer of a restored work queue or interest stream, and what it has done since the restore. */
export interface QueueReader {
  name: string;
  /** Filter subjects. Empty for all subjects. */
  subjects: string[];
  /** The last sequence that it had passed in the backup. */
  savedSeq: number;
  /** The last sequence that it has passed now. */
  reachedSeq: number;
  /** Upper bound for its deliveries since the restore. */
  deliveries: number;
  /** Upper bound for its acknowledgments since the restore. */
  acknowledgments: number;
}

export interface RemovalCounts {
  /** Number of the archive's missing messages that the consumers account for. */
  finished: number;
  /** Number of the missing messages that no consumer was owed in the backup. Failed jobs are among them. */
  unneeded: number;
  /** Number of the unneeded messages that the archive marks as failed jobs. */
  failed: number;
  /** Number of deliveries that remain for newer messages. */
  unusedDeliveries: number;
}

interface ReaderTally extends QueueReader {
  /** The sequences that it had delivered in the backup without an acknowledgment. */
  pending: ReadonlySet<number>;
}

/**
 * Counts the messages of an archive that a queue may have removed because no consumer is owed them. An archive can contain such
 * messages because its consumers are saved last, and because servers remove some only when they load the stream.
 *
 * A consumer also passes a message that was lost, so its position alone proves nothing. Each message uses up one of its deliveries.
 */
export class QueueRemovals {
  private readonly readers: ReaderTally[];
  private readonly findMatching: (message: MessageRecord) => readonly ReaderTally[];
  private passedCount = 0;
  private unneededCount = 0;
  private failedCount = 0;
  private readonly redelivered: ReadonlySet<number>;

  constructor(
    private readonly isWorkQueue: boolean,
    readers: readonly QueueReader[],
    archived: readonly ArchivedConsumer[],
  ) {
    const states = new Map(archived.map(({ name, state }) => [name, state]));
    this.readers = readers.map((reader) => ({
      ...reader,
      pending: new Set(states.get(reader.name)?.pending.map(({ seq }) => Number(seq))),
    }));
    this.redelivered = new Set(archived.flatMap(({ state }) => state.redelivered.map(({ seq }) => Number(seq))));
    this.findMatching = indexByFilter(this.readers, ({ subjects }) => subjects);
  }

  summarize(): RemovalCounts {
    const deficits = this.readers.map((each) => Math.max(0, -each.deliveries, -each.acknowledgments));
    // The consumers of an interest stream may have passed the same lost messages.
    const deficit = deficits.reduce((total, each) => (this.isWorkQueue ? total + each : Math.max(total, each)), 0);
    return {
      finished: Math.max(0, this.passedCount - deficit),
      unneeded: this.unneededCount,
      failed: this.failedCount,
      unusedDeliveries: this.readers.reduce((sum, each) => sum + Math.max(0, each.deliveries), 0),
    };
  }

  /** Returns whether no consumer was owed a message in the backup, so that the server may remove it. */
  isUnneeded(message: MessageRecord): boolean {
    return this.findOwed(message)?.length === 0;
  }

  /** Adds a message that the stream lacks, or may lack. */
  addMissing(message: MessageRecord): void {
    const seq = sequenceOf(message);
    const owed = this.findOwed(message);
    if (owed === undefined || owed.some(({ reachedSeq }) => reachedSeq < seq)) return;
    this.passedCount++;
    if (owed.length === 0) this.unneededCount++;
    if (owed.length === 0 && this.redelivered.has(seq)) this.failedCount++;
    for (const reader of owed) {
      reader.acknowledgments--;
      if (seq > reader.savedSeq) reader.deliveries--;
    }
  }

  /** Adds a message that the stream still has. */
  addPresent(message: MessageRecord): void {
    const seq = sequenceOf(message);
    for (const reader of this.findMatching(message))
      if (seq > reader.savedSeq && seq <= reader.reachedSeq) reader.deliveries--;
  }

  /** Returns the consumers that were owed a message in the backup, or undefined if a work queue keeps it for a future one. */
  private findOwed(message: MessageRecord): ReaderTally[] | undefined {
    const seq = sequenceOf(message);
    const matching = this.findMatching(message);
    if (this.isWorkQueue && matching.length === 0) return undefined;
    return matching.filter(({ savedSeq, pending }) => seq > savedSeq || pending.has(seq));
  }
}
