import { t } from '../l10n';

/**
 * Formats the age of a stream's backup for a tree row: `backup 3d ago`. Returns an empty string if there is no backup.
 *
 * @param takenAt Time of the backup, in RFC 3339 format.
 */
export function formatBackupAge(takenAt: string | undefined): string {
  if (takenAt === undefined) return '';
  const minutes = Math.floor((Date.now() - Date.parse(takenAt)) / 60_000);
  if (minutes < -1) return t('backup in future');
  if (minutes < 1) return t('backup just now');
  const hours = Math.floor(minutes / 60);
  const age = hours < 1 ? t('{0}m', minutes) : hours < 48 ? t('{0}h', hours) : t('{0}d', Math.floor(hours / 24));
  return t('backup {0} ago', age);
}
