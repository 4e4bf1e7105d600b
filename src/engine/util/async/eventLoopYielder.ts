import { setImmediate } from 'node:timers/promises';
import { addToGroups } from '../addToGroups';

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

/** Groups a potentially large number of items like `Map.groupBy`, and yields to the event loop periodically. */
export async function groupYielding<T, K>(items: Iterable<T>, keyOf: (item: T) => K): Promise<Map<K, T[]>> {
  const groups = new Map<K, T[]>();
  await mapYielding(items, (item) => addToGroups([item], keyOf, groups));
  return groups;
}
