import { assessPrune, type PruneBackupsResult } from '../../../engine';
import { summarizeJudgement, type Summary } from '../../ui/describeFindings';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Summarizes a prune of the chosen sets. Returns undefined if the user declined every deletion. */
export function summarizePrune(result: PruneBackupsResult, chosen: readonly string[]): Summary | undefined {
  const assessment = assessPrune(result, new Set(chosen));
  const deletedCount = result.sets.filter(({ outcome = 'failed' }) => outcome !== 'failed').length;
  const reducedCount = result.sets.filter(
    ({ outcome = 'failed', reducedTo }) => outcome !== 'failed' && reducedTo,
  ).length;
  const keptCount = result.sets.length - deletedCount;
  const summary = summarizeJudgement(
    assessment,
    assessment.status === 'cancelled' && t('The prune was canceled.'),
    reducedCount === 0
      ? t('Deleted {0} and kept {1}.', countOf(deletedCount, 'backup'), keptCount)
      : t(
          'Deleted {0}, reduced {1} and kept {2}.',
          countOf(deletedCount - reducedCount, 'backup'),
          reducedCount,
          keptCount,
        ),
  );
  return deletedCount > 0 || summary.needsAttention ? summary : undefined;
}
