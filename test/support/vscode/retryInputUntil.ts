import { setTimeout as delay } from 'node:timers/promises';
import { waitTimeoutMs } from '../waitTimeout';

/** Delay in milliseconds before an input is repeated. The browser confirms an input only after it has processed it. */
const retryDelayMs = 10_000;

/**
 * Repeats a click or key press until it takes effect, because an input during rendering can hit a stale element. Use it
 * only for effects that VS Code produces immediately. A response from an extension can take any amount of time.
 *
 * @param act The user action. It is retried if it fails.
 * @param isDone Returns whether VS Code has reached the expected state. No further input is sent after that.
 * @param isRetryable Returns whether a failure of `act` can be temporary. Default: every failure can.
 */
export async function retryInputUntil(
  act: () => Promise<unknown>,
  isDone: () => Promise<boolean>,
  isRetryable: (error: Error) => boolean = () => true,
): Promise<void> {
  const deadline = Date.now() + waitTimeoutMs;
  let failure: Error | undefined;
  while (!(await isDone())) {
    if (Date.now() > deadline) throw failure ?? new Error(`the input had no effect: ${act.toString()}`);
    failure = await act().then(
      () => undefined,
      (error: Error) => error,
    );
    if (failure !== undefined && !isRetryable(failure)) throw failure;
    for (const end = Date.now() + retryDelayMs; failure === undefined && Date.now() < end; await delay(20)) {
      if (await isDone()) return;
    }
  }
}
