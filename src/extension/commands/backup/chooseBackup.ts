import { basename, sep } from 'node:path';
import { formatBytes, isSetFolderName } from '../../../engine';
import type { BackupSets, ListedBackup } from '../../services/backups/backupSets';
import { pickOne, type Choice } from '../../ui/questions/ask';
import { nameOfConfigurationFolder } from '../../ui/describeAccount';
import { showOpenDialog } from '../../ui/questions/dialogs';
import { countOf, describeAge, describeTime, phrase } from '../../ui/format';
import { t } from '../../ui/l10n';

/** What a backup is chosen for: only its configuration, the data, or as the set that it is. */
export type Wanted = 'configuration' | 'data' | 'set';

/**
 * Lets choose one of the backups that the view shows, or any folder; undefined where the person gave up.
 *
 * @param context its backups stand first
 * @param without a path that is chosen already: the backup that it is, or is in, is not offered again
 */
export async function chooseBackup(
  sets: BackupSets,
  question: string,
  of: Wanted,
  context?: string,
  without?: string,
): Promise<string | undefined> {
  const isOther = (backup: ListedBackup) => Number(backup.kind !== 'set' || backup.summary.context !== context);
  const listed = (await sets.listAll()).filter(({ path }) => without === undefined || !holds(path, without));
  const backups = context === undefined ? listed : listed.toSorted((a, b) => isOther(a) - isOther(b));
  const choices = backups.flatMap((backup) => choiceOf(backup, of));
  if (choices.length === 0) return await chooseFolder(question, t('Choose'));
  const other: Choice<string> = { label: t('Choose a Folder…'), value: '' };
  const chosen = await pickOne(t('JetStream Backups'), question, [...choices, other]);
  return chosen === '' ? await chooseFolder(question, t('Choose')) : chosen;
}

/** Whether a path is this backup, or in it. */
export function holds(backup: string, path: string): boolean {
  return path === backup || path.startsWith(backup + sep);
}

function choiceOf(backup: ListedBackup, of: Wanted): Choice<string>[] {
  switch (backup.kind) {
    case 'set': {
      const { context, outcomes } = backup.summary;
      const description = phrase(
        isSetFolderName(basename(backup.path)) ? '' : basename(backup.path),
        context,
        countOf(outcomes.backedUp + outcomes.configurationOnly, 'stream'),
        outcomes.backedUp === 0 ? t('configuration only') : formatBytes(backup.summary.bytes),
        describeAge(backup.time, Date.now()),
        backup.condition.state === 'damaged' ? t('damaged') : '',
      );
      return [{ label: describeTime(backup.time), description, detail: backup.path, value: backup.path }];
    }
    case 'accountFolder':
    case 'streamFolder':
    case 'flatFolder':
      if (of === 'set') return [];
      return [{ label: basename(backup.path), description: t('nats CLI'), detail: backup.path, value: backup.path }];
    case 'damaged':
      return [{ label: basename(backup.path), description: t('damaged'), detail: backup.path, value: backup.path }];
    case 'configurationFolder': {
      const description = t('configuration of {0}', countOf(backup.streams, 'stream'));
      return of !== 'configuration'
        ? []
        : [{ label: nameOfConfigurationFolder(backup.path), description, detail: backup.path, value: backup.path }];
    }
    case 'undoFolder':
    case 'partial':
      return [];
  }
}

/** Lets choose a folder in the file dialog. */
export async function chooseFolder(title: string, button: string): Promise<string | undefined> {
  const options = { title, openLabel: button, canSelectFiles: false, canSelectFolders: true };
  return await showOpenDialog(options);
}
