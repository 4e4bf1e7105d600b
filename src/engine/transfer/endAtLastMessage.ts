import type { ArchivedConsumer } from '../archive/bytes/consumerState';
import type { MessageRecord, SequenceBounds, MessageBatches } from '../archive/messages/messageSource';
import type { LastMessage, StreamContent } from '../archive/write/streamContent';
import type { SequencePair } from '../model';
import { minBigint } from '../util/bigintBounds';

/**
 * Returns the last message that `isKept` accepts, or undefined if there is none.
 *
 * @param ranges The ranges to read, in ascending order. They are read from the end.
 */
export async function findLastKeptMessage(
  ranges: readonly SequenceBounds[],
  read: (range: SequenceBounds) => MessageBatches,
  isKept: (message: MessageRecord) => boolean = () => true,
): Promise<LastMessage | undefined> {
  let last: LastMessage | undefined;
  for (const range of ranges.toReversed()) {
    for await (const batch of read(range)) {
      const message = batch.findLast(isKept);
      if (message !== undefined) last = { seq: message.seq, nanoseconds: message.nanoseconds };
    }
    if (last !== undefined) break;
  }
  return last;
}

/** Returns content that ends with its last message, so that the later sequences are used again. Its consumers deliver those too. */
export function endAtLastMessage(content: StreamContent, last: LastMessage | undefined): StreamContent {
  if (last === undefined) return content;
  return { ...content, last, consumers: content.consumers.map((each) => limitConsumer(each, last.seq)) };
}

/** Returns a consumer whose position is not after a sequence. */
export function limitConsumer({ state, ...consumer }: ArchivedConsumer, lastSeq: bigint): ArchivedConsumer {
  const limit = (position: SequencePair) => ({ ...position, stream: minBigint(position.stream, lastSeq) });
  return { ...consumer, state: { ...state, delivered: limit(state.delivered), ackFloor: limit(state.ackFloor) } };
}
