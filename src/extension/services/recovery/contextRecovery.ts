import { isProbeName, simulateServerLoss, toBackupError, type BackupError, type RecoveryReport } from '../../../engine';
import { mapYielding } from '../../../engine/helpers';
import { formatBackupAge } from '../../ui/texts/formatBackupAge';

/** The state that the Recovery view and the Recovery map show for a context. */
export interface ShownRecovery {
  context: string;
  /** The latest report or, if `supposed` is not empty, the simulated report. */
  report?: RecoveryReport | undefined;
  /** Servers whose loss `report` simulates. */
  supposed: readonly string[];
  /** The error that prevented a newer report. */
  error?: BackupError | undefined;
}

/**
 * Keeps the latest assessment of one context, and the simulation that is based on it. A simulation is recomputed from
 * each new assessment.
 */
export class ContextRecovery {
  shown: ShownRecovery;
  /** Servers that are selected for the simulation. `shown` follows when the simulation has been computed. */
  selectedServers: readonly string[] = [];
  private actual: RecoveryReport | undefined;
  private error: BackupError | undefined;
  private assessment: { ended: Promise<void>; again?: Promise<void> } | undefined;
  private refreshCount = 0;
  private lastPublication: Promise<void> = Promise.resolve();
  private isPublicationQueued = false;
  private fingerprint = '';

  /**
   * @param onChange Receives whether the change affects what the user has to do, as opposed to a time or a lag.
   * @param isChanging Returns whether this window is running an operation that may close streams of the context.
   */
  constructor(
    readonly context: string,
    private readonly assess: () => Promise<RecoveryReport>,
    private readonly onChange: (isSignificant: boolean) => void,
    private readonly isChanging: () => boolean,
  ) {
    this.shown = { context, supposed: [] };
  }

  /** Whether an assessment that {@link refresh} started is in progress. */
  get isAssessing(): boolean {
    return this.assessment !== undefined;
  }

  /**
   * Assesses the context and shows the report or the error. A call during an assessment queues one more assessment,
   * because something may have changed.
   */
  async refresh(): Promise<void> {
    const running = this.assessment;
    if (running !== undefined) return await (running.again ??= running.ended.then(() => this.refresh()));
    this.refreshCount += 1;
    const ended = this.assessAndShow().finally(() => {
      this.assessment = undefined;
      this.onChange(false);
    });
    this.assessment = { ended };
    this.onChange(false);
    await ended;
  }

  /**
   * Assesses the context in the background. Discards the outcome if {@link refresh} starts before it ends, so
   * that a slow assessment from before a failure or repair does not replace a newer one.
   *
   * @throws BackupError If the account cannot be assessed.
   */
  async poll(): Promise<void> {
    if (this.isAssessing) return;
    const { refreshCount } = this;
    try {
      const report = await this.assess();
      if (refreshCount === this.refreshCount) await this.update(report);
    } catch (error) {
      if (refreshCount === this.refreshCount) throw error;
    }
  }

  /** Shows a report that the caller obtained, without the probes of a restore, which hold nothing to recover. */
  async update({ closedStreams: found = [], ...report }: RecoveryReport): Promise<void> {
    const streams = report.streams.filter(({ name }) => !isProbeName(name));
    const closedStreams = found.filter(({ name }) => this.canShowClosed(name));
    this.actual = { ...report, streams, ...(closedStreams.length > 0 && { closedStreams }) };
    this.error = undefined;
    await this.publish();
  }

  /** Shows why an assessment failed, next to the last report. */
  async showError(error: BackupError): Promise<void> {
    this.error = error;
    await this.publish();
  }

  /** Simulates the loss of these servers without querying any server. An empty list ends the simulation. */
  async simulateLoss(servers: readonly string[]): Promise<void> {
    this.selectedServers = servers;
    this.onChange(false);
    await this.publish();
  }

  /**
   * Returns false for a newly closed stream that may belong to a run of this window. A run requests an assessment when it
   * ends, so a report that a queued assessment will replace may also have been read during a run.
   */
  private canShowClosed(stream: string): boolean {
    if (!this.isChanging() && this.assessment?.again === undefined) return true;
    return this.actual?.closedStreams?.some(({ name }) => name === stream) ?? false;
  }

  private async assessAndShow(): Promise<void> {
    try {
      const report = await this.assess();
      // The user requested this assessment, so even a small change is significant.
      this.fingerprint = '';
      await this.update(report);
    } catch (thrown) {
      await this.showError(toBackupError(thrown));
    }
  }

  /** Updates `shown`. Calls are merged while an earlier one simulates, which takes a while in a large account. */
  private publish(): Promise<void> {
    if (this.isPublicationQueued) return this.lastPublication;
    this.isPublicationQueued = true;
    const run = () => {
      this.isPublicationQueued = false;
      return this.computeShown();
    };
    return (this.lastPublication = this.lastPublication.then(run, run));
  }

  private async computeShown(): Promise<void> {
    const { context, actual, error } = this;
    // The loss of a server that has gone offline is real, and must not be shown as simulated.
    const online = actual?.servers.flatMap(({ name, online: isOnline }) => (isOnline ? name : [])) ?? [];
    const supposed = online.filter((name) => this.selectedServers.includes(name));
    this.selectedServers = supposed;
    const report = actual !== undefined && supposed.length > 0 ? await simulateServerLoss(actual, supposed) : actual;
    const previousFingerprint = this.fingerprint;
    this.fingerprint = await buildFingerprint({ context, report, supposed, error });
    this.shown = { context, report, supposed, error };
    this.onChange(this.fingerprint !== previousFingerprint);
  }
}

/** Returns a fingerprint of the fields that affect what the user has to do. */
async function buildFingerprint({ report, supposed, error }: ShownRecovery): Promise<string> {
  const { streams = [], servers = [], quorumOfMeta, onlyInBackups = [], unreadLocations } = report ?? {};
  const account = JSON.stringify([
    [supposed, error?.message, unreadLocations, quorumOfMeta?.held, report?.closedStreams],
    onlyInBackups.map(({ name, lastVerifiedBackup: { directory, takenAt, isDamaged, reset } }) => [
      name,
      directory,
      takenAt,
      isDamaged,
      reset?.count,
    ]),
    servers.map(({ name, online }) => [name, online]),
  ]);
  const lines = await mapYielding(
    streams,
    ({ name, verdict, current, leader, resetConsumers, lastVerifiedBackup: backup }) => {
      const { directory, takenAt, isDamaged, reset } = backup ?? {};
      const backupFields = [directory, takenAt, isDamaged, reset?.count, formatBackupAge(takenAt)];
      return JSON.stringify([name, verdict, current, leader, resetConsumers?.length, backupFields]);
    },
  );
  return account + lines.join();
}
