import { Turns } from './turns';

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
  const answers = new Array<R>(items.length);
  const turns = new Turns();
  let next = 0;
  const work = async () => {
    try {
      for (let index = next++; index < items.length; index = next++) {
        answers[index] = await body(items[index] as T, index);
        if (next < items.length) await turns.next();
      }
    } catch (error) {
      next = items.length;
      throw error;
    }
  };
  const ends = await Promise.allSettled(Array.from({ length: Math.min(limit, items.length) }, work));
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
  return answers;
}
