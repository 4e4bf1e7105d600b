import type { RestoreConfigurationResult } from '../../../engine';
import { t } from '../l10n';

/** Returns the title of the undo action. An undo keeps the created streams and consumers, and brings back no deleted ones. */
export function formatUndoTitle({ applied, deleted }: RestoreConfigurationResult): string {
  return deleted !== undefined || applied.some(({ action }) => action === 'create') ? t('Undo Updates') : t('Undo');
}
