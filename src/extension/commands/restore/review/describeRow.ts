import { describeSkippedEmptyStream, type PlannedStream } from '../../../../engine';
import { formatBytes, groupDigits } from '../../../../engine/helpers';
import type { Note } from '../../../../webview/protocol/note';
import type { Cell, RowAction, RowView } from '../../../../webview/protocol/restoreReview';
import { countMerged, countOf } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import { sanitizeName } from '../../../ui/sanitize';
import { describeRowFields, findPlanFieldError } from './describeFields';
import { createNote, toDisplayText } from '../../../ui/texts/displayText';
import { describeRepair } from './describeRepair';
import type { RowChoice } from './readChoices';
import { isRestorable, type RestoreReview } from './restoreReview';
import { isUpload, listActions, targetOf } from './reviewRow';

/** A note before it is prepared for display. */
export type RawNote = Pick<Note, 'severity' | 'text'>;

export function describeRow(review: RestoreReview, choice: RowChoice, notes: readonly RawNote[]): RowView {
  const { row, action, name } = choice;
  const stream = sanitizeName(row.stream);
  const isExpanded = isUpload(action) && row.isExpanded;
  const hasSeveralSources = review.rows.some(({ from }) => from.source !== row.from.source);
  const isLost = review.target.streams.get(targetOf(row))?.isLost === true;
  const options = listActions(row, review.target.streams).map((value) => ({ value, label: labelOf(value, isLost) }));
  const planned = review.planOf(row)?.planned;
  return {
    id: row.id,
    name: stream,
    details: [
      ...(name === row.stream || choice.errors.name !== undefined ? [] : [t('as {0}', sanitizeName(name))]),
      ...(hasSeveralSources ? [toDisplayText(t('from {0}', row.from.name))] : []),
    ],
    action: { label: t('Action for {0}', stream), value: action, options },
    cells: [describeServer(review, choice), describeBackup(choice, planned), ...describeCosts(choice, planned)],
    notes: notes.map(({ severity, text }) => createNote(severity, text)),
    areNotesOutdated: isExpanded && review.planOf(row) === undefined,
    links: listLinks(review, choice),
    ...(isUpload(action) && { toggle: { text: t('Options'), label: t('Options for {0}', stream), isExpanded } }),
    fields: isExpanded ? describeRowFields(review, choice) : [],
  };
}

export function labelOf(action: RowAction, isLost = false): string {
  const labels: Record<RowAction, string> = {
    restore: t('Restore'),
    rename: t('Restore under a new name'),
    merge: t('Merge'),
    replace: isLost ? t('Replace without a backup') : t('Replace'),
    replaceEmpty: t('Replace empty stream'),
    update: t('Update configuration only'),
    skip: t('Skip'),
  };
  return labels[action];
}

/** Returns the errors and warnings of a row, without the errors that are shown at a visible field. */
export function listNotes(review: RestoreReview, choice: RowChoice): RawNote[] {
  const { row, errors } = choice;
  const { planned, error } = review.planOf(row) ?? {};
  const isAtField = findPlanFieldError(review, choice) !== undefined && row.isExpanded;
  const failures = [
    ...(row.isExpanded ? [] : Object.values(errors)),
    ...(error === undefined || isAtField ? [] : [error.message]),
    ...(planned?.error === undefined ? [] : [planned.error.message]),
  ];
  const warnings =
    isRestorable(planned) || planned?.merge !== undefined
      ? (planned?.warnings ?? [])
      : (planned?.unfinished ?? review.target.unfinished.get(targetOf(row)) ?? []);
  const information = [
    describeAction(review, choice) ?? [],
    describeRepair(choice, review.target.streams.get(row.stream)),
  ].flat();
  const others = isUpload(choice.action) ? (row.offers ?? []).map(({ text }) => text) : [];
  return [
    ...failures.map((text) => ({ severity: 'error' as const, text })),
    ...information.map((text) => ({ severity: 'info' as const, text })),
    ...[...others, ...warnings, ...describeSkip(review, choice)].map((text) => ({
      severity: 'warning' as const,
      text,
    })),
  ];
}

function describeSkip({ target }: RestoreReview, { row, action, name }: RowChoice): string[] {
  const { config, state } = target.streams.get(name) ?? {};
  const { messages } = row.backedUp?.manifestEntry ?? row.backedUp?.state ?? {};
  if (action !== 'skip' || config === undefined || state === undefined || typeof messages !== 'number') return [];
  const warning = describeSkippedEmptyStream({ config, state }, messages);
  return warning === undefined ? [] : [warning];
}

function describeAction({ target }: RestoreReview, { row, action, name }: RowChoice): string | undefined {
  if (action === 'update')
    return t('A configuration plan opens next. No messages are restored, and lower limits can delete existing ones.');
  if (action === 'replace' && row.preset.as !== undefined)
    return t('Replace is selected because this step needs the name {0}, which an existing stream has.', name);
  if (action === 'skip' && target.streams.get(name)?.isLost === true)
    return t('A lost stream becomes available again if its servers come back with their data. Otherwise, replace it.');
  return undefined;
}

function describeServer(review: RestoreReview, { row }: RowChoice): Cell {
  const existing = review.target.streams.get(targetOf(row));
  const planned = review.planOf(row)?.planned;
  const state = planned?.merge?.live.state ?? planned?.replaces?.state ?? existing?.state;
  if (existing === undefined) return { text: t('Does not exist') };
  if (state !== undefined && planned?.unanswered !== true) return describeSize(state);
  return existing.isLost || planned?.unanswered ? { text: t('No response'), isWarning: true } : { text: t('Exists') };
}

function describeBackup({ row: { backedUp } }: RowChoice, planned: PlannedStream | undefined): Cell {
  const { messages, bytes } = backedUp?.manifestEntry ?? backedUp?.state ?? {};
  const size =
    typeof messages === 'number' && typeof bytes === 'number'
      ? describeSize({ messages, bytes })
      : { text: t('Unknown') };
  if (planned?.merge !== undefined) {
    const { returned, unit } = planned.merge.report;
    return { ...size, detail: t('{0} to bring back', countMerged(returned, unit)) };
  }
  if (planned?.filtered !== undefined) {
    const { kept, dropped } = planned.filtered;
    const detail = [t('{0} kept', groupDigits(kept)), t('{0} dropped', groupDigits(dropped))].join('\n');
    return { text: countOf(kept + dropped, 'message'), detail };
  }
  return planned?.upload === undefined ? size : describeSize(planned.expected);
}

function describeSize({ messages, bytes }: { messages: number; bytes: number }): Cell {
  return { text: countOf(messages, 'message'), detail: formatBytes(bytes) };
}

/** Describes the messages that a replace loses and the consumers that it moves or deletes. */
function describeCosts({ action, request }: RowChoice, planned: PlannedStream | undefined): Cell[] {
  const both = (cell: Cell) => [cell, cell];
  if (request !== undefined && planned === undefined) return both({ text: '…' });
  if (planned === undefined || !isRestorable(planned)) return both({ text: action === 'skip' ? '' : '–' });
  if (planned.action === 'restore') return both({ text: t('None') });
  if (planned.merge !== undefined) {
    const { redelivered } = planned.merge.report;
    const repeats = { text: countOf(redelivered, 'message'), detail: t('delivered again'), isWarning: true };
    return [{ text: t('None') }, redelivered === 0 ? { text: t('None') } : repeats];
  }
  if (planned.replaces === undefined) return both({ text: t('Unknown'), isWarning: true });
  const { lostMessages: lost, changedConsumers: changed, rewoundConsumers: rewound } = planned.replaces;
  return [
    lost === 0 ? { text: t('None') } : { text: t('Up to {0}', groupDigits(lost)), isWarning: true },
    {
      text: rewound === 0 ? t('None') : groupDigits(rewound),
      ...(changed > rewound && { detail: countOf(changed - rewound, 'other change') }),
      ...(changed > 0 && { isWarning: true }),
    },
  ];
}

function listLinks(review: RestoreReview, { row, action }: RowChoice): RowView['links'] {
  const { streams, unfinished } = review.target;
  const existing = streams.get(row.stream);
  const hasFiles = row.isExpanded && row.from.passing !== true && row.backedUp?.config !== undefined;
  const canCompare = existing !== undefined && !existing.isLost && row.from.passing !== true;
  const isUnfinished = review.planOf(row)?.planned?.unfinished !== undefined || unfinished.has(targetOf(row));
  const otherBackups = (row.sources ?? []).flatMap(({ source, name }, index) =>
    source === row.from.source ? [] : { name: index, label: toDisplayText(t('Use {0}', name)) },
  );
  return [
    ...(isUpload(action) ? otherBackups : []),
    ...(isUnfinished ? [{ name: 'resolveOperation' as const, label: t('Resolve Unfinished Operation…') }] : []),
    ...(canCompare && (row.isExpanded || action === 'update')
      ? [{ name: 'compare' as const, label: t('Compare Configuration with Server') }]
      : []),
    ...(hasFiles && isUpload(action)
      ? [{ name: 'showConfiguration' as const, label: t('Show Configuration in Backup') }]
      : []),
  ];
}
