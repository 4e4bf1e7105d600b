import type { ViewBadge } from 'vscode';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';

/**
 * Returns a badge that counts the differences from the configuration files.
 *
 * @param counts Number of differing streams and consumers by context.
 */
export function createDriftBadge(counts: ReadonlyMap<string, number>): ViewBadge | undefined {
  const differing = [...counts].filter(([, count]) => count > 0);
  const value = differing.reduce((sum, [, count]) => sum + count, 0);
  const descriptions = differing.map(([context, count]) => t('{0} in {1}', countOf(count, 'configuration'), context));
  return value === 0
    ? undefined
    : { value, tooltip: t('Drift from the configuration files: {0}', descriptions.join(', ')) };
}
