import type { Phase, RunProgress, TransferProgress } from '../../progress';

/** Length of the sliding window for the transfer rate, in milliseconds. */
const rateWindowMs = 5000;

interface StreamProgress {
  bytes: number;
  total: number;
}

/** The progress of the run at one point in time. */
interface ProgressSample {
  at: number;
  bytes: number;
  done: number;
}

/** Combines the progress of several transfers into the percentage, rate and remaining time of the whole run. */
export class RunMeter {
  private readonly progressByStream = new Map<string, StreamProgress>();
  private readonly active = new Set<string>();
  private readonly samples: ProgressSample[] = [];
  private finishedCount = 0;
  /**
   * Transferred and expected bytes summed over all streams. The sums are updated incrementally, because a run can have
   * thousands of streams.
   */
  private readonly totals: StreamProgress = { bytes: 0, total: 0 };
  private phase: Phase;

  /**
   * Creates a meter for a known set of streams.
   *
   * @param expected Expected size of each stream in bytes, or 0 if unknown.
   */
  constructor(
    phase: Phase,
    expected: Iterable<readonly [stream: string, bytes: number]>,
    private readonly now: () => number = () => performance.now(),
  ) {
    this.phase = phase;
    for (const [stream, total] of expected) this.setStreamProgress(stream, { bytes: 0, total });
  }

  report(progress: TransferProgress): RunProgress {
    this.phase = progress.phase;
    this.active.add(progress.stream);
    // A live stream may have grown since its size was queried.
    this.setStreamProgress(progress.stream, { bytes: progress.bytes, total: Math.max(progress.total, progress.bytes) });
    return this.current();
  }

  /** Marks a stream as finished, successfully or not, and removes its untransferred bytes from the total. */
  end(stream: string): RunProgress {
    this.finishedCount += 1;
    this.active.delete(stream);
    const { bytes } = this.progressByStream.get(stream) ?? { bytes: 0 };
    this.setStreamProgress(stream, { bytes, total: bytes });
    return this.current();
  }

  current(): RunProgress {
    const { bytes, total } = this.totals;
    const rate = this.sampleRate(bytes);
    const bytesPerSecond = rate.bytes;
    // Small streams take a fixed server time each, regardless of their size.
    const secondsLeftByStreamCount = rate.done > 0 ? (this.progressByStream.size - this.finishedCount) / rate.done : 0;
    const secondsLeft = Math.max((total - bytes) / bytesPerSecond, secondsLeftByStreamCount);
    return {
      phase: this.phase,
      streamsDone: this.finishedCount,
      streamsTotal: this.progressByStream.size,
      bytes,
      total,
      bytesPerSecond,
      ...(bytesPerSecond > 0 && total > 0 ? { secondsLeft } : {}),
      active: [...this.active],
    };
  }

  private setStreamProgress(stream: string, streamProgress: StreamProgress): void {
    const before = this.progressByStream.get(stream) ?? { bytes: 0, total: 0 };
    this.totals.bytes += streamProgress.bytes - before.bytes;
    this.totals.total += streamProgress.total - before.total;
    this.progressByStream.set(stream, streamProgress);
  }

  /** Records the current progress and returns the bytes and streams completed per second over the sliding window. */
  private sampleRate(bytes: number): Omit<ProgressSample, 'at'> {
    const at = this.now();
    const done = this.finishedCount;
    this.samples.push({ at, bytes, done });
    while (this.samples.length > 2 && at - (this.samples[0]?.at ?? at) > rateWindowMs) this.samples.shift();
    const oldest = this.samples[0] ?? { at, bytes, done };
    const seconds = (at - oldest.at) / 1000;
    if (seconds < 0.2) return { bytes: 0, done: 0 };
    return { bytes: Math.max(0, (bytes - oldest.bytes) / seconds), done: (done - oldest.done) / seconds };
  }
}
