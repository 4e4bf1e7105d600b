import type { ViewBadge } from 'vscode';
import type { ShownRecovery } from '../../services/recovery/recoveries';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';

/**
 * Counts the streams that a person has to see to: those whose verdict says so, and those that are overdue for a backup.
 * None counts twice, and what is only supposed does not count.
 *
 * @param overdue names of streams by their context
 */
export function recoveryBadge(
  shown: ShownRecovery | undefined,
  overdue: ReadonlyMap<string, ReadonlySet<string>>,
  unfinishedOperations = 0,
): ViewBadge | undefined {
  const { report, supposed = [], context: assessed = '' } = shown ?? {};
  const streams = supposed.length > 0 ? [] : (report?.streams ?? []);
  const saved = supposed.length > 0 ? [] : (report?.onlyInBackups ?? []);
  const waiting = [
    ...streams.filter(({ verdict }) => verdict !== 'healthy' && verdict !== 'healsByItself'),
    ...saved.filter(({ lastVerifiedBackup }) => lastVerifiedBackup.reset !== undefined),
  ];
  const counted = new Set(waiting.map(({ name }) => name));
  const counts = [
    { count: unfinishedOperations, text: countOf(unfinishedOperations, 'unfinished operation') },
    { count: waiting.length, text: t('{0} of {1} to see to', countOf(waiting.length, 'stream'), assessed) },
  ];
  for (const [context, names] of overdue) {
    const isAssessed = context === assessed && counted.size > 0;
    const count = isAssessed ? [...names].filter((name) => !counted.has(name)).length : names.size;
    const what = countOf(count, isAssessed ? 'other stream' : 'stream');
    counts.push({ count, text: t('{0} of {1} overdue for a backup', what, context) });
  }
  const told = counts.filter(({ count }) => count > 0);
  const value = told.reduce((sum, { count }) => sum + count, 0);
  return value === 0 ? undefined : { value, tooltip: told.map(({ text }) => text).join(', ') };
}
