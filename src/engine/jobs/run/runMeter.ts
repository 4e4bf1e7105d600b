import { RateLimiter, type Phase, type RunProgress, type TransferProgress } from '../../progress';

/** Length of the sliding window for the transfer rate, in milliseconds. */
const rateWindowMs = 5000;

/** Weight that each stream has besides its size: about the bytes that can be transferred while an empty stream is processed. */
const overheadBytesPerStream = 256 * 1024;

/** Highest fraction while a stream is unfinished. A live stream can grow, and each is checked after its last byte. */
export const maxUnfinishedFraction = 0.99;

/** Returns a stream's weight in the completed fraction of a run. */
export function weightOf(expectedBytes: number): number {
  return expectedBytes + overheadBytesPerStream;
}

interface StreamProgress {
  bytes: number;
  total: number;
  weight: number;
  doneWeight: number;
}

const noProgress: Readonly<StreamProgress> = { bytes: 0, total: 0, weight: 0, doneWeight: 0 };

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
  private readonly totals: StreamProgress = { ...noProgress };
  private readonly passes: readonly [Phase, ...Phase[]];
  private phase: Phase;

  /**
   * Creates a meter for a known set of streams.
   *
   * @param phases The first phase, or all phases in which each stream's bytes are counted again from zero.
   * @param expected Expected size of each stream in bytes, or 0 if unknown.
   */
  constructor(
    phases: Phase | readonly [Phase, ...Phase[]],
    expected: Iterable<readonly [stream: string, bytes: number]>,
    private readonly now: () => number = () => performance.now(),
  ) {
    this.passes = typeof phases === 'string' ? [phases] : phases;
    this.phase = this.passes[0];
    for (const [stream, total] of expected)
      this.setStreamProgress(stream, { ...noProgress, total, weight: weightOf(total) });
  }

  report(progress: TransferProgress): RunProgress {
    this.phase = progress.phase;
    this.active.add(progress.stream);
    // A live stream may have grown since its size was queried.
    const total = Math.max(progress.total, progress.bytes);
    const weight = this.progressByStream.get(progress.stream)?.weight ?? weightOf(total);
    const donePasses = Math.max(0, this.passes.indexOf(progress.phase)) + progress.bytes / Math.max(1, total);
    const doneWeight = Math.floor((weight * donePasses) / this.passes.length);
    this.setStreamProgress(progress.stream, { bytes: progress.bytes, total, weight, doneWeight });
    return this.current();
  }

  /** Marks a stream as finished, successfully or not, and removes its untransferred bytes from the total. */
  end(stream: string): RunProgress {
    this.finishedCount += 1;
    this.active.delete(stream);
    const { bytes, weight } = this.progressByStream.get(stream) ?? noProgress;
    this.setStreamProgress(stream, { bytes, total: bytes, weight, doneWeight: weight });
    return this.current();
  }

  current(): RunProgress {
    const { bytes, total, weight, doneWeight } = this.totals;
    const isFinished = this.finishedCount >= this.progressByStream.size;
    const fraction = isFinished ? 1 : Math.min(maxUnfinishedFraction, doneWeight / weight);
    const rate = this.sampleRate(bytes);
    const bytesPerSecond = rate.bytes;
    // Small streams take a fixed server time each, regardless of their size.
    const secondsLeftByStreamCount = rate.done > 0 ? (this.progressByStream.size - this.finishedCount) / rate.done : 0;
    const secondsLeft = Math.max((total - bytes) / bytesPerSecond, secondsLeftByStreamCount);
    return {
      phase: this.phase,
      ...((total > 0 || this.finishedCount > 0) && { fraction }),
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
    const before = this.progressByStream.get(stream) ?? noProgress;
    for (const key of ['bytes', 'total', 'weight', 'doneWeight'] as const)
      this.totals[key] += streamProgress[key] - before[key];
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
