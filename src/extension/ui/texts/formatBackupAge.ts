import { describeAge } from '../format';
import { t } from '../l10n';

/**
 * Formats the age of the last backup, such as `backup 3 days ago`. If the user has enabled reminders, it can be `backup
 * overdue: 40 days ago` or `backup overdue: none verified`. Returns an empty string if there is no backup and none is
 * overdue.
 *
 * @param takenAt Start time of the last verified backup, in RFC 3339 format.
 */
export function formatBackupAge(takenAt: string | undefined, isOverdue = false): string {
  const age = takenAt === undefined ? undefined : describeAge(Date.parse(takenAt), Date.now());
  if (isOverdue) return t('backup overdue: {0}', age ?? t('none verified'));
  return age === undefined ? '' : t('backup {0}', age);
}
