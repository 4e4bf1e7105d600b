import { readFile } from 'node:fs/promises';
import { workspace } from 'vscode';
import { BackupError, looksLikeConfiguration } from '../../../engine';
import { isWithin } from '../../../engine/helpers';
import { mayBecomeConfiguration, resemblesConfiguration } from '../../services/configuration/isConfigurationDocument';
import { t } from '../../ui/l10n';

/**
 * Saves the edited configuration files at or below the paths, because the engine reads the disk.
 *
 * @throws BackupError `fileAccess`
 */
export async function saveEdits(paths: readonly string[]): Promise<void> {
  for (const document of workspace.textDocuments) {
    const { isDirty, fileName } = document;
    if (!isDirty || !paths.some((path) => isWithin(fileName, path))) continue;
    const saved = await readFile(fileName, 'utf8').catch(() => '');
    if (!resemblesConfiguration(document, (text) => mayBecomeConfiguration(text) || looksLikeConfiguration(saved)))
      continue;
    if (!(await document.save()) && document.isDirty)
      throw new BackupError('fileAccess', t('Could not save {0}. Save or revert it, then try again.', fileName));
  }
}
