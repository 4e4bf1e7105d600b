import type { CancellationToken } from 'vscode';
import {
  applyConfiguration,
  backupConfiguration,
  configurationFolderOf,
  planConfiguration,
  planStreamChange,
  undoFolderOf,
  type BackupConfigurationRequest,
  type BackupConfigurationResult,
  type ConfigurationPlan,
  type ConfigurationRequest,
  type RestoreConfigurationResult,
  type StreamChangeRequest,
  type ApplyRequest,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { Settings } from '../settings';
import type { RefreshRequests } from '../refreshRequests';
import type { Runner } from '../runs/runner';
import type { UndoPlaces } from '../runs/undoPlaces';
import type { ResolveSettings } from '../runs/transfers';
import type { ContextRequest } from '../runs/contextRequest';

/** Configuration as files: written, compared in a plan, applied. Shown while it runs. */
export class Configurations {
  /** @param backupFolder absolute; of the first workspace folder unless told */
  constructor(
    private readonly runner: Runner,
    private readonly requests: RefreshRequests,
    private readonly resolve: ResolveSettings,
    private readonly backupFolder: () => string,
    private readonly workerFile: string,
    private readonly undoPlaces: UndoPlaces,
    private readonly settings: Settings,
  ) {}

  /** Where a context's configuration is kept beside its dated sets. @throws BackupError `invalidOption` */
  folderOf(context: string, backupFolder = this.backupFolder()): string {
    return configurationFolderOf(backupFolder, context);
  }

  /** @throws BackupError when the run cannot start */
  async backUp(
    { context, ...rest }: ContextRequest<BackupConfigurationRequest>,
    token?: CancellationToken,
  ): Promise<BackupConfigurationResult> {
    const request = { ...rest, settings: await this.resolve(context) };
    const title = t('Backing up the configuration of {0}', context);
    const result = await this.runner.run(title, (signal) => backupConfiguration(request, signal), token);
    this.requests.request();
    return result;
  }

  /** Nothing is sent. @throws BackupError when no plan can be made */
  async plan(
    { context, ...rest }: ContextRequest<ConfigurationRequest & ApplyRequest>,
    token?: CancellationToken,
  ): Promise<ConfigurationPlan> {
    const settings = await this.resolve(context);
    const askServer = this.settings.askServer();
    const request = { ...rest, settings, askServer, workerFile: this.workerFile };
    const title = t('Comparing configuration with {0}', context);
    return await this.runner.run(title, (signal) => planConfiguration(request, signal), token);
  }

  /** The same change to several streams. Nothing is sent. @throws BackupError when no plan can be made */
  async planChange(
    { context, ...rest }: ContextRequest<StreamChangeRequest>,
    token?: CancellationToken,
  ): Promise<ConfigurationPlan> {
    const request = { ...rest, settings: await this.resolve(context), askServer: this.settings.askServer() };
    const title = t('Planning a change of streams of {0}', context);
    return await this.runner.run(title, (signal) => planStreamChange(request, signal), token);
  }

  /** Whether a person has to say where what a plan changes is saved before: there is no workspace, or no right to write. */
  async lacksUndoPlace({ context, items, sources }: ConfigurationPlan): Promise<boolean> {
    if (!items.some(({ change }) => change.action === 'update')) return false;
    return (await this.undoPlaces.find(context, pathsOf(sources))) === undefined;
  }

  /**
   * Carries a plan out.
   *
   * @param request.confirmed streams of which the plan may delete messages
   * @param request.backupFolder where the configuration as it was is saved, if a person chose that: absolute
   * @throws BackupError when the run cannot start
   */
  async apply(
    { context }: WritePermit,
    { confirmed, backupFolder }: Pick<ApplyRequest, 'confirmed'> & { backupFolder?: string },
    plan: ConfigurationPlan,
    token?: CancellationToken,
  ): Promise<RestoreConfigurationResult> {
    const undoFolder =
      backupFolder === undefined
        ? await this.undoPlaces.findOrOwn(context, pathsOf(plan.sources))
        : undoFolderOf(backupFolder, context);
    const request = { settings: await this.resolve(context), confirmed, undoFolder };
    const title = t('Applying configuration to {0}', context);
    const result = await this.runner.run(title, (signal) => applyConfiguration(request, plan, signal), token);
    this.requests.request({ context });
    return result;
  }
}

function pathsOf(sources: ConfigurationPlan['sources']): string[] {
  return sources.map(({ path }) => path);
}
