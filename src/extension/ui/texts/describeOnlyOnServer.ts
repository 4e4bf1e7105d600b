import type { ConfigurationPlan } from '../../../engine';
import { formatFirstNames } from '../format';
import { t } from '../l10n';

/** Returns a sentence about the streams and consumers that a plan's folder has no file for, if there are any. */
export function describeOnlyOnServer({ onlyOnServer = [] }: ConfigurationPlan): string[] {
  const names = onlyOnServer.map(({ stream, consumer }) =>
    consumer === undefined ? stream : t('{0} of {1}', consumer, stream),
  );
  return names.length === 0 ? [] : [t('Only on the server, and kept: {0}.', formatFirstNames(names, 10))];
}
