/** Maximum fraction of time spent on the work when something is known to have changed. */
export const largestShare = 1 / 25;
/** Target fraction of time spent on the work when nothing is known to have changed. The work still runs eventually. */
const idleShare = 1 / 250;
const longestIdleMs = 60_000;

/** Throttles repeated, potentially expensive work so that it takes only a small fraction of the time. */
export class Pace {
  private ended = -Infinity;
  private took = 0;

  /**
   * Returns whether enough time has passed to run the work again.
   *
   * @param changed Whether something is known to have changed.
   */
  isDue(changed: boolean): boolean {
    const least = this.took / largestShare;
    const wait = changed ? least : Math.max(least, Math.min(this.took / idleShare, longestIdleMs));
    return performance.now() - this.ended >= wait;
  }

  async spend<T>(work: () => Promise<T>): Promise<T> {
    const began = performance.now();
    try {
      return await work();
    } finally {
      this.ended = performance.now();
      this.took = this.ended - began;
    }
  }
}
