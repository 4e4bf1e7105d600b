import { workspace } from 'vscode';
import { BackupError, openBackup, type OpenedBackup } from '../../../engine';
import { describeSource } from '../../ui/texts/describeSource';
import { appendOmittedCount } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Returns the name of a restore source for prompts and titles. A backup set is named by its context, date and time. */
export async function readSourceDisplayName(source: string | OpenedBackup): Promise<string> {
  return describeSource(await openBackup(source).identify(), (each) => workspace.asRelativePath(each));
}

/**
 * Creates the error that lists the selected backups, for a command that cannot accept that many.
 *
 * @param advice What the user should do instead.
 */
export async function createTooManySourcesError(paths: readonly string[], advice: string): Promise<BackupError> {
  const names = await Promise.all(paths.slice(0, 5).map(readSourceDisplayName));
  const nameList = appendOmittedCount(names.join('; '), paths.length - names.length);
  return new BackupError('invalidOption', t('Too many backups are selected: {0}. {1}', nameList, advice));
}
