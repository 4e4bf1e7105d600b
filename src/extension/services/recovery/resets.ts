import type { CancellationToken } from 'vscode';
import {
  acceptPartialLosses,
  acceptReportedResets,
  findOpenResets,
  listPartlyLostStreams,
  type AcceptResetResult,
  type RecoveryReport,
  type SavedStream,
} from '../../../engine';
import type { BackupSets } from '../backups/backupSets';
import type { RefreshRequests } from '../refreshRequests';
import type { Recoveries } from './recoveries';

/**
 * The streams of a context that have lost messages since a backup (a reset) without the user accepting the loss, and
 * the assessment that found them.
 */
interface UnacceptedResets {
  report: RecoveryReport;
  streams: SavedStream[];
  /** Names of the streams that have only partial losses. */
  partlyLost: ReadonlySet<string>;
}

/**
 * Finds streams that were reset, meaning that they lost messages since a backup, and records the user's acceptance of
 * the loss.
 */
export class Resets {
  constructor(
    private readonly recoveries: Recoveries,
    private readonly sets: BackupSets,
    private readonly requests: RefreshRequests,
  ) {}

  /**
   * Assesses a context and returns the streams with a reset that the user has not accepted.
   *
   * @throws BackupError if the account cannot be assessed.
   */
  async find(context: string, token?: CancellationToken): Promise<UnacceptedResets> {
    this.sets.remote.reload();
    const report = await this.recoveries.assess(context, undefined, token);
    const resets = findOpenResets(report);
    const lost = new Set(resets.map(({ name }) => name));
    const partial = listPartlyLostStreams((await this.sets.readCatalog(context)).catalog).filter(
      ({ name }) => !lost.has(name),
    );
    return { report, streams: [...resets, ...partial], partlyLost: new Set(partial.map(({ name }) => name)) };
  }

  /**
   * Records that the user accepts the message loss of the named streams. Streams without an unaccepted reset are
   * ignored.
   */
  async accept(
    { report, streams, partlyLost }: UnacceptedResets,
    names: readonly string[],
  ): Promise<AcceptResetResult> {
    const requested = new Set(names);
    const accepted = streams.map(({ name }) => name).filter((name) => requested.has(name));
    const { catalog } = await this.sets.readCatalog(report.context);
    await acceptReportedResets(
      catalog,
      report,
      accepted.filter((name) => !partlyLost.has(name)),
    );
    for (const name of accepted) if (partlyLost.has(name)) await acceptPartialLosses(catalog, name);
    this.sets.refresh();
    this.requests.request({ context: report.context });
    return { streams: accepted };
  }
}
