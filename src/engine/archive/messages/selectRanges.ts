import type { SequenceRange } from '../../model';
import { containsRange } from '../../util/sequenceRanges';
import type { MessageRecord } from './messageRecord';
import type { MessageBatches } from './messageSource';

/** Yields the messages whose sequences are in `ranges`. */
export async function* selectRanges(messages: MessageBatches, ranges: readonly SequenceRange[]): MessageBatches {
  const seqOf = ({ seqHigh, seqLow }: MessageRecord) => seqHigh * 0x1_0000_0000 + seqLow;
  for await (const batch of messages) {
    const isContained = batch.length > 0 && containsRange(ranges, seqOf(batch[0]!), seqOf(batch.at(-1)!));
    yield isContained ? batch : batch.filter((message) => containsRange(ranges, seqOf(message)));
  }
}
