import { inParallel } from '../../util/async/inParallel';
import { Semaphore } from '../../util/async/semaphore';

/** Maximum number of objects that are read or written concurrently. */
export const maxConcurrentObjects = 32;
/** Maximum total size of the objects that are read concurrently. Their replies must fit into a small `max_pending`. */
const maxConcurrentBytes = 512 * 1024;

/** Runs work that reads one object for each item, and returns the results in order. A large object is read alone. */
export async function forEachObject<Item, Result>(
  items: readonly Item[],
  sizeOf: (item: Item) => number,
  read: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const bytes = new Semaphore(maxConcurrentBytes);
  return await inParallel(items, maxConcurrentObjects, (item) => bytes.run(() => read(item), sizeOf(item)));
}
