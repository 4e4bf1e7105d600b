/**
 * Maximum fraction of time spent on throttled work, such as listing streams, when the data is known to have changed.
 */
export const maxDutyCycle = 1 / 25;
/** Target fraction of time spent on throttled work when no change is known. The work still runs eventually. */
const idleDutyCycle = 1 / 250;
const maxIdleDelayMs = 60_000;

/** Throttles repeated, potentially expensive work so that it takes only a small fraction of the time. */
export class DutyCycleThrottle {
  private lastEndTime = -Infinity;
  private lastDurationMs = 0;

  /**
   * Returns whether enough time has passed to run the work again.
   *
   * @param hasChanged Whether something is known to have changed.
   */
  isDue(hasChanged: boolean): boolean {
    const minDelayMs = this.lastDurationMs / maxDutyCycle;
    const wait = hasChanged
      ? minDelayMs
      : Math.max(minDelayMs, Math.min(this.lastDurationMs / idleDutyCycle, maxIdleDelayMs));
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
