import { homedir } from 'node:os';
import { Uri, window } from 'vscode';
import { BackupError } from '../../../engine';
import { t } from '../l10n';
import { sanitizeLine } from '../sanitize';

/**
 * Prompts for the path of a file to write. Returns undefined if the user cancels.
 *
 * @param fileName The proposed name. It must not contain a path separator.
 */
export async function showSaveDialog(title: string, fileName: string): Promise<string | undefined> {
  const chosen = await window.showSaveDialog({
    title: sanitizeLine(title),
    // In the workspace, Git would see the saved value or key.
    defaultUri: Uri.joinPath(Uri.file(homedir()), fileName),
  });
  if (chosen === undefined || chosen.scheme === 'file') return chosen?.fsPath;
  const text = t('The file was not saved. Choose a folder on the computer on which the extension runs.');
  throw new BackupError('notSupported', text);
}
