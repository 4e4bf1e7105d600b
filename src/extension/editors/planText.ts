import {
  countChanges,
  confirmationsOf,
  createsEmptyStream,
  describeKnownServer,
  formatRejectedPlace,
  listConfirmations,
  sumLossesByStream,
  type PlannedChange,
  type RestoreConfigurationResult,
} from '../../engine';
import { groupDigits } from '../../engine/helpers';
import { listUndoAdvice } from '../services/documents/listUndoAdvice';
import type { PlanPage } from '../services/documents/planPages';
import { confirmationTexts } from '../ui/texts/confirmationTexts';
import { describeOnlyOnServer } from '../ui/texts/describeOnlyOnServer';
import { describeSources } from '../ui/texts/describeSource';
import { countOf, formatFirstNames, formatItemName, joinWithAnd } from '../ui/format';
import { t } from '../ui/l10n';
import { buildDeletionEntries } from './buildDeletionEntries';
import { arrangeButtons, escapeLine, styled, type LineStyle, type PageButton, type PageLine } from './page/pageLine';
import { renderPlanEntries, type PlanEntry, type PlanSection } from './planEntries';

interface SectionLabels {
  /** Section title. */
  title: string;
  /** Label that follows a count in the summary. */
  countLabel: string;
}

/** Labels of the plan's sections, in display order. */
const sectionLabels: Readonly<Record<PlanSection, SectionLabels>> = {
  failed: { title: t('Failed'), countLabel: t('failed') },
  refused: { title: t('Rejected by the server: not sent'), countLabel: t('rejected') },
  delete: { title: t('Delete'), countLabel: t('to delete') },
  deleted: { title: t('Deleted'), countLabel: t('deleted') },
  update: { title: t('Update'), countLabel: t('to update') },
  updated: { title: t('Updated'), countLabel: t('updated') },
  create: { title: t('Create'), countLabel: t('to create') },
  created: { title: t('Created'), countLabel: t('created') },
  notSent: { title: t('Not sent'), countLabel: t('not sent') },
  differs: {
    title: t('Skipped because updates are off'),
    countLabel: t('different but skipped'),
  },
  absent: { title: t('Already deleted'), countLabel: t('already deleted') },
  unchanged: { title: t('Unchanged, with remarks'), countLabel: t('unchanged') },
};

const sectionOrder = Object.keys(sectionLabels) as PlanSection[];
/** Order of the counts in the summary sentence: changes that are applied come before those that are not. */
const summaryOrder: readonly PlanSection[] = [
  ...(['created', 'create', 'updated', 'update', 'deleted', 'delete', 'failed', 'refused'] as const),
  ...(['notSent', 'differs', 'absent', 'unchanged'] as const),
];

/**
 * Renders a plan document.
 *
 * @param toRelativePath Converts an absolute path to a workspace-relative path.
 * @param buttons The plan's buttons, which follow the summary and its warnings.
 * @param adviceButtons The alternatives that warnings advise, which follow the changes.
 */
export function renderPlan(
  shown: PlanPage,
  toRelativePath: (path: string) => string,
  buttons: readonly PageButton[],
  adviceButtons: readonly PageButton[] = [],
): PageLine[] {
  const page = withoutEarlierAttempt(shown);
  const { plan, result } = page;
  const entries = [...buildPlanEntries(page, toRelativePath), ...buildDeletionEntries(page)];
  const unchanged = entries.filter(needsNoRemark).map(({ change }) => formatItemName(change));
  const notes = [
    ...(unchanged.length === 0 ? [] : [t('Unchanged: {0}.', formatFirstNames(unchanged, 3))]),
    ...describeOnlyOnServer(plan),
    ...(plan.keptPlacement
      ? [t('Replicas and placement are kept: {0}.', formatFirstNames(plan.keptPlacement, 3))]
      : []),
    ...renderEmptyStreamsNote(page),
    ...renderValidationStatus(page),
    t('Target: {0} (nats-server {1})', describeKnownServer(plan.server), plan.serverVersion),
  ];
  return [
    styled('heading', t('Plan for context {0}', plan.context)),
    plan.changed === undefined
      ? t('From {0}', describeSources(plan.sources, toRelativePath))
      : t('From an edit of {0}', plan.changed.join(', ')),
    '',
    styled(selectSummaryStyle(page, entries), describePlanState(page, entries)),
    ...renderDeletionWarning(page).map((text) => styled('error', text)),
    ...renderPlanWarning(page),
    ...listUndoAdvice(page).map(({ text }) => styled('warning', `⚠ ${text}`)),
    ...renderMergeOffer(page),
    ...(result?.saved === undefined
      ? []
      : [t('The previous configuration is saved in {0}.', toRelativePath(result.saved))]),
    ...renderSafetyBackups(page, entries, toRelativePath),
    '',
    ...renderButtons(buttons),
    ...renderFileProblems(page, toRelativePath),
    ...sectionOrder.flatMap((part) => renderSection(part, entries)),
    ...renderButtons(adviceButtons),
    ...notes.map((text) => styled('detail', text)),
  ].map(escapeLine);
}

function renderMergeOffer(page: PlanPage): string[] {
  const streams = page.plan.undo?.merges.map(({ stream }) => stream) ?? [];
  if (page.state !== 'open' || streams.length === 0 || countChanges(page.plan) === 0) return [];
  return [
    t(
      'Undo and Merge brings the messages back: after the undo, {0} will be paused, backed up and recreated with its current messages and all those of the safety backup.',
      formatFirstNames(streams, 3),
    ),
  ];
}

function renderButtons(buttons: readonly PageButton[]): PageLine[] {
  return buttons.length === 0 ? [] : [...arrangeButtons(buttons), ''];
}

/** Returns whether an entry is unchanged, and has neither a warning nor a value without effect. */
function needsNoRemark({ part, change }: PlanEntry): boolean {
  return part === 'unchanged' && change.warnings.length + change.changes.length === 0;
}

/** Returns the style of the summary, which is a success only if the server stored every change as it was sent. */
function selectSummaryStyle(page: PlanPage, entries: readonly PlanEntry[]): LineStyle | undefined {
  const { state, plan } = page;
  if (entries.some(({ part }) => part === 'failed')) return 'error';
  if (state !== 'applied') return undefined;
  const isIncomplete = ({ part, differences }: PlanEntry) =>
    part === 'refused' || part === 'notSent' || differences.length > 0;
  return plan.problems.length + listUndoAdvice(page).length > 0 || entries.some(isIncomplete) ? 'warning' : 'success';
}

/** Returns the page without the result of a failed attempt if the user has since started another attempt. */
function withoutEarlierAttempt({ result, ...page }: PlanPage): PlanPage {
  const isResultObsolete = result === undefined || page.state === 'decided' || page.state === 'applying';
  return isResultObsolete ? page : { ...page, result };
}

function buildPlanEntries({ plan, result }: PlanPage, toRelativePath: (path: string) => string): PlanEntry[] {
  const applied = new Map(result?.applied.map((each) => [keyOf(each), each]));
  const failed = new Map(result?.failed.map((each) => [keyOf(each), each]));
  return plan.items.map(({ change }): PlanEntry => {
    const done = applied.get(keyOf(change));
    const error = change.action === 'refused' ? undefined : failed.get(keyOf(change))?.error;
    const part = classifyChange(change, result, done !== undefined, error !== undefined);
    return {
      part,
      change,
      place: formatRejectedPlace(change, toRelativePath),
      deleted: done?.deleted,
      differences: done?.differences ?? [],
      ...(error === undefined ? {} : { error }),
    };
  });
}

function classifyChange(
  { action }: PlannedChange,
  result: RestoreConfigurationResult | undefined,
  done: boolean,
  failed: boolean,
): PlanSection {
  if (result === undefined || (action !== 'create' && action !== 'update')) return action;
  if (failed) return 'failed';
  if (!done) return 'notSent';
  return action === 'create' ? 'created' : 'updated';
}

function keyOf({ stream, consumer }: { stream: string; consumer?: string }): string {
  return JSON.stringify([stream, consumer]);
}

function describePlanState({ state, plan, result }: PlanPage, entries: readonly PlanEntry[]): string {
  const counts = formatCounts(entries, plan.problems.length);
  switch (state) {
    case 'open':
      if (result !== undefined) return t('Nothing was changed: {0}. Choose Apply to try again.', counts);
      if (entries.length + plan.problems.length === 0) return t('There is nothing to apply.');
      return t('{0}. Nothing has been sent.', capitalize(counts));
    case 'decided':
      return t('{0}. Waiting for confirmation. Nothing has been sent.', capitalize(counts));
    case 'applying':
      return t('Applying: {0} …', counts);
    case 'cancelled':
      return result === undefined ? t('Canceled. Nothing was sent.') : t('Canceled. Nothing was changed.');
    case 'applied':
      return result?.applied.length === 0 &&
        !result.failed.some(({ isPartlyApplied }) => isPartlyApplied) &&
        !entries.some(({ part }) => part === 'deleted')
        ? t('Not applied: {0}.', counts)
        : t('Applied: {0}.', counts);
  }
}

/** Formats the number of entries in each section, such as `2 to create, 1 to update, 5 unchanged`. */
function formatCounts(entries: readonly PlanEntry[], unusableCount: number): string {
  const counts = summaryOrder.flatMap((part) => {
    const count = entries.filter((entry) => entry.part === part).length;
    return count === 0 ? [] : [`${groupDigits(count)} ${sectionLabels[part].countLabel}`];
  });
  if (unusableCount > 0) counts.push(t('{0} unusable', countOf(unusableCount, 'file')));
  return counts.length === 0 ? t('nothing') : counts.join(', ');
}

/**
 * Renders the warnings about the effects that need a confirmation, which come first because they cannot be undone. They are also shown
 * after a failed attempt that can be retried.
 */
function renderDeletionWarning({ state, plan }: PlanPage): string[] {
  if (state === 'cancelled' || state === 'applied') return [];
  const pending = listConfirmations(plan);
  const lossesByStream = sumLossesByStream(pending.filter(({ kind }) => kind !== 'deletesStream'));
  const effects = [...Map.groupBy(pending, ({ kind }) => kind)].flatMap(
    ([kind, all]) => confirmationTexts[kind].headline?.(formatFirstNames(all.map(formatItemName), 5)) ?? [],
  );
  if (lossesByStream.length === 0) return effects;
  const first = lossesByStream.slice(0, 5).map(({ stream, messages, exact }) => {
    return exact
      ? t('{0} from {1}', countOf(messages, 'message'), stream)
      : t('up to {0} from {1}', countOf(messages, 'message'), stream);
  });
  const more =
    lossesByStream.length > 5 ? [t('and messages from {0}', countOf(lossesByStream.length - 5, 'more stream'))] : [];
  return [t('⚠ DELETES {0}.', [...first, ...more].join(', ')), ...effects];
}

/** Renders where the deleted messages are saved, or that they are not. */
function renderSafetyBackups(
  { result }: PlanPage,
  entries: readonly PlanEntry[],
  toRelativePath: (path: string) => string,
): PageLine[] {
  const saved = [...(result?.applied ?? []), ...(result?.recreated ?? []), ...(result?.deleted ?? [])];
  const backups = new Map(saved.flatMap(({ stream, savedIn }) => (savedIn ? [[stream, savedIn]] : [])));
  const lines = [
    ...[...backups].map(([stream, path]) => t('The safety backup of {0} is in {1}.', stream, toRelativePath(path))),
    ...(result?.applied ?? []).flatMap(({ stream, unsaved }) =>
      unsaved === undefined
        ? []
        : styled(
            'warning',
            t('The backup of {0} lacks {1} that arrived after it.', stream, countOf(unsaved, 'deleted message')),
          ),
    ),
  ];
  if (!entries.some(({ change, deleted }) => deleted && !backups.has(change.stream))) return lines;
  return [
    styled('warning', t('The deleted messages cannot be brought back, unless an earlier backup has them.')),
    ...lines,
  ];
}

function renderPlanWarning({ state, warning, refreshError }: PlanPage): PageLine[] {
  if (state !== 'open' && state !== 'decided') return [];
  return [refreshError, warning].flatMap((text) => (text === undefined ? [] : styled('warning', `⚠ ${text}`)));
}

/** Renders the note that the streams that a plan creates have no messages. */
function renderEmptyStreamsNote({ state, plan }: PlanPage): string[] {
  const names = plan.items.filter(createsEmptyStream).map(({ change }) => change.stream);
  if (names.length === 0 || (state !== 'open' && state !== 'decided')) return [];
  const label = names.length <= 5 ? joinWithAnd(names) : countOf(names.length, 'new stream');
  return [t('{0} will be empty, because a configuration has no messages.', label)];
}

/**
 * Renders lines that state whether the server has validated the changes, and how many changes it can validate only when
 * they are sent.
 */
function renderValidationStatus({ state, plan }: PlanPage): string[] {
  if (state !== 'open' && state !== 'decided') return [];
  const { questions, unasked } = plan.asked;
  const itemsToSend = plan.items.filter(({ change }) => change.action === 'create' || change.action === 'update');
  const unvalidatedCount = itemsToSend.filter(({ change }) => change.judgedBy === 'unknown').length;
  return [
    ...(questions > unasked.length ? [t('The server has validated the changes without applying them.')] : []),
    ...(unvalidatedCount === 0
      ? []
      : [
          unvalidatedCount === 1
            ? t('The server can validate {0} only when it is sent.', countOf(unvalidatedCount, 'change'))
            : t('The server can validate {0} only when they are sent.', countOf(unvalidatedCount, 'change')),
        ]),
    ...unasked.map((reason) => `  ${reason}`),
  ];
}

function renderSection(part: PlanSection, entries: readonly PlanEntry[]): PageLine[] {
  const sectionEntries = entries.filter((entry) => entry.part === part && !needsNoRemark(entry));
  if (sectionEntries.length === 0) return [];
  // List changes that need a confirmation first, so that they are not buried among hundreds of others.
  const sorted = [...sectionEntries].sort(
    (a, b) => confirmationsOf(b.change).length - confirmationsOf(a.change).length,
  );
  const title = `${sectionLabels[part].title} (${groupDigits(sectionEntries.length)})`;
  return [styled('heading', title), ...renderPlanEntries(sorted), ''];
}

function renderFileProblems({ plan }: PlanPage, toRelativePath: (path: string) => string): PageLine[] {
  // Each message names its file and line.
  const lines = [
    ...plan.problems.map(({ file, message }) =>
      styled('error', `  ${message.replace(file, () => toRelativePath(file))}`),
    ),
    ...(plan.warnings ?? []).map(({ text }) => styled('warning', `  ${text}`)),
  ];
  if (lines.length === 0) return [];
  return [styled('heading', t('Files that could not be used ({0})', lines.length)), ...lines, ''];
}

function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
