import type { CopyOrder } from '../../../backupSet/location/location';
import { inParallel } from '../../../util/async/inParallel';
import { Semaphore } from '../../../util/async/semaphore';

/** Total size of the sets that are copied concurrently. A larger set is copied alone, because latency hardly affects it. */
const maxBytesInFlight = 64 * 1024 * 1024;

/**
 * Copies the sets of a chain concurrently, but lets each appear in the target only after all older ones. After a failure,
 * the older copies finish, and no newer one is listed.
 *
 * @param sets The sets, oldest first.
 * @param limit Maximum number of concurrent copies.
 * @throws The error of the oldest copy that has failed.
 */
export async function copyInOrder<T extends { bytes: number }, R>(
  sets: readonly T[],
  limit: number,
  copy: (set: T, order: CopyOrder) => Promise<R>,
): Promise<R[]> {
  const capacity = new Semaphore(maxBytesInFlight);
  const stages = sets.map(() => ({ written: Promise.withResolvers<void>(), listed: Promise.withResolvers<void>() }));
  let failure: { index: number; error: unknown } | undefined;

  async function copyOne(set: T, index: number): Promise<R> {
    const { written, listed } = stages[index]!;
    const assertNoOlderFailure = () => {
      if (failure !== undefined && failure.index < index) throw failure.error;
    };
    const order: CopyOrder = {
      async awaitOlderFiles() {
        await stages[index - 1]?.written.promise;
        assertNoOlderFailure();
        written.resolve();
      },
      async list(step) {
        await stages[index - 1]?.listed.promise;
        assertNoOlderFailure();
        await step();
        listed.resolve();
      },
    };
    try {
      assertNoOlderFailure();
      const result = await copy(set, order);
      // A copy that already existed has not waited yet, and the newer ones wait only for their predecessor.
      await stages[index - 1]?.listed.promise;
      return result;
    } catch (error) {
      if (failure === undefined || index < failure.index) failure = { index, error };
      throw error;
    } finally {
      written.resolve();
      listed.resolve();
    }
  }

  const copies = inParallel(sets, limit, (set, index) => capacity.run(() => copyOne(set, index), set.bytes));
  return await copies.catch((error: unknown) => {
    throw failure?.error ?? error;
  });
}
