import { toBackupError, type MessagesAtStake, type StreamDifferences } from '../../../../engine';
import type { ReviewRow } from './reviewRow';

/** Examines streams of a backup and of the server, and returns a result for each stream. */
type Comparison<Result> = (
  source: string,
  streams: string[],
  signal: AbortSignal,
) => Promise<ReadonlyMap<string, Result>>;

export interface ComparingEngine {
  /** Returns the differences between the configurations. */
  compare: Comparison<StreamDifferences>;
  /** Returns the messages that an update to the backup's configurations removes, for each change that removes any. */
  countRemovals: Comparison<readonly MessagesAtStake[]>;
}

/** Compares a review's existing streams with their backups in the background. No plan depends on the results. */
export class ReviewComparisons<Result> {
  /** The results by backup, and then by stream. */
  private readonly results = new Map<string, Map<string, Result>>();
  private controller = new AbortController();
  private work: Promise<void> = Promise.resolve();

  /**
   * @param toUnknown Returns the result of a stream whose comparison has failed.
   * @param listDueRows Returns the rows that should be compared now, unless they have a result.
   * @param onCompared Called whenever the results have changed.
   */
  constructor(
    private readonly compare: Comparison<Result>,
    private readonly toUnknown: (problem: string) => Result,
    private readonly listDueRows: () => readonly ReviewRow[],
    private readonly onCompared: () => void,
  ) {}

  /** Returns undefined while the comparison is pending. */
  find({ from, stream }: ReviewRow): Result | undefined {
    return this.results.get(from.source)?.get(stream);
  }

  /** Compares the due rows after any comparison in progress. */
  update(): void {
    const { signal } = this.controller;
    this.work = this.work.then(() => this.compareDueRows(signal));
  }

  record(source: string, differences: ReadonlyMap<string, Result>): void {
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
      const differences = await this.compare(source, streams, signal).catch((error: unknown) => {
        const unknown = this.toUnknown(toBackupError(error).message);
        return new Map(streams.map((stream) => [stream, unknown]));
      });
      if (signal.aborted) return;
      this.record(source, differences);
    }
  }
}
