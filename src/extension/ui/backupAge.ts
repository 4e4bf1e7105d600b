import { describeAge } from './format';
import { t } from './l10n';

/**
 * `backup 3 days ago`; where the user wants to be reminded `backup overdue: 40 days ago` or `backup overdue: none verified`.
 * Empty where there is no backup and nobody waits for one.
 *
 * @param takenAt when the last verified one was begun: RFC 3339
 */
export function backupAge(takenAt: string | undefined, overdue = false): string {
  const age = takenAt === undefined ? undefined : describeAge(Date.parse(takenAt), Date.now());
  if (overdue) return t('backup overdue: {0}', age ?? t('none verified'));
  return age === undefined ? '' : t('backup {0}', age);
}
