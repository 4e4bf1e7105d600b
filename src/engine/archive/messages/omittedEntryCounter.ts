import type { Bucket, MessageFilter } from '../../model';
import { createMessageFilter } from './messageFilter';
import type { MessageRecord } from './messageSource';

/** Maximum number of names that are held in memory. */
const maxTrackedEntries = 250_000;

/** The keys or objects that have no revision up to a point in time. */
export interface OmittedEntries {
  count: number;
  /** Whether the bucket has too many entries to count them all. */
  isLowerBound: boolean;
}

/** Counts the entries that a filter selects by subject, but leaves out because all their revisions are too late. */
export class OmittedEntryCounter {
  private readonly isKeptBySubject = new Map<string, boolean>();
  private readonly isSelected: (message: MessageRecord) => boolean;
  private isLowerBound = false;

  constructor(
    private readonly kind: Bucket['kind'],
    { subjects = [] }: MessageFilter,
  ) {
    this.isSelected = createMessageFilter({ subjects });
  }

  /** Adds a message. Adding it again changes nothing. */
  add(message: MessageRecord, isKept: boolean): void {
    if (!this.isSelected(message)) return;
    const { isKeptBySubject } = this;
    const { bytes, subjectAt, subjectSize } = message;
    const subject = Buffer.from(bytes.buffer, bytes.byteOffset + subjectAt, subjectSize).toString('latin1');
    if (this.kind === 'object' && subject.split('.', 3)[2] !== 'M') return;
    const wasKept = isKeptBySubject.get(subject);
    if (wasKept === undefined && isKeptBySubject.size >= maxTrackedEntries) this.isLowerBound ||= !isKept;
    else isKeptBySubject.set(subject, isKept || wasKept === true);
  }

  summarize(): OmittedEntries {
    return {
      count: [...this.isKeptBySubject.values()].filter((isKept) => !isKept).length,
      isLowerBound: this.isLowerBound,
    };
  }
}
