import type { ViewBadge } from 'vscode';
import { describeContextLosses, type LostStream } from '../../ui/dataLoss';
import { countOf, joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { sanitizeLine } from '../../ui/sanitize';

/**
 * Returns the badge of the Contexts view, which counts failed or overdue schedules and drifted configurations. A data
 * loss takes their place, because a missing stream is also a drift.
 *
 * @param contextsWithWarnings contexts whose scheduled backup failed or is overdue
 * @param driftCounts number of drifted configurations by context
 * @param lost streams with a data loss by context
 */
export function createContextsBadge(
  contextsWithWarnings: readonly string[],
  driftCounts: ReadonlyMap<string, number>,
  lost: ReadonlyMap<string, readonly LostStream[]> = new Map(),
): ViewBadge | undefined {
  if (lost.size > 0) {
    const sentences = [...lost].map(([context, streams]) => describeContextLosses(context, streams));
    const value = [...lost.values()].flat().length;
    return { value, tooltip: sanitizeLine(sentences.join(' ')) };
  }
  const drift = createDriftBadge(driftCounts);
  if (contextsWithWarnings.length === 0) return drift;
  const tooltip = sanitizeLine(t('Scheduled backup failed or overdue: {0}', joinNames(contextsWithWarnings)));
  if (drift === undefined) return { value: contextsWithWarnings.length, tooltip };
  return { value: contextsWithWarnings.length + drift.value, tooltip: `${tooltip}\n${drift.tooltip}` };
}

/**
 * Returns a badge that counts the differences from the configuration files.
 *
 * @param counts Number of differing streams and consumers by context.
 */
function createDriftBadge(counts: ReadonlyMap<string, number>): ViewBadge | undefined {
  const differing = [...counts].filter(([, count]) => count > 0);
  const value = differing.reduce((sum, [, count]) => sum + count, 0);
  const descriptions = differing.map(([context, count]) => t('{0} in {1}', countOf(count, 'configuration'), context));
  return value === 0
    ? undefined
    : { value, tooltip: t('Drift from the configuration files: {0}', descriptions.join(', ')) };
}
