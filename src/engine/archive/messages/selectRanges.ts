import type { SequenceRange } from '../../model';
import { containsRange } from '../../util/sequenceRanges';
import { sequenceOf } from './messageRecord';
import type { MessageBatches } from './messageSource';

/** Yields the messages whose sequences are in `ranges`. */
export async function* selectRanges(messages: MessageBatches, ranges: readonly SequenceRange[]): MessageBatches {
  for await (const batch of messages) {
    const isContained = batch.length > 0 && containsRange(ranges, sequenceOf(batch[0]!), sequenceOf(batch.at(-1)!));
    yield isContained ? batch : batch.filter((message) => containsRange(ranges, sequenceOf(message)));
  }
}
