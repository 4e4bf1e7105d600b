import type { MessageSpread, StreamConfig } from '../../model';
import { MessageParts } from './messageParts';
import { SubjectCounts } from './subjectCounts';

/** Collects the statistics needed to predict which messages of an archive a stream's limits would remove. */
export class SpreadTally {
  readonly parts = new MessageParts();
  /** Message counts by subject. Collected only if there is a per-subject limit, because counting costs time. */
  readonly subjects: SubjectCounts | undefined;
  /** Maximum number of messages per subject, or Infinity if there is no limit. */
  readonly perSubject: number;

  /** @param sent The configuration that the restore will send. */
  constructor(sent: Pick<StreamConfig, 'max_msgs_per_subject'>) {
    const limit = Number(sent.max_msgs_per_subject ?? 0);
    this.perSubject = limit > 0 ? limit : Infinity;
    this.subjects = limit > 0 ? new SubjectCounts() : undefined;
  }

  /**
   * @param kept Number of live messages in each part, if some messages were deleted after being added.
   * @param above Exact number of messages over the per-subject limit, if known. Overrides the count collected here.
   */
  sum(kept?: readonly number[], above?: number): MessageSpread {
    const all = this.parts.messages();
    const exact = this.subjects?.exact !== false && (kept ?? all).every((messages, at) => messages === all[at]);
    const counted = { messages: this.subjects?.above(this.perSubject) ?? 0, exact };
    return {
      parts: this.parts.parts(kept ?? all),
      abovePerSubject: above === undefined ? counted : { messages: above, exact: true },
    };
  }
}
