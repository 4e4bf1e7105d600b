import { assessPrune, type PruneBackupsResult } from '../../../engine';
import { summarizeJudgement, type Summary } from '../../ui/describeFindings';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Summarizes a prune of the chosen sets. Returns undefined if the user declined every deletion. */
export function summarizePrune(result: PruneBackupsResult, chosen: readonly string[]): Summary | undefined {
  const assessment = assessPrune(result, new Set(chosen));
  const deletedCount = result.sets.filter(({ outcome = 'failed' }) => outcome !== 'failed').length;
  const summary = summarizeJudgement(
    assessment,
    assessment.status === 'cancelled' && t('The prune was canceled.'),
    t('Deleted {0} and kept {1}.', countOf(deletedCount, 'backup'), result.sets.length - deletedCount),
  );
  return deletedCount > 0 || summary.needsAttention ? summary : undefined;
}
