import { RateLimiter, type Phase, type RunProgress } from '../../progress';

const progressIntervalMs = 100;

/** Reports the progress of a run that counts streams instead of bytes. */
export class StreamCountMeter {
  private done = 0;
  private readonly limiter: RateLimiter<RunProgress>;

  constructor(
    private readonly phase: Phase,
    private readonly total: number,
    emit: (progress: RunProgress) => void,
  ) {
    this.limiter = new RateLimiter(emit, progressIntervalMs);
  }

  /** Records one finished stream. */
  recordStreamDone(): void {
    this.done += 1;
    const { phase, done, total } = this;
    this.limiter.push({
      phase,
      fraction: done / total,
      streamsDone: done,
      streamsTotal: total,
      bytes: 0,
      total: 0,
      bytesPerSecond: 0,
      active: [],
    });
    if (done === total) this.limiter.flush();
  }
}
