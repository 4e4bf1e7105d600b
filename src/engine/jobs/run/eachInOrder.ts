import { setImmediate } from 'node:timers/promises';
import { inOrder } from '../../config/names/feeds';

/** After so many were begun other work of the thread has its turn. */
const begunAtOnce = 250;

/**
 * Calls `body` for every stream, in their order and side by side, but for each only when those that `before` names have ended,
 * well or badly. A failure is thrown when all have ended.
 */
export async function eachInOrder<T>(
  streams: readonly T[],
  nameOf: (stream: T) => string,
  before: (stream: T) => readonly string[],
  body: (stream: T) => Promise<void>,
): Promise<void> {
  const ends = new Map<string, Promise<void>>();
  const failures: unknown[] = [];
  const run = async (stream: T) => {
    // Those that are not begun yet are in a circle with this one.
    const others = before(stream).flatMap((name) => ends.get(name) ?? []);
    if (others.length > 0) await Promise.all(others);
    await body(stream);
  };
  const all: Promise<void>[] = [];
  for (const stream of inOrder(streams, nameOf, before)) {
    const end = run(stream).catch((error: unknown) => void failures.push(error));
    ends.set(nameOf(stream), end);
    all.push(end);
    if (all.length % begunAtOnce === 0) await setImmediate();
  }
  await Promise.all(all);
  if (failures.length > 0) throw failures[0];
}
