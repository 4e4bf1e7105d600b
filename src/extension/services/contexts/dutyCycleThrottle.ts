/**
 * Maximum fraction of time spent on throttled work, such as listing streams, when the data is known to have changed.
 */
export const maxDutyCycle = 1 / 25;
/** Target fraction of time spent on throttled work when no change is known. The work still runs eventually. */
const idleDutyCycle = 1 / 250;
const maxIdleDelayMs = 60_000;
/**
 * Maximum time in milliseconds that counts as work for each listed item. A cluster's listing waits about four seconds for
 * a stream or consumer that does not respond, and that wait costs the servers nothing.
 */
const maxItemDurationMs = 10;

/** Throttles repeated, potentially expensive work so that it takes only a small fraction of the time. */
export class DutyCycleThrottle {
  private lastEndTime = -Infinity;
  private lastDurationMs = 0;

  /**
   * Returns whether enough time has passed to run the work again.
   *
   * @param hasChanged Whether something is known to have changed.
   * @param itemCount Number of items that the work lists. Default: unknown.
   */
  isDue(hasChanged: boolean, itemCount = Infinity): boolean {
    const durationMs = Math.min(this.lastDurationMs, itemCount * maxItemDurationMs);
    const minDelayMs = durationMs / maxDutyCycle;
    const wait = hasChanged ? minDelayMs : Math.max(minDelayMs, Math.min(durationMs / idleDutyCycle, maxIdleDelayMs));
    return performance.now() - this.lastEndTime >= wait;
  }

  async measure<T>(work: () => Promise<T>): Promise<T> {
    const startTime = performance.now();
    try {
      return await work();
    } finally {
      this.lastEndTime = performance.now();
      this.lastDurationMs = this.lastEndTime - startTime;
    }
  }
}
