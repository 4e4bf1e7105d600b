import { EventEmitter, type CancellationToken, type Disposable, type Event } from 'vscode';
import {
  assessRecovery,
  toPlainError,
  type ConnectionSettings,
  type RecordLocations,
  type RecoveryReport,
  type RecoveryRequest,
  type VerifiedBackup,
} from '../../../engine';
import type { StreamOrder } from '../../ui/texts/recoveryStatusLabels';
import type { BackupSets } from '../backups/backupSets';
import { describeUnreadLocation, type UnreadLocation } from '../backups/listedBackup';
import { signalOf } from '../runs/cancellation';
import type { FailedRestores } from '../runs/failedRestores';
import type { Runner } from '../runs/runner';
import type { Transfers } from '../runs/transfers';
import type { BackupDestinations } from '../runs/undoFolders';
import type { Settings } from '../settings';
import { ContextRecovery, type ShownRecovery } from './contextRecovery';

interface RecoveryChange {
  context: string;
  /** Whether the change affects what the user has to do, as opposed to a time or a lag. */
  isSignificant: boolean;
}

/**
 * Assesses whether the streams of a context would survive a server loss. Queries the servers for each report, and keeps
 * the latest report of the context in the Recovery view and of each context that has a Recovery map.
 */
export class Recoveries implements Disposable {
  private readonly changes = new EventEmitter<RecoveryChange>();
  readonly onDidChange: Event<RecoveryChange> = this.changes.event;
  /** The context in the Recovery view. Use {@link select} to change it. */
  viewed: ContextRecovery | undefined;
  /** The contexts that are kept even if the view shows another one. */
  private readonly held = new Map<string, ContextRecovery>();
  /** Sort order of the streams in the view. */
  order: StreamOrder = 'verdict';

  constructor(
    private readonly runner: Runner,
    private readonly resolve: (context: string) => Promise<ConnectionSettings>,
    private readonly sets: BackupSets,
    private readonly settings: Settings,
    private readonly failedRestores: FailedRestores,
    private readonly transfers: Transfers,
    private readonly destinations: BackupDestinations,
  ) {}

  /** The state of the context in the Recovery view. */
  get shown(): ShownRecovery | undefined {
    return this.viewed?.shown;
  }

  /**
   * Assesses the streams of a context and their backups in all folders and remote locations.
   *
   * @param system System account context. Default: the one in the user's settings.
   * @throws BackupError If the account cannot be assessed.
   */
  async assess(context: string, system?: string, token?: CancellationToken): Promise<RecoveryReport> {
    const chosen = system ?? this.settings.systemContextOf(context);
    const { request, unread } = await this.readInputs(context, token);
    const systemSettings = chosen === undefined ? {} : { systemSettings: await this.resolve(chosen) };
    const report = await this.runner.runSilently(
      (ctx) => assessRecovery({ ...request, ...systemSettings }, ctx),
      token,
    );
    return withUnreadLocations(report, unread);
  }

  /**
   * Collects the settings, backups and failed restores of a context for an assessment. `notes` describe the locations
   * that could not be read.
   */
  async buildRequest(
    context: string,
    token?: CancellationToken,
  ): Promise<{ request: RecoveryRequest; notes: string[] }> {
    const { request, unread } = await this.readInputs(context, token);
    return { request, notes: unread.map(describeUnreadLocation) };
  }

  /**
   * Returns the local folders that can have the records of a recovery. New records go to the folder for safety backups or,
   * if that is read-only, to the extension's storage folder.
   */
  recordLocationsOf(context: string): RecordLocations {
    const folders = this.sets.folders().map(({ path }) => path);
    const { destinations } = this;
    return { context, locations: [...destinations.operationLocations(), destinations.fallbackLocation(), ...folders] };
  }

  /** Makes the next assessment read the remote locations again. Periodic assessments use their last listing. */
  reloadRemoteBackups(): void {
    this.sets.remote.reload();
  }

  /**
   * Returns the newest verified backup of each stream of a context, from all folders and remote locations. Does not
   * query a server. `notes` describe the locations that could not be read.
   */
  async readVerifiedBackups(
    context: string,
    token?: CancellationToken,
  ): Promise<{ backups: ReadonlyMap<string, VerifiedBackup>; notes: string[] }> {
    const { catalog, unread } = await this.sets.readCatalog(context, signalOf(token));
    return { backups: await catalog.selectRecoveryBackups(), notes: unread.map(describeUnreadLocation) };
  }

  /** Returns the state of each context that is in the view or held. */
  list(): ContextRecovery[] {
    return [...new Set([...this.held.values(), ...(this.viewed ? [this.viewed] : [])])];
  }

  find(context: string): ContextRecovery | undefined {
    return this.list().find((each) => each.context === context);
  }

  /** Shows a context in the view, without assessing it. */
  select(context: string): ContextRecovery {
    if (this.viewed?.context === context) return this.viewed;
    const recovery =
      this.held.get(context) ??
      new ContextRecovery(
        context,
        () => this.assess(context),
        (isSignificant) => this.changes.fire({ context, isSignificant }),
        () => this.transfers.listPendingChanges(context).length > 0,
      );
    this.viewed = recovery;
    this.changes.fire({ context, isSignificant: true });
    return recovery;
  }

  /** Keeps the state of a context until the result is disposed, even if the view changes to another context. */
  hold(recovery: ContextRecovery): Disposable {
    this.held.set(recovery.context, recovery);
    return { dispose: () => this.held.delete(recovery.context) };
  }

  /** Shows a context in the view, ends its simulation and assesses it. */
  async show(context: string): Promise<void> {
    const recovery = this.select(context);
    await Promise.all([recovery.simulateLoss([]), recovery.refresh()]);
  }

  sortBy(order: StreamOrder): void {
    this.order = order;
    if (this.viewed !== undefined) this.changes.fire({ context: this.viewed.context, isSignificant: true });
  }

  dispose(): void {
    this.changes.dispose();
  }

  private async readInputs(context: string, token: CancellationToken | undefined) {
    const [settings, { catalog, unread }] = await Promise.all([
      this.resolve(context),
      this.sets.readCatalog(context, signalOf(token)),
    ]);
    const { manifests } = this.sets.catalog;
    const recordLocations = this.recordLocationsOf(context).locations;
    return {
      request: { settings, catalog, manifests, recordLocations, failures: this.failedRestores.of(context) },
      unread,
    };
  }
}

function withUnreadLocations(report: RecoveryReport, unread: readonly UnreadLocation[]): RecoveryReport {
  if (unread.length === 0) return report;
  const unreadLocations = unread.map(({ url, error }) => ({ location: url, error: toPlainError(error) }));
  return { ...report, notKnown: [...unread.map(describeUnreadLocation), ...report.notKnown], unreadLocations };
}
