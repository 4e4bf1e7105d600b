import { toBackupError, unknownDifferences, type StreamDifferences } from '../../../../engine';
import type { ReviewRow } from './reviewRow';

export interface ComparingEngine {
  /** Compares the configurations of streams in a backup with the server, and returns the differences by stream. */
  compare(source: string, streams: string[], signal: AbortSignal): Promise<ReadonlyMap<string, StreamDifferences>>;
}

/** Compares the configurations of a review's existing streams in the background. No plan depends on the results. */
export class ReviewComparisons {
  /** The results by backup, and then by stream. */
  private readonly results = new Map<string, Map<string, StreamDifferences>>();
  private controller = new AbortController();
  private work: Promise<void> = Promise.resolve();

  /**
   * @param listDueRows Returns the rows that should be compared now, unless they have a result.
   * @param onCompared Called whenever the results have changed.
   */
  constructor(
    private readonly engine: ComparingEngine,
    private readonly listDueRows: () => readonly ReviewRow[],
    private readonly onCompared: () => void,
  ) {}

  /** Returns undefined while the comparison is pending. */
  find({ from, stream }: ReviewRow): StreamDifferences | undefined {
    return this.results.get(from.source)?.get(stream);
  }

  /** Compares the due rows after any comparison in progress. */
  update(): void {
    const { signal } = this.controller;
    this.work = this.work.then(() => this.compareDueRows(signal));
  }

  record(source: string, differences: ReadonlyMap<string, StreamDifferences>): void {
    this.results.set(source, new Map([...(this.results.get(source) ?? []), ...differences]));
    this.onCompared();
  }

  /** Drops all results, and compares the due rows again. */
  repeat(): void {
    this.clear();
    this.update();
    this.onCompared();
  }

  /** Cancels the comparisons in progress, and drops all results. */
  clear(): void {
    this.controller.abort();
    this.controller = new AbortController();
    this.work = Promise.resolve();
    this.results.clear();
  }

  private async compareDueRows(signal: AbortSignal): Promise<void> {
    const pending = signal.aborted ? [] : this.listDueRows().filter((row) => this.find(row) === undefined);
    for (const [source, rows] of Map.groupBy(pending, ({ from }) => from.source)) {
      const streams = rows.map(({ stream }) => stream);
      const differences = await this.engine.compare(source, streams, signal).catch((error: unknown) => {
        const unknown = unknownDifferences(toBackupError(error).message);
        return new Map(streams.map((stream) => [stream, unknown]));
      });
      if (signal.aborted) return;
      this.record(source, differences);
    }
  }
}
