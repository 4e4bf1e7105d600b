import { escapeInvisible } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { showModal } from '../../ui/questions/dialogs';

/** Prompts the user whether to replace a stream whose safety backup failed. `copy` is the folder of its unverified copy. */
export async function confirmDamagedReplacement(stream: string, copy: string): Promise<boolean> {
  const button = t('Replace Without Safety Backup');
  const text = t(
    'The safety backup of {0} failed, because the stream may be damaged on the server. Replace it anyway?',
    escapeInvisible(stream),
  );
  const detail = t(
    "The backup that you are restoring is intact. What the server sent of the existing stream is kept in {0}, but it is unverified and may lack messages, so the replacement cannot be rolled back. If you need the newer messages, copy the server's data directory before you continue.",
    copy,
  );
  return (await showModal('warning', text, detail, button)) === button;
}
