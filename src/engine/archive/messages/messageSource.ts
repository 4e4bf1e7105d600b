import type { MessageRecord } from './messageRecord';

/**
 * Messages in ascending sequence order. They come in batches because one promise per message would dominate the run
 * time. A batch may be valid only until the next one is requested.
 */
export type MessageBatches = AsyncIterable<readonly MessageRecord[]>;

/** Starts a new pass over the same messages on each call, so that they can be reread instead of buffered. */
export type MessageSource = () => MessageBatches;

/** The sequences from `firstSeq` to `lastSeq`, including both. */
export interface SequenceBounds {
  firstSeq: bigint;
  lastSeq: bigint;
}

/** Yields the messages that `keep` accepts. */
export async function* filterMessages(
  messages: MessageBatches,
  keep: (message: MessageRecord) => boolean,
): AsyncGenerator<MessageRecord[], void> {
  for await (const batch of messages) yield batch.filter(keep);
}

export async function forEachMessage(messages: MessageBatches, visit: (message: MessageRecord) => void): Promise<void> {
  for await (const batch of messages) for (const message of batch) visit(message);
}
