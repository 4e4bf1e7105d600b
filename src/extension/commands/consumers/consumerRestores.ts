import type { CancellationToken } from 'vscode';
import {
  forgetRestoredConsumers,
  planConsumerRestore,
  restoreConsumers,
  type ConsumerRestorePlan,
  type ConsumerRestoreRequest,
  type RestoreConsumersResult,
} from '../../../engine';
import type { Services } from '../../createServices';
import type { WritePermit } from '../../services/contexts/contextGuard';
import { t } from '../../ui/l10n';

export type ConsumerChoice = Omit<ConsumerRestoreRequest, 'settings' | 'backups'> & { context: string };

type RestoreServices = Pick<Services, 'transfers' | 'backupSets' | 'undoFolders' | 'requests' | 'recoveries'>;

/** Plans and runs restores of consumers, and shows their progress. */
export class ConsumerRestores {
  constructor(private readonly services: RestoreServices) {}

  async plan({ context, ...choice }: ConsumerChoice, token?: CancellationToken): Promise<ConsumerRestorePlan> {
    const { transfers, backupSets } = this.services;
    const title = t('Finding the positions of the consumers of {0}', choice.stream);
    const backups = backupSets.knownBackupsOf(context);
    return await transfers.run(context, { title, token }, ({ settings }, ctx) =>
      planConsumerRestore({ ...choice, settings, backups }, ctx),
    );
  }

  /** @param confirmed Names of the streams that may delete skipped messages. */
  async run(
    { context }: WritePermit,
    plan: ConsumerRestorePlan,
    confirmed: string[],
    token?: CancellationToken,
  ): Promise<RestoreConsumersResult> {
    const { transfers, undoFolders, requests, recoveries } = this.services;
    const undoFolder = await undoFolders.findOrDefault(context, []);
    const title = t('Restoring the consumers of {0} in {1}', plan.preview.stream, context);
    return await transfers
      .run(context, { title, token }, async ({ settings }, ctx) => {
        const result = await restoreConsumers({ settings, confirmed, undoFolder }, plan, ctx);
        await forgetRestoredConsumers(recoveries.recordLocationsOf(context), result);
        return result;
      })
      .finally(() => requests.request({ context, hasChangedMessages: true }));
  }
}
