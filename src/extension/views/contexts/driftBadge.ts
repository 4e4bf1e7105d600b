import type { ViewBadge } from 'vscode';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Counts what differs from the configuration files. @param counts of streams and consumers, by their context */
export function driftBadge(counts: ReadonlyMap<string, number>): ViewBadge | undefined {
  const differing = [...counts].filter(([, count]) => count > 0);
  const value = differing.reduce((sum, [, count]) => sum + count, 0);
  const told = differing.map(([context, count]) => t('{0} of {1}', countOf(count, 'configuration'), context));
  return value === 0 ? undefined : { value, tooltip: t('Other than in the files: {0}', told.join(', ')) };
}
