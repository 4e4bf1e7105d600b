import { setImmediate } from 'node:timers/promises';
import { sortByDependencies } from '../../config/names/feeds';

/** Number of streams to start before yielding to the event loop. */
const startsPerYield = 250;

/**
 * Calls `body` for all streams concurrently, in dependency order. Each call waits until the calls for the streams named
 * by `dependenciesOf` have settled. The first failure is thrown after all calls have settled.
 */
export async function eachInOrder<T>(
  streams: readonly T[],
  nameOf: (stream: T) => string,
  dependenciesOf: (stream: T) => readonly string[],
  body: (stream: T) => Promise<void>,
): Promise<void> {
  const ends = new Map<string, Promise<void>>();
  const failures: unknown[] = [];
  const run = async (stream: T) => {
    // A dependency that has not started yet forms a cycle with this stream, so it is not awaited.
    const others = dependenciesOf(stream).flatMap((name) => ends.get(name) ?? []);
    if (others.length > 0) await Promise.all(others);
    await body(stream);
  };
  const all: Promise<void>[] = [];
  for (const stream of sortByDependencies(streams, nameOf, dependenciesOf)) {
    const end = run(stream).catch((error: unknown) => void failures.push(error));
    ends.set(nameOf(stream), end);
    all.push(end);
    if (all.length % startsPerYield === 0) await setImmediate();
  }
  await Promise.all(all);
  if (failures.length > 0) throw failures[0];
}
