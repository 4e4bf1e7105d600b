import { mayNeedUpdate, type StreamDifferences } from '../../../../engine';
import type { ComparisonView } from '../../../../webview/protocol/restoreReview';
import { countOf, formatFirstNames } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import { toDisplayText } from '../../../ui/texts/displayText';
import type { RestoreReview } from './restoreReview';
import { isComparable, type ReviewRow } from './reviewRow';

/** Maximum number of fields or consumers that a sentence of the tooltip names. */
const maxNames = 10;

/** Returns whether a row's stream differs from its backup, or has not been compared completely. */
export function mayDiffer({ target, comparisons }: RestoreReview, row: ReviewRow): boolean {
  if (!isComparable(row, target.streams)) return false;
  const differences = comparisons.find(row);
  return mayNeedUpdate(differences) || differences?.extraConsumers.length !== 0;
}

/** Describes how a row's existing stream differs from its backup. Returns undefined if there is nothing to compare. */
export function describeDifferences(review: RestoreReview, row: ReviewRow): ComparisonView | undefined {
  if (!isComparable(row, review.target.streams)) return undefined;
  if (!mayDiffer(review, row))
    return {
      text: t('Same configuration'),
      tooltip: t('The stream and its durable consumers are configured as in the backup. Messages are not compared.'),
    };
  const differences = review.comparisons.find(row);
  const text = differences === undefined ? t('Comparing…') : countDifferences(differences);
  return {
    text,
    tooltip: toDisplayText(differences === undefined ? '' : listDifferences(differences)),
    linkLabel: row.from.passing ? undefined : toDisplayText(t('{0} (diff of {1})', text, row.stream)),
  };
}

export function describeExtraConsumers(names: readonly string[]): string {
  return t('Consumers only on the server, which an update keeps: {0}.', formatFirstNames(names, maxNames));
}

function countDifferences({ fields, changedConsumers, missingConsumers, extraConsumers }: StreamDifferences): string {
  const consumers = changedConsumers.length + missingConsumers.length + extraConsumers.length;
  const fieldCount = countOf(fields.length, 'field');
  const consumerCount = countOf(consumers, 'consumer');
  if (fields.length > 0 && consumers > 0) return t('{0} and {1} differ', fieldCount, consumerCount);
  if (fields.length > 0) return fields.length === 1 ? t('1 field differs') : t('{0} differ', fieldCount);
  if (consumers === 0) return t('Not compared');
  if (consumers === missingConsumers.length) return t('{0} missing', consumerCount);
  if (consumers === extraConsumers.length) return countOf(consumers, 'extra consumer');
  return consumers === 1 ? t('1 consumer differs') : t('{0} differ', consumerCount);
}

function listDifferences(differences: StreamDifferences): string {
  const about = (names: readonly string[], describe: (list: string) => string) =>
    names.length === 0 ? [] : describe(formatFirstNames(names, maxNames));
  return [
    about(differences.fields, (list) => t('Fields that differ: {0}.', list)),
    about(differences.changedConsumers, (list) => t('Consumers that differ: {0}.', list)),
    about(differences.missingConsumers, (list) => t('Consumers only in the backup: {0}.', list)),
    differences.extraConsumers.length === 0 ? [] : describeExtraConsumers(differences.extraConsumers),
    differences.problem ?? [],
  ]
    .flat()
    .join(' ');
}
