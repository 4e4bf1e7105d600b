import { needsAttention, sortBySeverity, type Finding, type Judgement } from '../../engine';
import { withFinalPeriod } from '../../engine/helpers';
import { countOf } from './format';
import { t } from './l10n';

/** Returns findings as the sentences of a notification, most severe first, because a long notification is truncated. */
export function describeFindings(findings: readonly Finding[]): string[] {
  return sortBySeverity(findings).flatMap(({ text, context }, index, sorted) => [
    ...(context === undefined || context === sorted[index - 1]?.context ? [] : [t('In {0}:', context)]),
    withFinalPeriod(text),
  ]);
}

/** Builds a notification from the sentences about what was done and the first three findings that are not notes. */
export function summarizeJudgement(judgement: Judgement, ...done: (string | false | undefined)[]): Summary {
  const problems = new Set(describeFindings(judgement.findings.filter(({ severity }) => severity !== 'note')));
  const rest = problems.size > 3 && t('Not shown: {0}.', countOf(problems.size - 3, 'more problem'));
  const text = joinSentences([...done, ...[...problems].slice(0, 3), rest]);
  return { text, needsAttention: needsAttention(judgement) };
}

/** Joins the sentences that are present. */
export function joinSentences(sentences: readonly (string | false | undefined)[]): string {
  return sentences.filter(Boolean).join(' ');
}

/** The text of a notification, and whether it is a warning. */
export interface Summary {
  text: string;
  needsAttention: boolean;
}
