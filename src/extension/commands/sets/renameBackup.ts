import { basename, resolve } from 'node:path';
import { BackupError, knownSource, setNameProblem } from '../../../engine';
import type { BackupSets } from '../../services/backups/backupSets';
import type { SetKeeper } from '../../services/backups/setKeeper';
import { askSteps } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { Command } from '../options/command';
import { rawOptions, rejectUnknownOptions, requiredText } from '../options/readOptions';
import { absolutePath } from '../options/restoreOptions';
import { nameOfSource } from '../options/sourceNames';
import { chooseSets } from './chooseSets';

/** Creates the command that gives a backup set a custom name. */
export function renameBackup(keeper: SetKeeper, sets: BackupSets): Command<'renameBackup'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['source', 'name']);
      const raw = rawOptions(options);
      return await keeper.rename(resolve(absolutePath(requiredText(raw, 'source'))), requiredText(raw, 'name'));
    },
    prompt: async (selection) => {
      const chosen = await chooseSets(selection, sets, t('Rename which backup?'));
      const [path, ...others] = chosen ?? [];
      if (path === undefined) return;
      if (others.length > 0) throw new BackupError('invalidOption', t('Select one backup to rename.'));
      const name = await askName(path);
      if (name === undefined || name === basename(path)) return;
      const { directory } = await keeper.rename(path, name);
      sets.show(directory);
    },
  };
}

async function askName(path: string): Promise<string | undefined> {
  const { set } = await knownSource(path);
  const started = set && new Date(set.started);
  let name: string | undefined;
  const validate = (text: string) => {
    const problem = text === basename(path) ? undefined : setNameProblem(text, started);
    return problem === undefined ? undefined : t('The name {0}.', problem);
  };
  await askSteps(t('Rename {0}', await nameOfSource(path)), () => [
    {
      kind: 'text',
      prompt: t('Enter a new name. The date and contents of the backup are not changed.'),
      value: basename(path),
      validate,
      apply: (text) => (name = text),
    },
  ]);
  return name;
}
