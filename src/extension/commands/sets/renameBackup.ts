import { basename } from 'node:path';
import { BackupError, identifySource, findSetNameProblem } from '../../../engine';
import { resolvePath, traitsOf } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { promptForText } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { Command } from '../options/command';
import { resolveBackupPath } from '../options/pathOptions';
import { checkOptionNames, readRequiredString } from '../options/readOptions';
import { readSourceDisplayName } from '../options/sourceNames';
import { chooseSets } from './chooseSets';

/** Creates the command that gives a backup set a custom name. */
export function createRenameBackupCommand({
  setManager,
  backupSets: sets,
}: Pick<Services, 'setManager' | 'backupSets'>): Command<'renameBackup'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['source', 'name']);
      return await setManager.rename(
        resolvePath(resolveBackupPath(readRequiredString(raw, 'source'))),
        readRequiredString(raw, 'name'),
      );
    },
    prompt: async (selection) => {
      const chosen = await chooseSets(selection, sets, t('Rename which backup?'));
      const [path, ...others] = chosen ?? [];
      if (path === undefined) return;
      if (others.length > 0) throw new BackupError('invalidOption', t('Select one backup to rename.'));
      if (!traitsOf(path).isOnDisk) throw new BackupError('notSupported', t('A backup in a bucket cannot be renamed.'));
      const name = await promptForSetName(path);
      if (name === undefined || name === basename(path)) return;
      const { directory } = await setManager.rename(path, name);
      sets.show(directory);
    },
  };
}

async function promptForSetName(path: string): Promise<string | undefined> {
  const { set } = await identifySource(path);
  const started = set && new Date(set.started);
  const validate = (text: string) => {
    const problem = text === basename(path) ? undefined : findSetNameProblem(text, started);
    return problem === undefined ? undefined : t('The name {0}.', problem);
  };
  return await promptForText(t('Rename {0}', await readSourceDisplayName(path)), {
    prompt: t('Enter a new name. The date and contents of the backup are not changed.'),
    value: basename(path),
    validate,
  });
}
