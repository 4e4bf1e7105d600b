import { EventLoopYielder } from './eventLoopYielder';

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
