/** Minimum gap that counts as a suspension. A shorter gap is attributed to a busy machine. */
const minSuspensionMs = 2000;

/**
 * Detects that this thread was suspended, for example while a laptop was asleep. Nothing is received during that time,
 * so the server may have timed out. Must be polled regularly. Uses the system time, which keeps advancing during sleep.
 */
export class SuspendDetector {
  private lastCheckTime: number;
  private longestSuspensionMs = 0;

  constructor(private readonly now: () => number = Date.now) {
    this.lastCheckTime = now();
  }

  /** Returns whether the thread was suspended since the last check. */
  check(): boolean {
    const gap = this.now() - this.lastCheckTime;
    this.lastCheckTime += gap;
    if (gap < minSuspensionMs) return false;
    this.longestSuspensionMs = Math.max(this.longestSuspensionMs, gap);
    return true;
  }

  /** Discards the time since the last check, because it was spent working. */
  skipElapsed(): void {
    this.lastCheckTime = this.now();
  }

  /** Length of the longest suspension in whole seconds, or 0 if there was none. */
  get longestSuspensionSeconds(): number {
    this.check();
    return Math.round(this.longestSuspensionMs / 1000);
  }
}
