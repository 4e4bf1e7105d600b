import { sequenceOf, type MessageBatches, type MessageRecord } from '../messages/messageSource';

/** Reads batches one message at a time, with a promise only for each batch. */
class MessageCursor {
  private readonly batches: AsyncIterator<readonly MessageRecord[]>;
  private batch: readonly MessageRecord[] = [];
  private index = 0;
  private hasEnded = false;

  constructor(batches: MessageBatches) {
    this.batches = batches[Symbol.asyncIterator]();
  }

  /** The next message. Undefined at the end, and while {@link needsBatch} is true. */
  get current(): MessageRecord | undefined {
    return this.batch[this.index];
  }

  get needsBatch(): boolean {
    return this.index >= this.batch.length && !this.hasEnded;
  }

  advance(): void {
    this.index++;
  }

  /** Reads the next batch if one is needed. This invalidates the earlier messages. */
  async fill(): Promise<void> {
    while (this.needsBatch) {
      const next = await this.batches.next();
      this.hasEnded = next.done === true;
      this.batch = next.done === true ? [] : next.value;
      this.index = 0;
    }
  }

  async close(): Promise<void> {
    await this.batches.return?.();
  }
}

/** The next message of each of two sources. Both are present only if they have the same key. */
type MessagePair = [MessageRecord | undefined, MessageRecord | undefined];

/** Yields the messages of two sources in the order of a key, by which each source must already be sorted. */
export async function* pairMessages(
  first: MessageBatches,
  second: MessageBatches,
  keyOf: (message: MessageRecord) => number = sequenceOf,
): AsyncGenerator<MessagePair[], void> {
  const left = new MessageCursor(first);
  const right = new MessageCursor(second);
  try {
    for (;;) {
      await left.fill();
      await right.fill();
      const pairs: MessagePair[] = [];
      while (!left.needsBatch && !right.needsBatch) {
        const a = left.current;
        const b = right.current;
        if (a === undefined && b === undefined) return;
        const order = a === undefined ? 1 : b === undefined ? -1 : keyOf(a) - keyOf(b);
        pairs.push([order <= 0 ? a : undefined, order >= 0 ? b : undefined]);
        if (order <= 0) left.advance();
        if (order >= 0) right.advance();
      }
      yield pairs;
    }
  } finally {
    await left.close();
    await right.close();
  }
}
