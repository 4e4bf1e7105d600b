import { basename } from 'node:path';
import { BackupError } from '../../../engine';
import { escapeInvisible, isWithin } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { chooseBackup } from '../backup/chooseBackup';
import type { Selection } from '../options/selection';
import { readSourceDisplayName } from '../options/sourceNames';

/**
 * Returns the selected backup sets, or prompts for one. Returns undefined if the user cancels.
 *
 * @param question Prompt to show if nothing is selected.
 * @throws BackupError `invalidOption` if only part of a set is selected.
 */
export async function chooseSets(
  { sources, paths }: Selection,
  sets: BackupSets,
  question: string,
): Promise<string[] | undefined> {
  const partialSelection = sources.find(({ streams }) => streams !== undefined);
  if (partialSelection?.streams !== undefined) {
    const names = joinNames(partialSelection.streams.map(({ name }) => escapeInvisible(name)));
    const text = t(
      'The selection ({0}) is only part of {1}. This command applies to an entire backup, so select the backup itself.',
      names,
      await readSourceDisplayName(partialSelection.source),
    );
    throw new BackupError('invalidOption', text);
  }
  if (sources.length > 0) return sources.map(({ source }) => source);
  const [nonSetPath] = paths;
  if (nonSetPath !== undefined)
    throw new BackupError('invalidOption', t('{0} is not a backup set. Select a backup.', nonSetPath));
  const chosen = await chooseBackup(sets, question, 'set');
  return chosen === undefined ? undefined : [chosen];
}

/** Returns whether a `confirm` option names a set, by its folder name or its absolute path. */
export function isSetConfirmed(confirmed: readonly string[], directory: string): boolean {
  const isSamePath = (path: string) => isWithin(path, directory) && isWithin(directory, path);
  return confirmed.some(isSamePath) || confirmed.includes(basename(directory));
}
