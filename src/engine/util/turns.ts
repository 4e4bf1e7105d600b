import { setImmediate } from 'node:timers/promises';

/** How long work goes on before other work of the thread has its turn, in ms. */
const turnMs = 8;

/**
 * For long work on a thread that others need: gives them their turn every few milliseconds, and at first, since what was
 * done right before it may have been long too.
 */
export class Turns {
  private begin = -Infinity;
  private pause: Promise<void> | undefined;

  /** To be called between two pieces of work, each of which is short. Those that work side by side share one turn. */
  async next(): Promise<void> {
    if (performance.now() - this.begin < turnMs) return;
    this.pause ??= setImmediate().then(() => {
      this.pause = undefined;
      this.begin = performance.now();
    });
    await this.pause;
  }
}

/** Calls `body` for each of what may be thousands of items, and lets other work of the thread have its turn meanwhile. */
export async function inTurns<T, R>(items: Iterable<T>, body: (item: T) => R): Promise<R[]> {
  const turns = new Turns();
  const results: R[] = [];
  for (const item of items) {
    await turns.next();
    results.push(body(item));
  }
  return results;
}
