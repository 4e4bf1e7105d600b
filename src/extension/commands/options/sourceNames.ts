import { workspace } from 'vscode';
import { BackupError, knownSource } from '../../../engine';
import { describeSource } from '../../ui/describeSource';
import { andMore } from '../../ui/format';
import { t } from '../../ui/l10n';

/** What a question or a title calls something that is restored from: a set by its context, date and time. */
export async function nameOfSource(path: string): Promise<string> {
  return describeSource(await knownSource(path), (each) => workspace.asRelativePath(each));
}

/** Says which backups were selected, where a command cannot take several. @param next what to do instead */
export async function tooManySources(paths: readonly string[], next: string): Promise<BackupError> {
  const names = await Promise.all(paths.slice(0, 5).map(nameOfSource));
  const listed = andMore(names.join('; '), paths.length - names.length);
  return new BackupError('invalidOption', t('Selected are {0}. {1}', listed, next));
}
