import { inParallel } from '../../util/async/inParallel';
import { Semaphore } from '../../util/async/semaphore';

/** Maximum number of objects that are read or written concurrently. */
export const maxConcurrentObjects = 32;
/**
 * Maximum total size of those objects. The replies must fit into a small `max_pending`, and must cross a 0.5 Mbit/s network
 * before the server drops the client after 10 s.
 */
export const maxConcurrentObjectBytes = 256 * 1024;

/** Runs work that reads one object for each item, and returns the results in order. A large object is read alone. */
export async function forEachObject<Item, Result>(
  items: readonly Item[],
  sizeOf: (item: Item) => number,
  read: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const bytes = new Semaphore(maxConcurrentObjectBytes);
  return await inParallel(items, maxConcurrentObjects, (item) => bytes.run(() => read(item), sizeOf(item)));
}
