import type { ViewBadge } from 'vscode';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { sanitizeLine } from '../../ui/sanitize';
import { createDriftBadge } from './driftBadge';

/**
 * Returns the badge of the Contexts view, which counts failed or overdue schedules and drifted configurations.
 *
 * @param contextsWithWarnings contexts whose scheduled backup failed or is overdue
 * @param driftCounts number of drifted configurations by context
 */
export function createContextsBadge(
  contextsWithWarnings: readonly string[],
  driftCounts: ReadonlyMap<string, number>,
): ViewBadge | undefined {
  const drift = createDriftBadge(driftCounts);
  if (contextsWithWarnings.length === 0) return drift;
  const tooltip = sanitizeLine(t('Scheduled backup failed or overdue: {0}', joinNames(contextsWithWarnings)));
  if (drift === undefined) return { value: contextsWithWarnings.length, tooltip };
  return { value: contextsWithWarnings.length + drift.value, tooltip: `${tooltip}\n${drift.tooltip}` };
}
