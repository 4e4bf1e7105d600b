import type { ConfigurationPlan } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { formatItemName } from '../../ui/format';
import { t } from '../../ui/l10n';
import { pickMany } from '../../ui/questions/ask';

/**
 * Prompts for the streams and consumers without a file that a plan should delete. Returns them as `STREAM` or `STREAM/CONSUMER`, or
 * undefined if the user cancels.
 */
export async function chooseDeletions({
  context,
  deletions = [],
  onlyOnServer = [],
}: ConfigurationPlan): Promise<string[] | undefined> {
  const choices = [...deletions.map(({ deletion }) => deletion), ...onlyOnServer].map((item) => ({
    label: escapeInvisible(formatItemName(item)),
    description: item.consumer === undefined ? t('stream') : t('consumer'),
    value: item.consumer === undefined ? item.stream : `${item.stream}/${item.consumer}`,
  }));
  const planned = choices.slice(0, deletions.length).map(({ value }) => value);
  const prompt = t('Select the streams and consumers to delete. A plan is shown first.');
  return await pickMany(t('Delete items without files in {0}', context), prompt, choices, planned);
}
