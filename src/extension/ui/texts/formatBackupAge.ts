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
  if (minutes < 60) return t('backup {0}m ago', minutes);
  if (minutes < 48 * 60) return t('backup {0}h ago', Math.floor(minutes / 60));
  return t('backup {0}d ago', Math.floor(minutes / (24 * 60)));
}
