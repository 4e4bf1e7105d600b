/**
 * Runs a task without overlap. All requests that arrive during a run are merged into one follow-up run, which sees
 * every earlier change.
 */
export class CoalescingRunner {
  private isRunning = false;
  private isRunRequested = false;

  /**
   * Runs `body`, or schedules a follow-up run and returns immediately if a run is in progress.
   *
   * @throws Any error from `body`, but only to the caller that started the run.
   */
  async run(body: () => Promise<void>): Promise<void> {
    this.isRunRequested = true;
    if (this.isRunning) return;
    this.isRunning = true;
    try {
      while (this.isRunRequested) {
        this.isRunRequested = false;
        await body();
      }
    } finally {
      this.isRunning = false;
    }
  }
}
