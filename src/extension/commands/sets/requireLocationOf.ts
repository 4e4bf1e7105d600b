import { basename } from 'node:path';
import { BackupError, contextFolderName } from '../../../engine';
import { parentOf } from '../../../engine/helpers';
import { t } from '../../ui/l10n';

/**
 * Returns the backup location of the folder that has a context's sets.
 *
 * @throws BackupError `invalidOption` if the folder is not named after the context.
 */
export function requireLocationOf(folder: string, context: string): string {
  const name = contextFolderName(context);
  if (basename(folder) === name) return parentOf(folder);
  throw new BackupError(
    'invalidOption',
    t('These backups are in {0}. Move them to a folder named {1} first.', folder, name),
  );
}
