import type { ViewBadge } from 'vscode';
import { listStreamsNeedingAction } from '../../../engine';
import type { ShownRecovery } from '../../services/recovery/contextRecovery';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';

/**
 * Counts the streams that need attention, either because of their recovery status or because they are overdue for a
 * backup, and adds the unfinished operations. No stream counts twice, and simulated results do not count.
 *
 * @param overdue Names of the overdue streams by context.
 * @param lost The streams that the badge of the Contexts view counts. The activity bar shows the sum of the badges.
 */
export function createRecoveryBadge(
  shown: ShownRecovery | undefined,
  overdue: ReadonlyMap<string, ReadonlySet<string>>,
  unfinishedOperations = 0,
  lost: ReadonlyMap<string, unknown> = new Map(),
): ViewBadge | undefined {
  const { report, supposed: simulatedLostServers = [], context: assessed = '' } = shown ?? {};
  const needingAttention =
    report === undefined || simulatedLostServers.length > 0
      ? []
      : listStreamsNeedingAction(report).filter((name) => !lost.has(name));
  const counted = new Set(needingAttention);
  const counts = [
    { count: unfinishedOperations, text: countOf(unfinishedOperations, 'unfinished operation') },
    {
      count: needingAttention.length,
      text: t('{0} in {1} needing attention', countOf(needingAttention.length, 'stream'), assessed),
    },
  ];
  for (const [context, names] of overdue) {
    const isAssessed = context === assessed && counted.size > 0;
    const count = isAssessed ? [...names].filter((name) => !counted.has(name)).length : names.size;
    const countText = countOf(count, isAssessed ? 'other stream' : 'stream');
    counts.push({ count, text: t('{0} in {1} overdue for a backup', countText, context) });
  }
  const nonZero = counts.filter(({ count }) => count > 0);
  const value = nonZero.reduce((sum, { count }) => sum + count, 0);
  return value === 0 ? undefined : { value, tooltip: nonZero.map(({ text }) => text).join(', ') };
}
