import { setImmediate } from 'node:timers/promises';

/** Time in milliseconds that work may run before it yields to the event loop. */
const turnMs = 8;

/**
 * Yields to the event loop every few milliseconds during long-running work. The first call always yields, because the
 * preceding work may also have been long.
 */
export class Turns {
  private begin = -Infinity;
  private pause: Promise<void> | undefined;

  /**
   * Yields if the time slice is used up. Call it between short units of work. Concurrent callers share one time slice.
   */
  async next(): Promise<void> {
    if (performance.now() - this.begin < turnMs) return;
    this.pause ??= setImmediate().then(() => {
      this.pause = undefined;
      this.begin = performance.now();
    });
    await this.pause;
  }
}

/** Maps a potentially large number of items with `body`, and yields to the event loop periodically. */
export async function inTurns<T, R>(items: Iterable<T>, body: (item: T) => R): Promise<R[]> {
  const turns = new Turns();
  const results: R[] = [];
  for (const item of items) {
    await turns.next();
    results.push(body(item));
  }
  return results;
}
