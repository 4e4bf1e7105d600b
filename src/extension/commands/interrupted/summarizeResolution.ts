import { assessResolution, needsAttention, type ResolutionPlan, type ResolutionResult } from '../../../engine';
import { buildHeadline, type Summary } from '../../ui/describeFindings';
import { t } from '../../ui/l10n';
import { summarizeRemoval } from '../delete/removalTexts';
import { summarizeRestore } from '../restore/summarizeRestore';

export function summarizeResolution(
  plan: ResolutionPlan,
  result: ResolutionResult,
  formatPath: (path: string) => string,
): Summary {
  const { context } = plan.operation;
  const { restore, removal, warnings = [] } = result;
  const change = restore
    ? summarizeRestore(context, restore, formatPath)
    : removal && summarizeRemoval({ kind: 'stream' }, removal);
  const assessment = assessResolution(context, result);
  const text = change?.text ?? describeResolvedStream(plan);
  const headline = change?.headline ?? buildHeadline(assessment, text);
  return { text: [text, ...warnings].join(' '), headline, needsAttention: needsAttention(assessment) };
}

/** Describes the result of a resolution that neither restores nor deletes the stream. */
function describeResolvedStream({ operation: { stream }, original, limitReset, verified }: ResolutionPlan): string {
  if (verified !== undefined) return t('Stream {0} is restored and accepts messages.', stream);
  if (limitReset !== undefined) {
    return limitReset.limits.length > 0
      ? t('The limits of stream {0} were set back.', stream)
      : t('The record of the unfinished restore of stream {0} was removed.', stream);
  }
  return original
    ? t('Stream {0} has its original subjects and messages.', stream)
    : t('The deletion of stream {0} is complete.', stream);
}
