import { setTimeout as delay } from 'node:timers/promises';
import { waitTimeoutMs } from './waitTimeout';

/**
 * Calls `body` every 50 ms until it stops throwing, and returns its result. Rethrows the last error once the shared
 * test timeout `waitTimeoutMs` has elapsed.
 */
export async function eventually<T>(body: () => Promise<T> | T): Promise<T> {
  const deadline = Date.now() + waitTimeoutMs;
  for (;;) {
    try {
      return await body();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await delay(50);
    }
  }
}
