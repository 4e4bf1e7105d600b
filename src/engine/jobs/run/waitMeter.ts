import type { Emit, RunProgress, Wait } from '../../progress';

/** Time without other progress after which a run counts as waiting, and the interval between its reports. */
const reportIntervalMs = 1000;

const noProgress = { streamsDone: 0, streamsTotal: 1, bytes: 0, total: 0 };

export type StreamWait = Pick<Wait, 'reason' | 'usualSeconds'> & { stream: string };

/** Reports what the streams of an operation are waiting for, while nothing else makes progress. */
export class WaitMeter {
  /** The start of each wait on the `performance.now()` clock. */
  private readonly startTimes = new Map<StreamWait, number>();
  private latest: RunProgress | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(private readonly emit: Emit) {}

  recordProgress(progress: RunProgress): void {
    this.latest = progress;
    this.timer?.refresh();
  }

  async track<T>(wait: StreamWait, work: Promise<T>): Promise<T> {
    this.startTimes.set(wait, performance.now());
    this.timer ??= setInterval(() => this.report(), reportIntervalMs);
    try {
      return await work;
    } finally {
      this.startTimes.delete(wait);
      if (this.startTimes.size === 0) {
        clearInterval(this.timer);
        this.timer = undefined;
      }
    }
  }

  /** Reports the wait that is expected to end last, with all streams that wait for the same reason. */
  private report(): void {
    const now = performance.now();
    const waits = [...this.startTimes].map(([wait, start]) => ({ ...wait, seconds: (now - start) / 1000 }));
    const { reason, seconds, usualSeconds } = waits.reduce((last, each) =>
      each.usualSeconds - each.seconds > last.usualSeconds - last.seconds ? each : last,
    );
    const progress: RunProgress = {
      ...(this.latest ?? noProgress),
      phase: 'recover',
      bytesPerSecond: 0,
      active: waits.filter((each) => each.reason === reason).map(({ stream }) => stream),
      wait: { reason, seconds, usualSeconds },
    };
    delete progress.secondsLeft;
    this.emit({ kind: 'progress', progress });
  }
}
