import type { CancellationToken } from 'vscode';
import { removeFromStreams, type RemoveRequest, type RemoveResult } from '../../../engine';
import type { Services } from '../../createServices';
import type { WritePermit } from '../../services/contexts/contextGuard';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';

export type RemovalServices = Pick<Services, 'transfers' | 'requests'>;

type RemovalOptions = Pick<RemoveRequest, 'streams' | 'removal' | 'backUpFirst' | 'server'>;

/**
 * Deletes streams, consumers or messages, and refreshes the views.
 *
 * @throws BackupError if the deletion cannot start.
 */
export async function runRemoval(
  { transfers, requests }: RemovalServices,
  { context }: WritePermit,
  options: RemovalOptions,
  token?: CancellationToken,
): Promise<RemoveResult> {
  const title = formatProgressTitle(options, context);
  const result = await transfers.run(context, { title, token }, (target, ctx) =>
    removeFromStreams({ ...options, ...target }, ctx),
  );
  requests.request();
  return result;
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
