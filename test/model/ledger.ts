import type { ObservedMessage } from './observedStream';

/** Deliveries of one message to one consumer. */
export interface Delivery {
  count: number;
  /** Whether the message was acknowledged or terminated, or has reached `max_deliver`. */
  isSettled: boolean;
}

/** Record of what the model did to a stream, which depends on neither the engine nor the server's bookkeeping. */
export interface Ledger {
  /** Base64-encoded bodies of the published messages, by sequence. */
  published: Map<number, string>;
  /** Sequences of the messages that were deleted individually. */
  deleted: Set<number>;
  /** Deliveries by consumer name and stream sequence. */
  deliveries: Map<string, Map<number, Delivery>>;
  /** Names of the consumers that existed during a purge by subject. */
  purgedBySubject: Set<string>;
  /** Configurations that the server confirmed after updates, oldest first. */
  configs: Record<string, unknown>[];
}

export function createLedger(): Ledger {
  return { published: new Map(), deleted: new Set(), deliveries: new Map(), purgedBySubject: new Set(), configs: [] };
}

/** Records the delivery of a message to a consumer, and the model's response to it. */
export function recordDelivery(
  ledger: Ledger,
  consumer: { name: string; config: Record<string, unknown> },
  seq: number,
  response: string,
): void {
  const deliveries = ledger.deliveries.get(consumer.name) ?? new Map<number, Delivery>();
  ledger.deliveries.set(consumer.name, deliveries);
  const { ack_policy: policy, max_deliver: maxDeliver } = consumer.config;
  const previous = deliveries.get(seq) ?? { count: 0, isSettled: false };
  const count = previous.count + 1;
  const isAcknowledged = policy === 'none' || response === '+ACK' || response === '+TERM';
  deliveries.set(seq, { count, isSettled: previous.isSettled || isAcknowledged || count === maxDeliver });
  if (!isAcknowledged || policy !== 'all') return;
  for (const [earlier, delivery] of deliveries) if (earlier < seq) delivery.isSettled = true;
}

/** Returns the sequences that a consumer has delivered and must still redeliver, including those of removed messages. */
export function findUnsettledSequences({ deliveries }: Ledger, consumer: string): number[] {
  return [...(deliveries.get(consumer) ?? [])].filter(([, { isSettled }]) => !isSettled).map(([seq]) => seq);
}

/** Returns whether the model published this body at this sequence. */
export function wasPublished({ published }: Ledger, { seq, data = '' }: ObservedMessage): boolean {
  return published.get(seq) === data;
}
