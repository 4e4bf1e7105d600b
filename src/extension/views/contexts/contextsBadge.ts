import type { ViewBadge } from 'vscode';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { sanitizeLine } from '../../ui/sanitize';
import { driftBadge } from './driftBadge';

/**
 * Returns the badge of the Contexts view, which counts failed or overdue schedules and drifted configurations.
 *
 * @param warned contexts whose scheduled backup failed or is overdue
 * @param drifted number of drifted configurations by context
 */
export function contextsBadge(warned: readonly string[], drifted: ReadonlyMap<string, number>): ViewBadge | undefined {
  const drift = driftBadge(drifted);
  if (warned.length === 0) return drift;
  const tooltip = sanitizeLine(t('Scheduled backup failed or overdue: {0}', joinNames(warned)));
  if (drift === undefined) return { value: warned.length, tooltip };
  return { value: warned.length + drift.value, tooltip: `${tooltip}\n${drift.tooltip}` };
}
