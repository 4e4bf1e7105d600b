import type { ConfigurationPlan } from '../../../engine';
import { formatFirstNames, formatItemName } from '../format';
import { t } from '../l10n';

/** Returns a sentence about the streams and consumers that a plan's folder has no file for, if there are any. */
export function describeOnlyOnServer({ onlyOnServer = [] }: ConfigurationPlan): string[] {
  const names = onlyOnServer.map(formatItemName);
  return names.length === 0 ? [] : [t('Not in these files, and kept: {0}.', formatFirstNames(names, 10))];
}
