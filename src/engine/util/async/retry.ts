import { setTimeout as delay } from 'node:timers/promises';
import { raceWithAbort } from './abort';

interface DelayOptions {
  /** Pause before the next attempt, in milliseconds, or a function of the number of attempts so far. */
  delayMs: number | ((attempts: number) => number);
  /**
   * Signal that interrupts the delay between attempts with a `cancelled` error. `what` names the operation in the error
   * message.
   */
  abort?: { signal: AbortSignal; what: string };
  /**
   * Signal that ends the delay between attempts early without an error, for a caller that reports its last result after
   * a cancellation.
   */
  wake?: AbortSignal;
}

interface PollOptions<T> extends DelayOptions {
  /**
   * Returns whether polling stops with this result, either because it is the expected result or because the caller's
   * deadline has passed.
   */
  isDone: (result: T) => boolean | Promise<boolean>;
}

interface RetryOptions extends DelayOptions {
  /** Returns whether to try again after this error. It must limit the time or the number of attempts. */
  shouldRetry: (error: unknown, attempts: number) => boolean | Promise<boolean>;
}

/**
 * Calls `read` repeatedly until `isDone` accepts its result, and returns that result. An error from `read` ends the
 * polling.
 */
export async function poll<T>(read: () => Promise<T>, options: PollOptions<T>): Promise<T> {
  for (let attempts = 1; ; attempts += 1) {
    const result = await read();
    if (await options.isDone(result)) return result;
    await pause(options, attempts);
  }
}

/**
 * Calls `work` until it succeeds or `shouldRetry` returns false.
 *
 * @throws The error of the last attempt.
 */
export async function retry<T>(work: () => Promise<T>, options: RetryOptions): Promise<T> {
  for (let attempts = 1; ; attempts += 1) {
    try {
      return await work();
    } catch (error) {
      if (!(await options.shouldRetry(error, attempts))) throw error;
    }
    await pause(options, attempts);
  }
}

async function pause({ delayMs, abort, wake }: DelayOptions, attempts: number): Promise<void> {
  const ms = typeof delayMs === 'number' ? delayMs : delayMs(attempts);
  const delayElapsed = delay(ms, undefined, { signal: wake }).catch(() => undefined);
  await raceWithAbort(delayElapsed, abort?.signal, abort?.what ?? '');
}
