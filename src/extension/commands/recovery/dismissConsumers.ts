import {
  describeResetConsumers,
  dismissResetConsumers,
  formatConsumerNames,
  listResetConsumers,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { t } from '../../ui/l10n';
import { withWaitingIndicator } from '../../ui/progress';
import { confirm } from '../../ui/questions/ask';
import { getSingleContext, type Selection } from '../options/selection';

/** Ends the runbook's step that restores the positions of a context's consumers, after showing those positions. */
export async function dismissConsumers(
  { recoveries, requests, notifier }: Pick<Services, 'recoveries' | 'requests' | 'notifier'>,
  selection: Selection,
): Promise<void> {
  const context = getSingleContext(selection);
  if (context === undefined) return;
  const report = await withWaitingIndicator(t('Reading the consumers of {0}', context), recoveries.assess(context));
  const consumers = listResetConsumers(report.streams);
  if (consumers.length === 0) return notifier.info(t('No position is left to restore in {0}.', context));
  const question = t('Keep the current position of {0}?', escapeInvisible(formatConsumerNames(consumers)));
  const detail = [
    ...describeResetConsumers(consumers).map(escapeInvisible),
    t('The recorded positions are deleted. Messages that a consumer has skipped are not delivered.'),
  ];
  if (!(await confirm(question, detail.join('\n'), t('Keep Current Positions')))) return;
  await dismissResetConsumers(recoveries.recordLocationsOf(context), consumers);
  requests.request({ context });
}
