import { isDamageCode, toPlainError, type PlainError } from '../../errors';
import { stepsFieldOf, type NextStep } from '../../nextStep';
import { redact } from '../../redact';
import { joinFirstNames } from '../../util/text/format';
import type { RunStatus } from './exitCodes';

/**
 * How much a finding matters, most severe first. `urgent`: data is at risk until the user acts. `error`: part of the
 * work failed. `warning`: the work is done, with a caveat. `note`: nothing is wrong.
 */
const severities = ['urgent', 'error', 'warning', 'note'] as const;
export type Severity = (typeof severities)[number];

export interface Finding {
  severity: Severity;
  /** One or more sentences. A final path has no period, so that it can be copied from a terminal. */
  text: string;
  /** The text for a short result that follows its plan. Empty if such a result omits the finding. Default: `text`. */
  brief?: string;
  /** True if the plan has shown this caution. */
  isPlanned?: boolean;
  /** Present if a front end may group the finding with others, or offer an action for it. */
  kind?:
    | 'loss'
    | 'failed'
    | 'canceled'
    | 'replaced'
    | 'replacedEmpty'
    | 'merged'
    | 'clients'
    | 'restart'
    | 'damage'
    | 'shortLeader'
    | 'notDecrypted';
  stream?: string | undefined;
  /** True if the text of a `failed` or `canceled` finding is known to name its stream. */
  namesStream?: boolean;
  /** True if a `loss` finding is about the resets that a backup found, which a front end may announce in its own words. */
  isAboutResets?: boolean;
  /** Context of the finding in a result of several accounts. */
  context?: string | undefined;
  /** The actions that the text advises. */
  steps?: NextStep[] | undefined;
}

/** The engine's judgement of a result. Front ends word and arrange it, but never decide what is a problem. */
export interface Judgement {
  status: RunStatus;
  findings: Finding[];
}

/** A judgement with the text for a terminal, where `details` has the findings as lines. */
export type Assessment = Judgement & RunReport;

export function createAssessment(status: RunStatus, summary: string, findings: Finding[]): Assessment {
  const toLine = ({ kind, stream, namesStream, text }: Finding) =>
    (kind === 'failed' || kind === 'canceled') && !namesStream ? `${stream}: ${text}` : text;
  const details = combineCancellations(findings).map(toLine);
  return { status, details, summary, findings, ...stepsFieldOf(sortBySeverity(findings)) };
}

/** Combines the cancellations that differ only in their stream, because a large account would get hundreds of lines. */
function combineCancellations(findings: readonly Finding[]): Finding[] {
  const groups = Map.groupBy(findings, (each) =>
    each.kind === 'canceled' ? each.text.replace(`stream ${each.stream} `, '') : Symbol(),
  );
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (first === undefined || others.length === 0) return first ?? [];
    const names = others.map(({ stream = '' }) => stream);
    return { ...first, text: `${first.text} The same applies to ${joinFirstNames(names, 10)}.` };
  });
}

/** Returns one finding for each text that is present. */
export function toFindings(
  severity: Severity,
  texts: readonly (string | undefined)[] = [],
  fields: Omit<Finding, 'severity' | 'text'> = {},
): Finding[] {
  return texts.flatMap((text) => (text === undefined ? [] : { severity, text, ...fields }));
}

/**
 * Returns whether a result needs the user's attention. A backup that finds a reset does, although its status is `ok`.
 * Drift that the user chose not to apply does not, although its status is `drifted`.
 */
export function needsAttention({ status, findings }: Judgement): boolean {
  return (status !== 'ok' && status !== 'drifted') || findings.some(({ severity }) => severity !== 'note');
}

/** Returns the findings for a user who has approved the plan. A caution that the plan has shown is only a note. */
export function afterReview(findings: readonly Finding[]): Finding[] {
  return findings.map((each) => (each.severity === 'warning' && each.isPlanned ? { ...each, severity: 'note' } : each));
}

export function sortBySeverity(findings: readonly Finding[]): Finding[] {
  return findings.toSorted((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity));
}

/** Returns a judgement that is incomplete if there is any error. */
export function judgeByErrors(errors: readonly string[], others: Judgement['findings'] = []): Judgement {
  return { status: errors.length > 0 ? 'incomplete' : 'ok', findings: [...toFindings('error', errors), ...others] };
}

/**
 * Status and human-readable text of a result, shared by the command-line tool, tasks and schedules. The text is not yet
 * redacted.
 */
export interface RunReport<Line = string> {
  status: RunStatus;
  /** One line for each problem or notable fact. */
  details: Line[];
  summary: string;
  /** The actions that the user can take next, most useful first. */
  steps?: NextStep[];
}

/** Builds the report for a run that threw an error. */
export function reportError(error: unknown): RunReport {
  const { code, message } = toPlainError(error);
  const status = code === 'cancelled' ? 'cancelled' : code === 'invalidOption' ? 'invalid' : 'failed';
  return { status, details: [], summary: message };
}

/** Builds the report for an error of a command that reads a backup, which is `damaged` if the backup is the cause. */
export function reportReadError(error: unknown): RunReport & { error: PlainError } {
  const report = { ...reportError(error), error: toPlainError(error) };
  const { code } = report.error;
  return isDamageCode(code) || code === 'objectDamaged' ? { ...report, status: 'damaged' } : report;
}

const maxStoredSummaryLength = 2000;

/** Returns a summary as the record of an unattended run stores it: without secrets, and of limited length. */
export function toStoredSummary(summary: string): string {
  return redact(summary).slice(0, maxStoredSummaryLength);
}
