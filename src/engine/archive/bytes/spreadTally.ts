import type { MessageDistribution, StreamConfig } from '../../model';
import { MessageParts } from './messageParts';
import { SubjectCounts } from './subjectCounts';

/** Collects the statistics needed to predict which messages of an archive a stream's limits would remove. */
export class SpreadTally {
  readonly parts = new MessageParts();
  /** Message counts by subject. Collected only if there is a per-subject limit, because counting costs time. */
  readonly subjects: SubjectCounts | undefined;
  /** Maximum number of messages per subject, or Infinity if there is no limit. */
  readonly maxMessagesPerSubject: number;

  /** @param restoreConfig The configuration that the restore will send. */
  constructor(restoreConfig: Pick<StreamConfig, 'max_msgs_per_subject'>) {
    const limit = Number(restoreConfig.max_msgs_per_subject ?? 0);
    this.maxMessagesPerSubject = limit > 0 ? limit : Infinity;
    this.subjects = limit > 0 ? new SubjectCounts() : undefined;
  }

  /**
   * Returns the distribution of the messages over time, and how many of them exceed the per-subject limit.
   *
   * @param liveCounts Number of live messages in each part, if some messages were deleted after being added.
   * @param exactCountAboveLimit Exact number of messages over the per-subject limit, if known. Overrides the count collected here.
   */
  summarize(liveCounts?: readonly number[], exactCountAboveLimit?: number): MessageDistribution {
    const totalCounts = this.parts.countsPerPart();
    const exact =
      this.subjects?.isExact !== false &&
      (liveCounts ?? totalCounts).every((messages, at) => messages === totalCounts[at]);
    const countedExcess = { messages: this.subjects?.countAboveLimit(this.maxMessagesPerSubject) ?? 0, exact };
    return {
      parts: this.parts.parts(liveCounts ?? totalCounts),
      abovePerSubject:
        exactCountAboveLimit === undefined ? countedExcess : { messages: exactCountAboveLimit, exact: true },
    };
  }
}
