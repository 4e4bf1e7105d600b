import { EventEmitter, type CancellationToken, type Disposable, type Event } from 'vscode';
import {
  assessRecovery,
  BackupError,
  toBackupError,
  withoutServers,
  type ConnectionSettings,
  type RecoveryReport,
  type RecoveryRequest,
  type VerifiedBackup,
} from '../../../engine';
import { backupAge } from '../../ui/backupAge';
import { t } from '../../ui/l10n';
import type { StreamOrder } from '../../ui/verdicts';
import type { BackupSets } from '../backups/backupSets';
import { signalOf } from '../runs/cancellation';
import type { FailedRestores } from '../runs/failedRestores';
import type { Settings } from '../settings';

/** What the Recovery view shows of the context that it is about. */
export interface ShownRecovery {
  context: string;
  /** As it was seen last; with `supposed` what would then be. */
  report?: RecoveryReport;
  /** Servers that are supposed to be lost too. */
  supposed: readonly string[];
  /** Why there is no newer report. */
  error?: BackupError;
}

/** Whether the streams of a context would survive: asked anew for each report, and kept for the view. */
export class Recoveries implements Disposable {
  private readonly changes = new EventEmitter<void>();
  readonly onDidChange: Event<void> = this.changes.event;
  private seen: RecoveryReport | undefined;
  /** What the rows say of it since they were drawn. */
  private said = '';
  private looking: { context: string; ended: Promise<void>; again?: Promise<void> } | undefined;
  shown: ShownRecovery | undefined;
  /** In which the streams stand. */
  order: StreamOrder = 'verdict';

  constructor(
    private readonly resolve: (context: string) => Promise<ConnectionSettings>,
    private readonly sets: BackupSets,
    private readonly settings: Settings,
    private readonly failedRestores: FailedRestores,
  ) {}

  /**
   * Looks at the streams of a context and at their backups in the workspace and in opened folders.
   *
   * @param system context of the system account, instead of the one that the user has set
   * @throws BackupError why the account cannot be looked at
   */
  async assess(context: string, system?: string, token?: CancellationToken): Promise<RecoveryReport> {
    const signal = signalOf(token);
    const chosen = system ?? this.settings.systemContextOf(context);
    const request = await this.requestFor(context, token);
    const systemSettings = chosen === undefined ? {} : { systemSettings: await this.resolve(chosen) };
    for await (const event of assessRecovery({ ...request, ...systemSettings }, signal)) {
      if (event.kind === 'finished') return event.result;
    }
    throw new BackupError('internal', t('The assessment ended without a report.'));
  }

  /** Collects the settings, backups and failed restores of a context for an assessment. */
  async requestFor(context: string, token?: CancellationToken): Promise<RecoveryRequest> {
    const [settings, backups] = await Promise.all([this.resolve(context), this.verifiedBackups(context, token)]);
    return { settings, backups, failures: this.failedRestores.of(context) };
  }

  /** The newest verified backup of each stream of a context, in the workspace and in opened folders. No server is asked. */
  async verifiedBackups(context: string, token?: CancellationToken): Promise<ReadonlyMap<string, VerifiedBackup>> {
    return await (await this.sets.readCatalog(context, signalOf(token))).backups();
  }

  /**
   * Looks at a context for the view; what went wrong is shown there. Asked again meanwhile it looks once more, as something
   * may have changed.
   */
  async show(context: string): Promise<void> {
    const { looking } = this;
    if (looking?.context === context) {
      looking.again ??= looking.ended.then(() => this.show(context));
      return await looking.again;
    }
    const ended = this.look(context).finally(() => {
      if (this.looking?.ended === ended) this.looking = undefined;
    });
    this.looking = { context, ended };
    await ended;
  }

  /** Takes what another look has found, where the view is about that context and about what is. */
  update(report: RecoveryReport): void {
    const { shown } = this;
    if (shown?.context !== report.context || shown.supposed.length > 0) return;
    // Rows that are drawn anew lose the menu that is open on them.
    const said = inShort(report);
    if (shown.error === undefined && shown.report !== undefined && said === this.said) return;
    this.said = said;
    this.seen = report;
    this.shown = { context: report.context, report, supposed: [] };
    this.changes.fire();
  }

  /** Tells beside what was seen last why nothing newer can be. */
  miss(context: string, error: BackupError): void {
    const { shown } = this;
    if (shown?.context !== context || shown.supposed.length > 0 || shown.error?.message === error.message) return;
    this.shown = { ...shown, error };
    this.changes.fire();
  }

  /** Shows what would be if these servers were lost too; nobody is asked. None shows again what is. */
  async suppose(servers: readonly string[]): Promise<void> {
    const { seen } = this;
    if (seen === undefined) return;
    const report = await withoutServers(seen, servers);
    // Meanwhile the context may have been looked at again, or another one.
    if (this.shown === undefined || this.seen !== seen) return;
    this.shown = { ...this.shown, report, supposed: servers };
    this.changes.fire();
  }

  sortBy(order: StreamOrder): void {
    this.order = order;
    this.changes.fire();
  }

  dispose(): void {
    this.changes.dispose();
  }

  private async look(context: string): Promise<void> {
    const before = this.shown?.context === context ? this.shown : undefined;
    try {
      this.seen = await this.assess(context);
      this.said = inShort(this.seen);
      this.shown = { context, report: this.seen, supposed: [] };
    } catch (thrown) {
      this.shown = { supposed: [], ...before, context, error: toBackupError(thrown) };
    }
    this.changes.fire();
  }
}

/** All that changes what a person has to do, or reads there. */
function inShort({ streams, servers, quorumOfMeta, onlyInBackups = [] }: RecoveryReport): string {
  return JSON.stringify([
    quorumOfMeta?.held,
    onlyInBackups.map(({ name, lastVerifiedBackup: { takenAt, reset } }) => [name, takenAt, reset?.count]),
    servers.map(({ name, online }) => [name, online]),
    streams.map(({ name, verdict, current, leader, lastVerifiedBackup: backup }) => {
      return [name, verdict, current, leader, backup?.takenAt, backup?.reset?.count, backupAge(backup?.takenAt)];
    }),
  ]);
}
