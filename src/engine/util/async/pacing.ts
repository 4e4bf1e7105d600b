import { setImmediate } from 'node:timers/promises';

/** Time in milliseconds that work may run before it yields to the event loop. */
const timeSliceMs = 8;

/**
 * Yields to the event loop every few milliseconds during long-running work. The first call always yields, because the
 * preceding work may also have been long.
 */
export class EventLoopYielder {
  private sliceStart = -Infinity;
  private pause: Promise<void> | undefined;

  /**
   * Yields if the time slice is used up. Call it between short units of work. Concurrent callers share one time slice.
   */
  async yieldIfDue(): Promise<void> {
    if (performance.now() - this.sliceStart < timeSliceMs) return;
    this.pause ??= setImmediate().then(() => {
      this.pause = undefined;
      this.sliceStart = performance.now();
    });
    await this.pause;
  }
}

/** Maps a potentially large number of items with `body`, and yields to the event loop periodically. */
export async function mapYielding<T, R>(items: Iterable<T>, body: (item: T) => R): Promise<R[]> {
  const yielder = new EventLoopYielder();
  const results: R[] = [];
  for (const item of items) {
    await yielder.yieldIfDue();
    results.push(body(item));
  }
  return results;
}

/**
 * Calls `body` for every item, at most `limit` concurrently, and returns the results in item order. After a failure, no
 * new item is started, and the error is thrown once the running calls have settled. Yields to the event loop regularly,
 * even if thousands of calls resolve without I/O.
 */
export async function inParallel<T, R>(
  items: readonly T[],
  limit: number,
  body: (item: T, index: number) => Promise<R>,
): Promise<R[]> {
  const results = new Array<R>(items.length);
  const yielder = new EventLoopYielder();
  let nextIndex = 0;
  const processItems = async () => {
    try {
      for (let index = nextIndex++; index < items.length; index = nextIndex++) {
        results[index] = await body(items[index] as T, index);
        if (nextIndex < items.length) await yielder.yieldIfDue();
      }
    } catch (error) {
      nextIndex = items.length;
      throw error;
    }
  };
  const outcomes = await Promise.allSettled(Array.from({ length: Math.min(limit, items.length) }, processItems));
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  return results;
}
