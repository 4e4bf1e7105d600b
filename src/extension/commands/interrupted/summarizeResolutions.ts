import {
  afterReview,
  assessResolution,
  joinRestores,
  needsAttention,
  type Resolution,
  type ResolutionPlan,
  type StreamResolution,
} from '../../../engine';
import { buildHeadline, joinSentences, type Summary } from '../../ui/describeFindings';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { summarizeRemoval } from '../delete/removalTexts';
import { summarizeRestore } from '../restore/summarizeRestore';

/** Summarizes the resolutions of one run. The restores share one summary, and several kinds of results are counted first. */
export function summarizeResolutions(
  context: string,
  plans: readonly ResolutionPlan[],
  { results, seconds, resolution }: { results: readonly StreamResolution[]; seconds: number; resolution: Resolution },
  formatPath: (path: string) => string,
): Summary & { headline: string } {
  const parts = joinRestores(results, seconds).map((result) => {
    const { restore, removal, isResolved, warnings = [] } = result;
    const change = restore
      ? summarizeRestore(context, restore, formatPath)
      : removal && summarizeRemoval({ kind: 'stream' }, removal);
    const plan = plans.find(({ operation }) => 'stream' in result && operation.stream === result.stream);
    const outcome = change?.text ?? (isResolved && plan && describeResolvedStream(plan));
    return { change, outcome, text: joinSentences([outcome, ...warnings]), ...assessResolution(context, result) };
  });
  const judgement = {
    status: parts.find(({ status }) => status !== 'ok')?.status ?? 'ok',
    findings: afterReview(parts.flatMap(({ findings }) => findings)),
  };
  const resolvedCount = results.filter(({ isResolved }) => isResolved).length;
  const only = parts.length === 1 ? parts[0] : undefined;
  const total = only
    ? undefined
    : t('Resolved {0} of {1} in {2}.', resolvedCount, countOf(results.length, 'operation'), context);
  // The summary of a restore would otherwise read like that of the finished replace.
  const isRolledBack = resolution === 'rollBack' && only?.change !== undefined && resolvedCount === results.length;
  const label = (text: string) => (isRolledBack ? t('Rollback: {0}', text) : text);
  return {
    text: label(joinSentences([total, ...parts.map(({ text }) => text)])),
    headline: label(only?.change?.headline ?? buildHeadline(judgement, total, only?.outcome)),
    needsAttention: needsAttention(judgement),
  };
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
