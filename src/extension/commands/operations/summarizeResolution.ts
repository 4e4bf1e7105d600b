import { assessResolution, needsAttention, type ResolutionPlan, type ResolutionResult } from '../../../engine';
import { buildHeadline, type Summary } from '../../ui/describeFindings';
import { t } from '../../ui/l10n';
import { summarizeRemoval } from '../delete/removalTexts';
import { summarizeRestore } from '../restore/summarizeRestore';

export function summarizeResolution(
  { operation: { context, stream }, original }: ResolutionPlan,
  result: ResolutionResult,
  formatPath: (path: string) => string,
): Summary {
  const { restore, removal } = result;
  const change = restore
    ? summarizeRestore(context, restore, formatPath)
    : removal && summarizeRemoval({ kind: 'stream' }, removal);
  const noChange = original
    ? t('Stream {0} has its original subjects and messages.', stream)
    : t('The deletion of stream {0} is complete.', stream);
  const assessment = assessResolution(context, result);
  const text = change?.text ?? noChange;
  const headline = change?.headline ?? buildHeadline(assessment, text);
  return { text, headline, needsAttention: needsAttention(assessment) };
}
