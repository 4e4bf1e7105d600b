import { escapeInvisible } from '../../../engine/helpers';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import { showModal } from '../../ui/questions/dialogs';

/**
 * Asks the user whether streams that do not respond may be deleted without a backup. Returns true
 * without prompting if `streams` is empty.
 */
export async function confirmAssumedLost(context: string, streams: readonly string[]): Promise<boolean> {
  if (streams.length === 0) return true;
  const button = t('Delete Without Backup');
  const text = t('Delete {0} in {1} without a backup?', escapeInvisible(formatStreamNameOrCount(streams)), context);
  const detail = t(
    'The messages may still exist on a server that is running, restarting or cut off from the network. No backup will be taken, and the deletion cannot be undone. To keep a running replica, start the other servers of the stream, or replace them as the runbook advises. Continue only if you know that the data is lost.',
  );
  return (await showModal('warning', text, detail, button)) === button;
}
