import { isAbsolute } from 'node:path';
import { workspace, type CancellationToken, type WorkspaceFolder } from 'vscode';
import {
  backup,
  backupAccounts,
  BackupError,
  describeOperation,
  planRestore,
  restore,
  salvageStore,
  toPlainError,
  type AccountBackup,
  type BackupRequest,
  type BackupResult,
  type ConnectionSettings,
  type CopyStreamsRequest,
  type OperationContext,
  type PlanRequest,
  type RestorePlan,
  type RestoreRequest,
  type RestoreResult,
  type SalvageRequest,
  type SalvageResult,
} from '../../../engine';
import { asOfTimeOf, isWithin, resolveUserPath, traitsOf, withAsOf } from '../../../engine/helpers';
import { completeWalkthroughStep } from '../../ui/walkthrough';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { RefreshRequests } from '../refreshRequests';
import type { ContextRequest, Runner } from './runner';
import type { RunningRestores } from './runningRestores';
import { createRemoteFolderError, pathBaseOf, type Settings } from '../settings';
import { resolveRemotePath } from '../storage/locationSetting';
import type { FailedRestores } from './failedRestores';
import type { BackupDestinations } from './undoFolders';
import { countOf } from '../../ui/format';

/** Resolves a context name to its connection settings. Provided by the contexts service. */
export type ResolveSettings = (context: string) => Promise<ConnectionSettings>;

/** The values that this window adds to every operation that restores streams into a context. */
type RestoreTarget = Pick<
  CopyStreamsRequest,
  'settings' | 'parallel' | 'askServer' | 'toolVersion' | 'safetyFolder' | 'otherLocations'
>;

export type SalvageOptions = Omit<SalvageRequest, 'toolVersion'>;

interface RunOptions {
  /** Title of the progress. */
  title: string;
  token?: CancellationToken | undefined;
}

export type StartInContext<T> = (target: RestoreTarget, ctx: OperationContext) => Promise<T>;

/** Runs backups and restores in the engine using this window's settings, and shows progress. */
export class Transfers {
  private readonly contextsByRun = new Map<Promise<unknown>, string>();

  constructor(
    private readonly settings: Settings,
    private readonly runner: Runner,
    private readonly requests: RefreshRequests,
    private readonly resolve: ResolveSettings,
    private readonly toolVersion: string,
    private readonly undoFolders: BackupDestinations,
    private readonly failedRestores: FailedRestores,
    private readonly runningRestores: RunningRestores,
  ) {}

  /**
   * Starts the worker thread in advance. Call this before the prompt that precedes a run, so that the thread starts
   * while the user responds.
   */
  prestartWorker(kind: 'backup' | 'restore'): void {
    this.runner.runtime.threads.prepare(kind);
  }

  /**
   * Backs up streams of one context and refreshes the views.
   *
   * @throws BackupError if the backup cannot start.
   */
  async backup(
    requested: ContextRequest<BackupRequest>,
    title: string,
    token?: CancellationToken,
  ): Promise<BackupResult> {
    const request = await this.buildBackupRequest(requested);
    const result = await this.runner.run(title, (ctx) => backup(request, ctx), token);
    this.notifyBackupFinished(result, [{ ...result, context: requested.context }]);
    return result;
  }

  /** Backs up several accounts in one run. If an account cannot be backed up, the reason is in the result. */
  async backupAccounts(
    requested: readonly ContextRequest<BackupRequest>[],
    title: string,
    token?: CancellationToken,
  ): Promise<BackupResult> {
    const requests: BackupRequest[] = [];
    const unresolved: AccountBackup[] = [];
    for (const each of requested) {
      try {
        requests.push(await this.buildBackupRequest(each));
      } catch (error) {
        unresolved.push({ context: each.context, error: toPlainError(error) });
      }
    }
    const result = await this.runner.run(title, (ctx) => backupAccounts(requests, ctx), token);
    this.notifyBackupFinished(result, result.accounts ?? []);
    return { ...result, accounts: [...(result.accounts ?? []), ...unresolved] };
  }

  /**
   * Salvages the store of a stopped server and refreshes the views.
   *
   * @throws BackupError if the salvage cannot start, or is canceled.
   */
  async salvage(options: SalvageOptions, token?: CancellationToken): Promise<SalvageResult> {
    const request = { ...options, toolVersion: this.toolVersion };
    const name = workspace.asRelativePath(options.source);
    const title = options.dryRun === true ? t('Inspecting {0}', name) : t('Salvaging {0}', name);
    const result = await this.runner.run(title, (ctx) => salvageStore(request, ctx), token);
    if (result.directory !== undefined) this.requests.request();
    return result;
  }

  /**
   * Verifies a backup and plans its restore, without changing anything on the server.
   *
   * @throws BackupError if the plan cannot be created.
   */
  async planRestore(requested: ContextRequest<PlanRequest>, token?: CancellationToken): Promise<RestorePlan> {
    const title = t('Verifying the backup to restore into {0}', requested.context);
    return await this.run(requested.context, { title, token }, (target, ctx) =>
      planRestore({ ...requested, ...target }, ctx),
    );
  }

  /** Describes the unfinished replaces and deletes in a context, by stream name. */
  async describeUnfinishedOperations(context: string): Promise<Map<string, string[]>> {
    const { operations } = await this.undoFolders.findOperations();
    const byStream = Map.groupBy(
      operations.filter((operation) => operation.context === context),
      ({ stream }) => stream,
    );
    return new Map([...byStream].map(([stream, group]) => [stream, group.map(describeOperation)]));
  }

  /**
   * Applies a restore plan.
   *
   * @param originalRequest The request from which the plan was created.
   */
  async restore(
    permit: WritePermit,
    { context, ...originalRequest }: ContextRequest<RestoreRequest>,
    plan: RestorePlan,
    token?: CancellationToken,
  ): Promise<RestoreResult> {
    const undoFolder = await this.undoFolders.findOrDefault(permit.context, [originalRequest.source]);
    const count = plan.streams.filter(({ action }) => action !== 'skip' && action !== 'refused').length;
    const title = t('Restoring {0} into {1}', countOf(count, 'stream'), context);
    const { source } = originalRequest;
    // A bucket that is read as of a time may have been attacked, so nothing is written to it.
    const isWritable = (location: string) =>
      asOfTimeOf(source) === undefined || !isWithin(withAsOf(source, undefined), location);
    return await this.runRestore(permit, { title, token }, (target, ctx) => {
      const otherLocations = target.otherLocations?.filter(isWritable) ?? [];
      return this.runningRestores.track(plan, (onReplaced) =>
        restore({ ...originalRequest, ...target, undoFolder, otherLocations, onReplaced }, plan, ctx),
      );
    });
  }

  /** Runs an operation in a context, with this window's settings for restores and safety backups. */
  async run<T>(context: string, { title, token }: RunOptions, start: StartInContext<T>): Promise<T> {
    const target = await this.buildRestoreTarget(context);
    const result = this.runner.run(title, (ctx) => start(target, ctx), token);
    this.contextsByRun.set(result, context);
    return await result.finally(() => this.contextsByRun.delete(result));
  }

  /** Returns the results of the operations in progress that may replace or delete streams of a context. */
  listPendingChanges(context: string): Promise<unknown>[] {
    return [...this.contextsByRun].flatMap(([result, target]) => (target === context ? [result] : []));
  }

  /** Runs an operation that restores streams into a context, and records what it left behind. */
  async runRestore<T extends RestoreResult>(
    { context }: WritePermit,
    options: RunOptions,
    start: StartInContext<T>,
  ): Promise<T> {
    let startedAt = new Date();
    const result = await this.run(context, options, (target, ctx) => {
      // Resolving the settings can take minutes if it prompts the user.
      startedAt = new Date();
      return start(target, ctx);
    });
    const restored = result.streams.flatMap(({ outcome, restoredAs }) => (outcome === 'restored' ? restoredAs : []));
    await this.runningRestores.removeStreams(context, restored);
    await this.failedRestores.record(context, startedAt, result);
    this.requests.request({ context, hasChangedMessages: true });
    if (restored.length > 0) completeWalkthroughStep('restore');
    return result;
  }

  /**
   * Returns the location for backup sets.
   *
   * @param directory An absolute path, or a path relative to the workspace folder. It can start with `~` or a variable.
   * It can also be the address of a remote location in the user settings.
   * @throws BackupError `invalidOption` if the path is relative and no folder is open, or has an unsupported variable,
   * or is any other remote address.
   */
  backupFolder(directory?: string, folder: WorkspaceFolder | undefined = workspace.workspaceFolders?.[0]): string {
    const path = directory ?? this.settings.unexpandedBackupFolder(folder?.uri);
    const option = directory === undefined ? 'jetstream.backupFolder' : 'directory';
    if (!traitsOf(path).isOnDisk && directory === undefined) throw createRemoteFolderError();
    if (!traitsOf(path).isOnDisk) return resolveRemotePath(path, option);
    const resolved = resolveUserPath(path, pathBaseOf(folder), option);
    if (resolved !== undefined) return resolved;
    throw new BackupError(
      'invalidOption',
      t(
        'Cannot resolve the relative path "{0}" because no folder is open. Open a folder or specify an absolute path.',
        path,
      ),
      { option: 'directory' },
    );
  }

  /** Returns whether the backup folder setting has the same meaning with and without a workspace. */
  hasAbsoluteBackupFolder(): boolean {
    const path = this.settings.backupFolder();
    return isAbsolute(path) || !traitsOf(path).isOnDisk;
  }

  private notifyBackupFinished({ streams }: BackupResult, accounts: readonly AccountBackup[]): void {
    this.requests.request({ lossContexts: accounts.flatMap(({ context, resets }) => (resets?.length ? context : [])) });
    const wasSetWritten = accounts.some(({ directory }) => directory !== undefined);
    if (wasSetWritten && streams.some(({ outcome }) => outcome === 'backedUp')) completeWalkthroughStep('backup');
  }

  private async buildBackupRequest({ context, ...rest }: ContextRequest<BackupRequest>): Promise<BackupRequest> {
    return {
      ...rest,
      settings: await this.resolve(context),
      parallel: this.settings.maxParallelTransfers(),
      toolVersion: this.toolVersion,
    };
  }

  /** Returns the values that this window adds to an operation that restores streams into a context. */
  private async buildRestoreTarget(context: string): Promise<RestoreTarget> {
    return {
      settings: await this.resolve(context),
      parallel: this.settings.maxParallelTransfers(),
      askServer: this.settings.askServer(),
      toolVersion: this.toolVersion,
      safetyFolder: await this.undoFolders.findSafetyFolder(context),
      otherLocations: this.undoFolders.backupLocations(context),
    };
  }
}
