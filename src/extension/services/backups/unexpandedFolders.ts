import { workspace, type Disposable } from 'vscode';
import { findUnexpandedPath } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { pathBaseOf, type Settings } from '../settings';
import type { BackupSets } from './backupSets';

/**
 * Keeps the backups visible that an earlier release wrote to a folder literally named `~` or `${workspaceFolder}`. Adds
 * that folder to the Backups view with a warning, now and whenever the setting changes.
 */
export function showUnexpandedFolders(settings: Settings, sets: BackupSets, notifier: Notifier): Disposable {
  const check = async () => {
    for (const folder of workspace.workspaceFolders ?? []) {
      const literal = findUnexpandedPath(settings.unexpandedBackupFolder(folder.uri), pathBaseOf(folder));
      if (literal === undefined || sets.folders().some(({ path }) => path === literal)) continue;
      await sets.keep(literal);
      notifier.warn(
        t(
          'New backups are saved in {0}, but earlier ones are in {1}. Move the earlier backups and configuration files, so that pruning, recovery and drift use them.',
          settings.backupFolder(folder.uri),
          literal,
        ),
        { title: t('Show Earlier Backups'), run: () => sets.show(literal) },
      );
    }
  };
  const run = () => void check().catch((error: unknown) => notifier.error(t('searching for earlier backups'), error));
  run();
  return workspace.onDidChangeConfiguration((event) => event.affectsConfiguration('jetstream.backupFolder') && run());
}
