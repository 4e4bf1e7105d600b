import type { Phase, RunProgress, TransferProgress } from '../../progress';

/** Length of the sliding window for the transfer rate, in milliseconds. */
const rateWindowMs = 5000;

interface StreamProgress {
  bytes: number;
  total: number;
}

/** The progress of the run at one point in time. */
interface Sample {
  at: number;
  bytes: number;
  done: number;
}

/** Combines the progress of several transfers into the percentage, rate and remaining time of the whole run. */
export class RunMeter {
  private readonly shares = new Map<string, StreamProgress>();
  private readonly active = new Set<string>();
  private readonly samples: Sample[] = [];
  private done = 0;
  /** Running total over all streams, because a run can have thousands. */
  private readonly sum: StreamProgress = { bytes: 0, total: 0 };
  private phase: Phase;

  /** @param expected Expected size of each stream in bytes, or 0 if unknown. */
  constructor(
    phase: Phase,
    expected: Iterable<readonly [stream: string, bytes: number]>,
    private readonly now: () => number = () => performance.now(),
  ) {
    this.phase = phase;
    for (const [stream, total] of expected) this.set(stream, { bytes: 0, total });
  }

  report(progress: TransferProgress): RunProgress {
    this.phase = progress.phase;
    this.active.add(progress.stream);
    // A live stream may have grown since its size was queried.
    this.set(progress.stream, { bytes: progress.bytes, total: Math.max(progress.total, progress.bytes) });
    return this.current();
  }

  /** Marks a stream as finished, successfully or not, and removes its untransferred bytes from the total. */
  end(stream: string): RunProgress {
    this.done += 1;
    this.active.delete(stream);
    const { bytes } = this.shares.get(stream) ?? { bytes: 0 };
    this.set(stream, { bytes, total: bytes });
    return this.current();
  }

  current(): RunProgress {
    const { bytes, total } = this.sum;
    const rate = this.rate(bytes);
    const bytesPerSecond = rate.bytes;
    // Small streams take a fixed server time each, regardless of their size.
    const forStreams = rate.done > 0 ? (this.shares.size - this.done) / rate.done : 0;
    const secondsLeft = Math.max((total - bytes) / bytesPerSecond, forStreams);
    return {
      phase: this.phase,
      streamsDone: this.done,
      streamsTotal: this.shares.size,
      bytes,
      total,
      bytesPerSecond,
      ...(bytesPerSecond > 0 && total > 0 ? { secondsLeft } : {}),
      active: [...this.active],
    };
  }

  private set(stream: string, share: StreamProgress): void {
    const before = this.shares.get(stream) ?? { bytes: 0, total: 0 };
    this.sum.bytes += share.bytes - before.bytes;
    this.sum.total += share.total - before.total;
    this.shares.set(stream, share);
  }

  /** Returns the bytes and streams completed per second. */
  private rate(bytes: number): Omit<Sample, 'at'> {
    const [at, done] = [this.now(), this.done];
    this.samples.push({ at, bytes, done });
    while (this.samples.length > 2 && at - (this.samples[0]?.at ?? at) > rateWindowMs) this.samples.shift();
    const oldest = this.samples[0] ?? { at, bytes, done };
    const seconds = (at - oldest.at) / 1000;
    if (seconds < 0.2) return { bytes: 0, done: 0 };
    return { bytes: Math.max(0, (bytes - oldest.bytes) / seconds), done: (done - oldest.done) / seconds };
  }
}
