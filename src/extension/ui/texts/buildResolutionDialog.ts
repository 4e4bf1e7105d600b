import {
  compareNames,
  isShownInFull,
  noteSummaries,
  textOfWarning,
  type PlanWarning,
  type ReopeningStep,
  type Resolution,
  type ResolutionPlan,
  type ResolutionPlans,
} from '../../../engine';
import { escapeInvisible, escapeMarkdown } from '../../../engine/helpers';
import { countOf, formatFirstNames, joinNames } from '../format';
import { t } from '../l10n';

/** The texts of a dialog that confirms how unfinished operations will be resolved. */
export interface ResolutionDialog {
  question: string;
  detail: string;
  button: string;
  /** Markdown with the full plan of each stream. Undefined if the dialog leaves nothing out. */
  report?: string | undefined;
}

/** A warning, with the streams that it concerns unless it concerns all of them. */
interface SharedWarning {
  text: string;
  streams: string | undefined;
}

type FormatPath = (path: string) => string;

const maxNames = 3;
/** Number of lines, including the empty ones between paragraphs, with which a dialog fits a window of 700 pixels. */
const maxLines = 24;
/** Number of characters that fit on a line of the narrowest dialog. */
const lineLength = 45;

/**
 * Builds the dialog of _Finish_ or _Roll Back_. Each step and each warning is stated once for all streams that have it.
 * If a plan deletes its stream, the button label says so.
 */
export function buildResolutionDialog(
  context: string,
  { plans: unsorted, problems }: ResolutionPlans,
  resolution: Resolution,
  formatPath: FormatPath,
): ResolutionDialog {
  const plans = unsorted.toSorted((a, b) => compareNames(streamOf(a), streamOf(b)));
  const isRollback = resolution === 'rollBack';
  const subject = formatOperations(plans.map(streamOf));
  const question = isRollback
    ? t('Roll back {0} in {1}?', subject, context)
    : t('Finish {0} in {1}?', subject, context);
  const describeGroup = (group: readonly ResolutionPlan[]) => describeStep(group, resolution, formatPath);
  const steps = [...Map.groupBy(plans, stepKindOf).values()].map(describeGroup);
  const leftOut =
    problems.length > 1 ? [t('This leaves out {0}.', countOf(problems.length, 'other operation'))] : problems;
  const detail = fitParagraphs(
    [...steps, ...describeRemovals(plans, resolution), ...leftOut],
    summarizeWarnings(plans),
  );
  const sections = plans.map((plan) => ({
    title: streamOf(plan),
    texts: [describeGroup([plan]), ...plan.warnings.map(textOfWarning)],
  }));
  if (problems.length > 0) sections.push({ title: t('Left out'), texts: problems });
  const isComplete = sections.every(({ texts }) => texts.every((text) => detail.includes(escapeInvisible(text))));
  const deleting = plans.filter(({ deletesStream, merges }) => deletesStream && merges === undefined);
  const harmless = isRollback ? t('Roll Back') : t('Finish');
  const destructive = deleting.some(({ restore }) => restore) ? t('Delete and Replace') : t('Delete');
  return {
    question,
    detail,
    button: deleting.length === 0 ? harmless : destructive,
    report: isComplete ? undefined : formatReport(question, sections),
  };
}

/** Builds the dialog for the operations that have no record, such as a plain restore. */
export function buildReopeningDialog(context: string, unsorted: readonly ReopeningStep[]): ResolutionDialog {
  const steps = unsorted.toSorted((a, b) => compareNames(a.stream, b.stream));
  const streamsOf = (group: readonly ReopeningStep[]) => group.map(({ stream }) => stream);
  const question = t('Resolve {0} in {1}?', formatOperations(streamsOf(steps)), context);
  const sections = steps.map((step) => ({ title: step.stream, texts: [...describeReopenings([step]), step.origin] }));
  return {
    question,
    detail: fitParagraphs(describeReopenings(steps), []),
    button: t('Resolve'),
    report:
      steps.length > maxNames || steps.some(({ hasSafetyBackup }) => hasSafetyBackup)
        ? formatReport(question, sections)
        : undefined,
  };
}

function describeReopenings(steps: readonly ReopeningStep[]): string[] {
  const about = (isAffected: (step: ReopeningStep) => boolean, describe: (streams: string) => string) => {
    const streams = steps.filter(isAffected).map(({ stream }) => stream);
    return streams.length === 0 ? [] : [describe(formatStreams(streams))];
  };
  return [
    ...about(
      ({ action }) => action === 'discard',
      (streams) =>
        t('The interrupted restore of {0} will be discarded. Run it again before you start the publishers.', streams),
    ),
    ...about(
      ({ isFollowed }) => isFollowed,
      (streams) =>
        t('{0} will stay closed until then, because mirrors and sourcing streams could skip new messages.', streams),
    ),
    ...about(
      ({ action }) => action === 'open',
      (streams) => t('{0} will accept messages again.', streams),
    ),
    ...about(
      ({ action }) => action === 'removeFence',
      (streams) => t('{0} will not be changed. Only the fence of the operation will be removed.', streams),
    ),
  ];
}

function streamOf({ operation }: ResolutionPlan): string {
  return operation.stream;
}

function formatOperations(streams: readonly string[]): string {
  return streams.length === 1
    ? t('the operation on stream {0}', streams.join(''))
    : countOf(streams.length, 'operation');
}

/** Names a few streams, or counts them: `12 streams (A, B, C and 9 more)`. */
function formatStreams(streams: readonly string[]): string {
  return streams.length <= maxNames
    ? joinNames(streams)
    : t('{0} ({1})', countOf(streams.length, 'stream'), formatFirstNames(streams, maxNames));
}

/** Returns the kind of a plan's step. There are few kinds, so the dialog has room for all of them. */
function stepKindOf({ original, restore, limitReset, merges, verified, deletesStream }: ResolutionPlan) {
  if (verified !== undefined) return 'open';
  if (merges !== undefined) return deletesStream ? 'merge' : 'restoreParts';
  if (limitReset !== undefined) return limitReset.limits.length > 0 ? 'resetLimits' : 'keepLimits';
  if (restore !== undefined) return deletesStream ? 'replace' : 'restore';
  if (deletesStream) return 'delete';
  if (original === undefined) return 'deleted';
  return original.isPaused ? 'resume' : 'unchanged';
}

/** @param plans Plans with the same kind of step. */
function describeStep(plans: readonly ResolutionPlan[], resolution: Resolution, formatPath: FormatPath): string {
  const streams = formatStreams(plans.map(streamOf));
  switch (stepKindOf(plans[0]!)) {
    case 'open':
      return t('{0} will accept messages again. The restore has been verified.', streams);
    case 'merge':
      return t(
        '{0} will be backed up again, and recreated with the messages of {1}.',
        streams,
        describeParts(plans, formatPath),
      );
    case 'restoreParts':
      return t('{0} will be restored.', streams);
    case 'resetLimits':
      return t('These values of {0} will be set back: {1}.', streams, formatLimits(plans));
    case 'keepLimits':
      return t('No limit of {0} needs to be set back. Only the record of the operation will be removed.', streams);
    case 'replace':
      return t('{0} will be deleted, and restored from {1}.', streams, describeSource(plans, resolution, formatPath));
    case 'restore':
      return t('{0} will be restored from {1}.', streams, describeSource(plans, resolution, formatPath));
    case 'delete':
      return t('{0} will be backed up again and then deleted with all messages and consumers.', streams);
    case 'deleted':
      return t('The deletion of {0} is complete. Only the record of the operation will be removed.', streams);
    case 'resume':
      return t('{0} will accept messages again. Nothing was deleted.', streams);
    case 'unchanged':
      return t('The operation did not change {0}. Only its record will be removed.', streams);
  }
}

/** Names the backups that one stream's merge adds. */
function describeParts([first, ...others]: readonly ResolutionPlan[], formatPath: FormatPath): string {
  const sources = others.length > 0 ? [] : (first?.merges?.requests.map(({ source }) => formatPath(source)) ?? []);
  return sources.length === 0 ? t('all parts') : joinNames(sources);
}

/** Lists the fields that are set back, with their values if there is only one stream. */
function formatLimits(plans: readonly ResolutionPlan[]): string {
  const limits = plans.flatMap(({ limitReset }) => limitReset?.limits ?? []);
  const texts = limits.map(({ field, planned }) => (plans.length === 1 ? `${field} ${planned}` : field));
  return [...new Set(texts)].join(', ');
}

/** Names the backup of several restores, with the total of their messages if that is known. */
function describeSource(plans: readonly ResolutionPlan[], resolution: Resolution, formatPath: FormatPath): string {
  const [first = '', ...others] = new Set(plans.map(({ restore }) => restore?.request.source));
  const single = resolution === 'rollBack' ? t('the safety backup') : formatPath(first);
  const several =
    resolution === 'rollBack' ? t('their safety backups') : countOf(others.length + 1, 'different backup');
  const source = others.length === 0 ? single : several;
  const counts = plans.flatMap(({ restore }) => restore?.plan?.streams[0]?.expected.messages ?? []);
  const total = counts.reduce((sum, count) => sum + count, 0);
  return counts.length < plans.length ? source : t('{0}, with {1}', source, countOf(total, 'message'));
}

/** States the total of the messages that the plans remove from the server, and those that the operations have already removed. */
function describeRemovals(plans: readonly ResolutionPlan[], resolution: Resolution): string[] {
  const countRemoved = ({ restore }: ResolutionPlan) => restore?.plan?.streams[0]?.replaces?.lostMessages ?? 0;
  const total = plans.reduce((sum, plan) => sum + countRemoved(plan), 0);
  const deleted = plans.filter((plan) => stepKindOf(plan) === 'restore' && plan.operation.original?.savedIn);
  const sentences = [
    total > 0 && t('This removes up to {0} from the server, after a safety backup.', countOf(total, 'message')),
    resolution === 'finish' &&
      deleted.length > 0 &&
      t('Any newer messages of {0} stay only in a safety backup.', formatStreams(deleted.map(streamOf))),
  ].filter(Boolean);
  return sentences.length === 0 ? [] : [sentences.join(' ')];
}

/** Returns each warning once. The routine ones come last, because the dialog may have no room for them. */
function summarizeWarnings(plans: readonly ResolutionPlan[]): SharedWarning[] {
  const uses = plans.flatMap(({ operation: { kind, stream }, warnings }) =>
    // The summaries are worded for a restore.
    warnings.map((warning) => ({ warning: kind === 'delete' ? textOfWarning(warning) : warning, stream })),
  );
  const summaries = [...Map.groupBy(uses, ({ warning }) => summaryOf(warning))].flatMap(([summary, group]) => {
    if (summary === undefined) return [];
    const { warning } = group[0]!;
    const isOwn = group.length === 1 && typeof warning !== 'string' && isShownInFull(warning.kind);
    const isRoutine = typeof warning !== 'string' && !isShownInFull(warning.kind);
    return {
      text: isOwn ? warning.text : summary,
      isRoutine,
      streams: [...new Set(group.map(({ stream }) => stream))],
    };
  });
  return summaries
    .sort((a, b) => Number(a.isRoutine) - Number(b.isRoutine) || a.streams.length - b.streams.length)
    .map(({ text, streams }) => ({
      text,
      streams: streams.length === plans.length ? undefined : formatStreams(streams),
    }));
}

/** Returns the sentence that stands for a warning. Undefined if the steps and the total of the removals cover it. */
function summaryOf(warning: PlanWarning): string | undefined {
  if (typeof warning === 'string') return warning;
  return warning.kind === 'newerRemoved' ? undefined : noteSummaries[warning.kind];
}

/** Joins the required paragraphs and as many warnings as fit the dialog, and counts the other warnings. */
function fitParagraphs(required: readonly string[], warnings: readonly SharedWarning[]): string {
  const arrange = (count: number) => [
    ...required,
    ...[...Map.groupBy(warnings.slice(0, count), ({ streams }) => streams ?? '')].flatMap(([streams, group]) => {
      const texts = group.map(({ text }) => text);
      return streams === '' ? texts : `${streams}: ${texts.join(' ')}`;
    }),
    ...(count < warnings.length
      ? [t('Also read {0} in the details.', countOf(warnings.length - count, 'more warning'))]
      : []),
  ];
  const countLines = (paragraphs: readonly string[]) =>
    paragraphs.reduce((sum, text) => sum + Math.ceil(text.length / lineLength) + 1, -1);
  let count = Math.min(warnings.length, maxLines);
  while (count > 0 && countLines(arrange(count)) > maxLines) count -= 1;
  return arrange(count).map(escapeInvisible).join('\n\n');
}

function formatReport(question: string, sections: readonly { title: string; texts: readonly string[] }[]): string {
  const blocks = sections.flatMap(({ title, texts }) => [
    `## ${escapeMarkdown(title)}`,
    [...new Set(texts)].map((text) => `- ${escapeMarkdown(text)}`).join('\n'),
  ]);
  return `${[`# ${escapeMarkdown(question)}`, ...blocks].join('\n\n')}\n`;
}
