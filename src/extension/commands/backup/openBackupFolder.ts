import type { BackupSets } from '../../services/backups/backupSets';
import { t } from '../../ui/l10n';
import { chooseFolder } from '../../ui/questions/dialogs';
import type { Command } from '../options/command';
import { resolveAbsolutePath } from '../options/pathOptions';
import { asRawOptions, checkOptionNames, readRequiredString } from '../options/readOptions';

/** Creates the command that shows a backup folder that is outside the workspace or the configured backup folder. */
export function createOpenBackupFolderCommand(sets: BackupSets): Command<'openBackupFolder'> {
  return {
    run: async (options) => {
      checkOptionNames(options, ['source']);
      await sets.openFolder(resolveAbsolutePath(readRequiredString(asRawOptions(options), 'source')));
    },
    prompt: async ({ sources }) => {
      const question = t('Open a backup set, a NATS CLI backup, or a folder of backups');
      const chosen = sources.length > 0 ? undefined : await chooseFolder(question, t('Open Backup Folder'));
      const opened: string[] = [];
      for (const source of chosen === undefined ? sources.map((each) => each.source) : [chosen]) {
        opened.push(await sets.openFolder(source));
      }
      if (opened[0] !== undefined) sets.show(opened[0]);
    },
  };
}
