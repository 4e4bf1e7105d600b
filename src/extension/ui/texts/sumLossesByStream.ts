import type { Confirmation, MessagesAtStake } from '../../../engine';

/** The messages that planned changes delete from one stream. */
export interface StreamLoss extends Pick<MessagesAtStake, 'messages' | 'exact'> {
  stream: string;
  /** Reasons why the messages are deleted, one for each planned change. */
  reasons: string[];
}

/**
 * Totals the deleted messages by stream. A stream can lose messages through its own change and through changes to its
 * consumers, but is reported and confirmed only once.
 */
export function sumLossesByStream(confirmations: readonly Confirmation[]): StreamLoss[] {
  const losses = new Map<string, StreamLoss>();
  for (const { stream, deletes } of confirmations) {
    if (deletes === undefined) continue;
    const loss = losses.get(stream) ?? { stream, messages: 0, exact: true, reasons: [] };
    loss.messages += deletes.messages;
    loss.exact &&= deletes.exact;
    loss.reasons.push(deletes.reason);
    losses.set(stream, loss);
  }
  return [...losses.values()];
}
