import { needsAttention, sortBySeverity, type Finding, type Judgement } from '../../engine';
import { withFinalPeriod } from '../../engine/helpers';
import { countOf } from './format';
import { t } from './l10n';
import { splitSentences, withoutFinalPeriod } from './shortenNotification';

/** A sentence or several. Values that are not strings are skipped. */
type OptionalText = string | false | undefined;

interface Problem {
  text: string;
  isUrgent: boolean;
}

/** Returns findings as sentences, most severe first. */
export function describeFindings(findings: readonly Finding[]): string[] {
  return sortBySeverity(findings).flatMap(({ text, context }, index, sorted) => [
    ...(context === undefined || context === sorted[index - 1]?.context ? [] : [t('In {0}:', context)]),
    withFinalPeriod(text),
  ]);
}

/** Summarizes a result with the sentences about what was done and the findings that are not notes. */
export function summarizeJudgement(judgement: Judgement, ...done: OptionalText[]): Summary {
  const text = joinSentences([...done, ...describeProblems(judgement.findings).map(({ text }) => text)]);
  return { text, headline: buildHeadline(judgement, ...done), needsAttention: needsAttention(judgement) };
}

/**
 * Chooses the two sentences of a notification: the first one about what was done, and the most severe problem with the
 * number of the others. Lost data, and any other urgent problem, comes first and can use both sentences.
 */
export function buildHeadline(judgement: Judgement, ...done: OptionalText[]): string {
  const outcome = splitSentences(joinSentences(done));
  const [worst, ...others] = describeHeadlineProblems(judgement);
  if (worst === undefined) return joinSentences(outcome.slice(0, 2));
  const [problem = '', ...explanation] = splitSentences(worst.text);
  const counted = withProblemCount(problem, others.length);
  const sentences = worst.isUrgent
    ? [counted, ...explanation, ...outcome]
    : [...outcome.slice(0, 1), counted, ...explanation];
  return joinSentences(sentences.slice(0, 2));
}

/** Returns the number of problems that a headline must account for. */
export function countProblems(judgement: Judgement): number {
  return describeHeadlineProblems(judgement).length;
}

/** Adds the number of other problems to a sentence, if there are any. */
export function withProblemCount(sentence: string, count: number): string {
  return count === 0 ? sentence : t('{0} (and {1}).', withoutFinalPeriod(sentence), countOf(count, 'more problem'));
}

/** Omits the canceled streams, because the sentences about what was done report a cancellation. */
function describeHeadlineProblems({ findings }: Judgement): Problem[] {
  return describeProblems(findings.filter(({ kind }) => kind !== 'canceled'));
}

/** Returns the distinct findings that are not notes: lost data first, and then by severity. */
function describeProblems(findings: readonly Finding[]): Problem[] {
  const problems = sortBySeverity(findings.filter(({ severity }) => severity !== 'note'))
    .sort((a, b) => Number(b.kind === 'loss') - Number(a.kind === 'loss'))
    .map((finding) => ({
      text: joinSentences(describeFindings([withStreamName(finding)])),
      isUrgent: finding.kind === 'loss' || finding.severity === 'urgent',
    }));
  const seen = new Set<string>();
  return problems.filter(({ text }) => !seen.has(text) && seen.add(text));
}

/** The error of a failed stream can be about a file or a connection, and not name the stream. */
function withStreamName(finding: Finding): Finding {
  const { kind, stream, text } = finding;
  const lacksName = kind === 'failed' && stream !== undefined && !text.includes(stream);
  return lacksName ? { ...finding, text: `${stream}: ${text}` } : finding;
}

/** Joins the sentences that are present. */
export function joinSentences(sentences: readonly OptionalText[]): string {
  return sentences.filter(Boolean).join(' ');
}

/** The text of a notification, and whether it is a warning. */
export interface Summary {
  /** The full text, for the log and for _Show Details_. */
  text: string;
  /**
   * The two sentences that the notification shows. For a result with findings, use {@link buildHeadline}, so that no
   * problem is hidden. Default: the first two sentences of `text`.
   */
  headline?: string;
  /** Whether only the log needs the rest of `text`. Default: false. */
  isHeadlineComplete?: boolean;
  needsAttention: boolean;
}
