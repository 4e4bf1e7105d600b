import type { CancellationToken } from 'vscode';
import {
  applyConfiguration,
  assertCanBackUpFirst,
  backupConfiguration,
  configurationFolderOf,
  isBackupError,
  listConfirmations,
  messageOf,
  planConfiguration,
  planStreamChange,
  recountPlan,
  scaleReplicas,
  undoFolderOf,
  type BackupConfigurationRequest,
  type BackupConfigurationResult,
  type ConfigurationPlan,
  type ConfigurationRequest,
  type RestoreConfigurationResult,
  type ScaleReplicasResult,
  type StreamChangeRequest,
  type ApplyRequest,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { BackupSets } from '../backups/backupSets';
import type { Settings } from '../settings';
import type { RefreshRequests } from '../refreshRequests';
import type { ContextRequest, Runner } from '../runs/runner';
import type { BackupDestinations } from '../runs/undoFolders';
import type { ResolveSettings, Transfers } from '../runs/transfers';
import type { ConfigurationFolders } from './configurationFolders';

/**
 * Writes configuration files, compares them with a server in a plan, and applies them, showing progress for each
 * operation.
 */
export class Configurations {
  constructor(
    private readonly runner: Runner,
    private readonly requests: RefreshRequests,
    private readonly resolve: ResolveSettings,
    private readonly transfers: Transfers,
    private readonly undoFolders: BackupDestinations,
    private readonly settings: Settings,
    private readonly backupSets: BackupSets,
    private readonly folders: ConfigurationFolders,
  ) {}

  /**
   * Returns the folder for a context's configuration files: its mapped folder, or else the one next to its backup sets.
   *
   * @throws BackupError `invalidOption`
   */
  folderOf(context: string): string {
    return this.folders.findMapped(context) ?? configurationFolderOf(this.transfers.backupFolder(), context);
  }

  /**
   * Writes the stream and consumer configurations of a context to files.
   *
   * @throws BackupError if the backup cannot start.
   */
  async backUp(
    { context, ...rest }: ContextRequest<BackupConfigurationRequest>,
    token?: CancellationToken,
  ): Promise<BackupConfigurationResult> {
    const isMapped = this.folders.findContaining(rest.directory).length > 0;
    const undo = isMapped && {
      undoFolder: await this.undoFolders.findOrDefault(context, [this.undoAnchorOf(rest.directory)]),
    };
    const request = { ...rest, ...undo, settings: await this.resolve(context) };
    const title = t('Saving the configuration of {0}', context);
    const result = await this.runner.run(title, (ctx) => backupConfiguration(request, ctx), token);
    this.requests.request();
    return result;
  }

  /**
   * Creates a plan without changing anything on the server.
   *
   * @throws BackupError if the plan cannot be created.
   */
  async plan(
    { context, ...rest }: ContextRequest<ConfigurationRequest>,
    token?: CancellationToken,
  ): Promise<ConfigurationPlan> {
    const settings = await this.resolve(context);
    const askServer = this.settings.askServer();
    const root = this.folders.findRoot(rest.source);
    const request = {
      ...rest,
      ...(root && { root }),
      settings,
      askServer,
      backups: this.backupSets.knownBackupsOf(context),
      safetyFolder: await this.undoFolders.findSafetyFolder(context),
    };
    const title = t('Comparing configuration with {0}', context);
    return await this.runner.run(title, (ctx) => planConfiguration(request, ctx), token);
  }

  /**
   * Creates a plan that applies one change to several streams, without changing anything on the server.
   *
   * @throws BackupError if the plan cannot be created.
   */
  async planChange(
    { context, ...rest }: ContextRequest<StreamChangeRequest>,
    token?: CancellationToken,
  ): Promise<ConfigurationPlan> {
    const request = { ...rest, settings: await this.resolve(context), askServer: this.settings.askServer() };
    const title = t('Planning stream changes in {0}', context);
    return await this.runner.run(title, (ctx) => planStreamChange(request, ctx), token);
  }

  /**
   * Returns whether the user must choose a folder for saving the current configuration before the plan is applied. This
   * happens if there is no workspace or no write permission.
   */
  async needsUndoFolder({ context, items, sources }: ConfigurationPlan): Promise<boolean> {
    if (!items.some(({ change }) => change.action === 'update')) return false;
    const anchors = sources.map(({ path }) => this.undoAnchorOf(path));
    return (await this.undoFolders.find(context, anchors)) === undefined;
  }

  /**
   * Counts the messages that a plan deletes again, and checks whether they can be backed up. Sends no request for a plan that
   * needs no confirmation.
   *
   * @throws BackupError if the server is unreachable or is not the planned one.
   */
  async prepareConfirmation(planned: ConfigurationPlan): Promise<{ plan: ConfigurationPlan; backupObstacle?: string }> {
    if (listConfirmations(planned).length === 0) return { plan: planned };
    const settings = await this.resolve(planned.context);
    return await this.runner.run(t('Counting messages in {0}', planned.context), async (ctx) => {
      const plan = await recountPlan(settings, planned, ctx);
      try {
        await assertCanBackUpFirst(settings, plan, ctx);
        return { plan };
      } catch (thrown) {
        if (!isBackupError(thrown) || thrown.option !== 'backupFirst') throw thrown;
        // The confirmation prompts for a missing key.
        return thrown.code === 'keyRequired' ? { plan } : { plan, backupObstacle: messageOf(thrown.cause) };
      }
    });
  }

  /**
   * Applies a plan.
   *
   * @param request.backupFolder Absolute path of the folder in which to save the previous configuration, if the user
   * chose one.
   * @throws BackupError if the operation cannot start.
   */
  async apply(
    { context }: WritePermit,
    {
      confirmed,
      backupFolder,
      backUpFirst,
    }: Pick<ApplyRequest, 'confirmed' | 'backUpFirst'> & { backupFolder?: string },
    plan: ConfigurationPlan,
    token?: CancellationToken,
  ): Promise<RestoreConfigurationResult> {
    const anchors = plan.sources.map(({ path }) => this.undoAnchorOf(path));
    const undoFolder =
      backupFolder === undefined
        ? await this.undoFolders.findOrDefault(context, anchors)
        : undoFolderOf(backupFolder, context);
    const title = t('Applying configuration to {0}', context);
    const result = await this.transfers.run(context, { title, token }, ({ settings, ...target }, ctx) => {
      const safety = { ...target, safetyFolder: backupFolder ?? target.safetyFolder };
      return applyConfiguration({ settings, confirmed, undoFolder, safety, backUpFirst }, plan, ctx);
    });
    const hasChangedMessages = (result.recreated ?? result.deleted) !== undefined;
    this.requests.request({ context, ...(hasChangedMessages && { hasChangedMessages }) });
    if (hasChangedMessages || result.applied.some(({ savedIn }) => savedIn)) this.requests.request();
    return result;
  }

  /**
   * Changes the replica count of streams without prompting, and waits for the replicas.
   *
   * @throws BackupError if the operation cannot start.
   */
  async scaleReplicas(
    { context }: WritePermit,
    change: { streams: string[]; replicas: number; confirmed: string[] },
    token?: CancellationToken,
  ): Promise<ScaleReplicasResult> {
    const undoFolder = await this.undoFolders.findOrDefault(context, []);
    const request = {
      ...change,
      settings: await this.resolve(context),
      askServer: this.settings.askServer(),
      undoFolder,
    };
    const title = t('Scaling replicas in {0}', context);
    const result = await this.runner.run(title, (ctx) => scaleReplicas(request, ctx), token);
    this.requests.request({ context });
    return result;
  }

  /**
   * Returns the path by which the undo folder for a source is chosen. A mapped folder is represented by its workspace
   * folder, because one such as `infra/prod/config` would otherwise be mistaken for part of a backup folder.
   */
  private undoAnchorOf(source: string): string {
    return this.folders.findContaining(source)[0]?.root?.uri.fsPath ?? source;
  }
}
