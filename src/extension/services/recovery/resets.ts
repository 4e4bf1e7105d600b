import type { CancellationToken } from 'vscode';
import {
  acceptResets,
  findOpenResets,
  type AcceptResetResult,
  type RecoveryReport,
  type SavedStream,
} from '../../../engine';
import type { BackupSets } from '../backups/backupSets';
import type { RefreshRequests } from '../refreshRequests';
import type { Recoveries } from './recoveries';

/** The streams of a context that have an open reset, and the assessment that found them. */
export interface OpenResets {
  report: RecoveryReport;
  streams: SavedStream[];
}

/** Finds and accepts the resets of streams. */
export class Resets {
  constructor(
    private readonly recoveries: Recoveries,
    private readonly sets: BackupSets,
    private readonly requests: RefreshRequests,
  ) {}

  /** @throws BackupError if the account cannot be assessed */
  async find(context: string, token?: CancellationToken): Promise<OpenResets> {
    const report = await this.recoveries.assess(context, undefined, token);
    return { report, streams: findOpenResets(report) };
  }

  /** Accepts the resets of these streams. Streams without an open reset are ignored. */
  async accept({ report, streams }: OpenResets, names: readonly string[]): Promise<AcceptResetResult> {
    const requested = new Set(names);
    const accepted = streams.map(({ name }) => name).filter((name) => requested.has(name));
    const live = new Map(report.streams.map(({ name, holds }) => [name, holds]));
    const catalog = await this.sets.readCatalog(report.context);
    await acceptResets(catalog, new Map(accepted.map((name) => [name, live.get(name)])));
    this.sets.refresh();
    this.requests.request({ context: report.context });
    return { streams: accepted };
  }
}
