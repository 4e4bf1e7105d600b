import { isAbsolute } from 'node:path';
import { workspace, type WorkspaceFolder } from 'vscode';
import { expandUserPath, resolveUserPath, traitsOf } from '../../../engine/helpers';
import { pathBaseOf } from '../../services/settings';
import { resolveRemotePath } from '../../services/storage/locationSetting';
import { t } from '../../ui/l10n';
import { invalidOptionError } from './readOptions';

/**
 * Expands the path of a local file or folder and resolves it against a workspace folder.
 *
 * @param folder Default: the first workspace folder.
 * @throws BackupError `invalidOption`
 */
export function resolveWorkspacePath(
  path: string,
  option = 'source',
  folder: WorkspaceFolder | undefined = workspace.workspaceFolders?.[0],
): string {
  const resolved = resolveUserPath(path, pathBaseOf(folder), option);
  if (resolved !== undefined) return resolved;
  throw invalidOptionError(
    option,
    t('is the relative path "{0}", but no folder is open. Specify an absolute path', path),
  );
}

/**
 * Resolves the path of a backup or a backup location like {@link resolveWorkspacePath}. It can also be an address in
 * one of the user's remote locations.
 *
 * @throws BackupError `invalidOption`
 */
export function resolveBackupPath(path: string, option = 'source', folder?: WorkspaceFolder): string {
  return traitsOf(path).isOnDisk ? resolveWorkspacePath(path, option, folder) : resolveRemotePath(path, option);
}

/**
 * Expands a `source` option that must not be a relative path.
 *
 * @throws BackupError `invalidOption`
 */
export function resolveAbsolutePath(path: string): string {
  if (!traitsOf(path).isOnDisk) return resolveBackupPath(path);
  if (isAbsolute(expandUserPath(path, pathBaseOf(workspace.workspaceFolders?.[0])))) return resolveWorkspacePath(path);
  throw invalidOptionError('source', t('must be an absolute path'));
}
