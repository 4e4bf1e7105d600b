import { setImmediate } from 'node:timers/promises';
import { sortByDependencies } from '../../config/names/origins';

/** Number of streams to start before yielding to the event loop. */
const startsPerYield = 250;

/**
 * Calls `body` for all streams concurrently, in dependency order. Each call waits until the calls for the streams named
 * by `dependenciesOf` have settled. The first failure is thrown after all calls have settled.
 */
export async function runInDependencyOrder<T>(
  streams: readonly T[],
  nameOf: (stream: T) => string,
  dependenciesOf: (stream: T) => readonly string[],
  body: (stream: T) => Promise<void>,
): Promise<void> {
  const completionsByName = new Map<string, Promise<void>>();
  const failures: unknown[] = [];
  const run = async (stream: T) => {
    // A dependency that has not started yet forms a cycle with this stream, so it is not awaited.
    const dependencies = dependenciesOf(stream).flatMap((name) => completionsByName.get(name) ?? []);
    if (dependencies.length > 0) await Promise.all(dependencies);
    await body(stream);
  };
  const completions: Promise<void>[] = [];
  for (const stream of sortByDependencies(streams, nameOf, dependenciesOf)) {
    const completion = run(stream).catch((error: unknown) => void failures.push(error));
    completionsByName.set(nameOf(stream), completion);
    completions.push(completion);
    if (completions.length % startsPerYield === 0) await setImmediate();
  }
  await Promise.all(completions);
  if (failures.length > 0) throw failures[0];
}
