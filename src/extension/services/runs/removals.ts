import type { CancellationToken } from 'vscode';
import {
  planRemoval,
  removeFromStreams,
  type ConnectionSettings,
  type RemovalPlan,
  type RemoveRequest,
  type RemoveResult,
} from '../../../engine';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Connections } from '../contexts/connections';
import type { WritePermit } from '../contexts/contextGuard';
import type { RefreshRequests } from '../refreshRequests';
import type { Settings } from '../settings';
import type { Runner } from './runner';
import type { Installation } from './transfers';
import type { BackupDestinations } from './undoFolders';

type RemovalOptions = Pick<RemoveRequest, 'streams' | 'removal' | 'backUpFirst' | 'server'>;

/** Deletes streams, consumers or messages using this window's settings, and shows progress. */
export class Removals {
  constructor(
    private readonly settings: Settings,
    private readonly runner: Runner,
    private readonly requests: RefreshRequests,
    private readonly resolve: (context: string) => Promise<ConnectionSettings>,
    private readonly installation: Installation,
    private readonly undoFolders: BackupDestinations,
    private readonly connections: Connections,
  ) {}

  /** Plans a deletion on the connection that the views use, so that the plan is for the server that the user sees. */
  async plan(context: string, options: RemovalOptions): Promise<RemovalPlan> {
    const safetyFolder = this.undoFolders.safetyFolder();
    return await this.connections.use(context, (api) => planRemoval(api, { ...options, safetyFolder }));
  }

  /**
   * Deletes the requested streams, consumers or messages.
   *
   * @throws BackupError if the deletion cannot start.
   */
  async remove({ context }: WritePermit, options: RemovalOptions, token?: CancellationToken): Promise<RemoveResult> {
    const { workerFile, version: toolVersion } = this.installation;
    const request = {
      ...{ ...options, workerFile, toolVersion, settings: await this.resolve(context) },
      ...{ parallel: this.settings.maxParallelTransfers(), safetyFolder: this.undoFolders.safetyFolder() },
      otherLocations: this.undoFolders.backupLocations(context),
    };
    const title = formatProgressTitle(options, context);
    const result = await this.runner.run(title, (signal) => removeFromStreams(request, signal), token);
    this.requests.request();
    return result;
  }
}

function formatProgressTitle({ streams, removal }: RemovalOptions, context: string): string {
  const names = formatStreamNameOrCount(streams);
  switch (removal.kind) {
    case 'stream':
      return t('Deleting {0} from {1}', names, context);
    case 'messages':
      return t('Purging messages from {0} in {1}', names, context);
    case 'message':
      return t('Deleting a message from {0} in {1}', names, context);
    case 'consumer':
      return t('Deleting consumer {0} from {1} in {2}', removal.consumer, names, context);
  }
}
