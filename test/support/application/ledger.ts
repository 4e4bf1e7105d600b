import assert from 'node:assert/strict';
import { eventually } from '../eventually';

/** The messages that one reader must get. */
export interface Owed {
  payloads: readonly string[];
  /** Number of further deliveries that the plan has announced. Default: 0. */
  maxRepeats?: number;
}

export function assertReceived(reader: string, received: readonly string[], { payloads, maxRepeats = 0 }: Owed): void {
  const missing = new Set(payloads);
  const repeats = received.filter((payload) => !missing.delete(payload));
  const describe = (list: string[]) =>
    `${list.length} (${list
      .slice(0, 20)
      .map((payload) => payload.slice(0, 20))
      .join()})`;
  assert.ok(missing.size === 0, `${reader} missed messages: ${describe([...missing])}`);
  assert.ok(repeats.length <= maxRepeats, `${reader} got more than ${maxRepeats} repeats: ${describe(repeats)}`);
}

/** An application's record of one stream: the acknowledged messages, and the readers that received them. */
export class Ledger {
  /** The acknowledged messages, in order. Every payload is unique. */
  readonly acknowledged: { payload: string; seq: number }[] = [];
  /** Number of writes that failed and were retried. */
  rejectedCount = 0;
  private readonly received = new Map<string, Set<string>>();

  /** Returns the function with which a reader records each payload that it receives. */
  addReader(name: string): (payload: string) => void {
    const payloads = new Set<string>();
    this.received.set(name, payloads);
    return (payload) => void payloads.add(payload);
  }

  /** Waits until `count` more messages are acknowledged. */
  async awaitWrites(count: number): Promise<void> {
    const total = this.acknowledged.length + count;
    await eventually(() => assert.ok(this.acknowledged.length >= total, 'the publisher is blocked'));
  }

  /** Waits until every reader has received the latest acknowledged message. */
  async awaitReaders(): Promise<void> {
    const latest = this.acknowledged.at(-1)?.payload ?? '';
    await eventually(() => assert.deepEqual(this.listMissed([latest]), []));
  }

  /** Returns the acknowledged payloads that are not among `kept`. */
  listLost(kept: readonly string[]): string[] {
    const found = new Set(kept);
    return this.acknowledged.map(({ payload }) => payload).filter((payload) => !found.has(payload));
  }

  /** Returns `reader: payload` for each of the payloads that a reader has not received. */
  listMissed(payloads: readonly string[]): string[] {
    return [...this.received].flatMap(([reader, received]) =>
      payloads.filter((payload) => !received.has(payload)).map((payload) => `${reader}: ${payload}`),
    );
  }

  /** Returns the sequences that were acknowledged twice. A compare-and-set cannot distinguish such messages. */
  listReusedSequences(): number[] {
    return this.acknowledged.map(({ seq }) => seq).filter((seq, index, all) => all.indexOf(seq) < index);
  }
}
