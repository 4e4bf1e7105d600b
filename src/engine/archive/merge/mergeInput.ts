import { BackupError, type ErrorDetails } from '../../errors';
import type { SequenceRange, StreamConfig } from '../../model';
import { appendRange } from '../../util/sequenceRanges';
import { SequenceSet } from '../bytes/sequenceSet';
import {
  filterMessages,
  forEachMessage,
  sequenceOf,
  type MessageBatches,
  type MessageRecord,
  type Sequenced,
} from '../messages/messageSource';

const maxListedRanges = 10;

/** One of the two archives of a merge. Its sequences are safe integers. */
export interface MergeInput {
  config: StreamConfig;
  lastSeq: number;
  /** Time of the newest message that the stream is known to have stored, as `timestampOf` returns it. */
  endTime: number;
  /** Present if a mirror continues a backup: the last sequence of that backup, and the first sequence and the number of the later messages. */
  tail?: { after: number; first: number; count: number };
  /** Starts a pass over the messages from `first` to `last`, including both. Default: all. */
  read(first?: number, last?: number): MessageBatches;
}

/** Some of the messages of an archive, in about one bit for each. Add them in ascending order. */
export class MessageSelection {
  readonly sequences = new SequenceSet();
  /** The first few ranges of sequences, for display. */
  readonly firstRanges: SequenceRange[] = [];
  count = 0;
  first = Infinity;
  last = 0;

  add(message: Sequenced): void {
    this.sequences.add(message.seqHigh, message.seqLow);
    this.last = sequenceOf(message);
    if (this.count++ === 0) this.first = this.last;
    const ranges = this.firstRanges;
    if (ranges.length < maxListedRanges || ranges.at(-1)?.[1] === this.last - 1) appendRange(ranges, this.last);
  }

  has({ seqHigh, seqLow }: Sequenced): boolean {
    return this.sequences.has(seqHigh, seqLow);
  }

  /** Starts a pass over the selected messages of `input` within a range. */
  read(input: MergeInput, first = 0, last = Infinity): MessageBatches {
    const messages = input.read(Math.max(first, this.first), Math.min(last, this.last));
    return filterMessages(messages, (message) => this.has(message));
  }

  /** Returns the selected messages of `input` that `keep` accepts. */
  async narrow(input: MergeInput, keep: (message: MessageRecord) => boolean): Promise<MessageSelection> {
    const kept = new MessageSelection();
    await forEachMessage(this.read(input), (message) => {
      if (keep(message)) kept.add(message);
    });
    return kept;
  }
}

/**
 * Returns the error for a merge that must not run.
 *
 * @param reason Clause that continues "because".
 * @param advice Sentence with an alternative. Default: a copy or a replace.
 */
export function mergeRefusedError(
  stream: string,
  reason: string,
  advice = 'Restore the backup under a new name, or replace the stream.',
  details: ErrorDetails = {},
): BackupError {
  return new BackupError('notSupported', `Stream ${stream} cannot be merged, because ${reason}. ${advice}`, details);
}
