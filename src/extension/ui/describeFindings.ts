import { sortBySeverity, type Finding } from '../../engine';
import { withFinalPeriod } from '../../engine/helpers';
import { t } from './l10n';

/** Returns findings as the sentences of a notification, most severe first, because a long notification is truncated. */
export function describeFindings(findings: readonly Finding[]): string[] {
  return sortBySeverity(findings).flatMap(({ text, context }, index, sorted) => [
    ...(context === undefined || context === sorted[index - 1]?.context ? [] : [t('In {0}:', context)]),
    withFinalPeriod(text),
  ]);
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
