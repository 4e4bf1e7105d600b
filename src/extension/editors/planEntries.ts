import {
  describeChange,
  describeValue,
  listSourceEdits,
  type AppliedChange,
  type ConfigurationKind,
  type FieldChange,
  type MessagesAtStake,
  type PlainError,
  type PlainValue,
  type PlannedChange,
  type StreamChoice,
} from '../../engine';
import { groupDigits } from '../../engine/helpers';
import { countOf, formatItemName, withLocalTimes } from '../ui/format';
import { t } from '../ui/l10n';
import { describeLoss } from '../ui/texts/describeLoss';
import { styled, type PageLine } from './page/pageLine';

/** The section of a plan document that lists a stream or consumer, according to its planned action or its outcome. */
export type PlanSection =
  | 'failed'
  | 'refused'
  | 'update'
  | 'updated'
  | 'create'
  | 'created'
  | 'delete'
  | 'deleted'
  | 'absent'
  | 'notSent'
  | 'differs'
  | 'unchanged';

export interface PlanEntry {
  part: PlanSection;
  /** For a deletion, a change without fields. */
  change: PlannedChange;
  /** The file and lines that the server rejects. */
  place?: string | undefined;
  /** The error, if applying the change failed. */
  error?: PlainError;
  /** The messages that applying the change has deleted. */
  deleted?: MessagesAtStake | undefined;
  /** Fields that the server stored with a different value than was sent. */
  differences: AppliedChange['differences'];
}

/**
 * Minimum number of entries with identical details that are collapsed into one group. The threshold is higher for
 * entries that have only a name.
 */
const minGroupSize = { details: 3, names: 11 };
/** Maximum width of a line of names, so that a narrow editor does not wrap within a name. */
const maxNameLineWidth = 44;

/**
 * Renders plan entries as lines. Entries with identical details are collapsed into one group if there are enough of
 * them.
 */
export function renderPlanEntries(entries: readonly PlanEntry[]): PageLine[] {
  const entriesByDetails = Map.groupBy(entries, (entry) =>
    JSON.stringify([entry.change.kind, renderEntryDetails(entry)]),
  );
  return [...entriesByDetails.values()].flatMap((group) => {
    const [first] = group;
    const details = first === undefined ? [] : renderEntryDetails(first);
    const threshold = details.length === 0 ? minGroupSize.names : minGroupSize.details;
    return group.length < threshold
      ? group.flatMap((entry) => [`  ${withPlace(formatKindAndName(entry.change), entry)}`, ...details])
      : [`  ${formatGroupTitle(group, details.length > 0)}`, ...details, ...renderGroupNames(group)];
  });
}

function withPlace(name: string, { place }: PlanEntry): string {
  return place === undefined ? name : `${name} (${place})`;
}

function formatGroupTitle(group: readonly PlanEntry[], hasDetails: boolean): string {
  const count = countOf(group.length, group[0]?.change.kind === 'consumer' ? 'consumer' : 'stream');
  return hasDetails ? t('Identical for {0}:', count) : `${count}:`;
}

/** Renders the names of a group, several per line. */
function renderGroupNames(group: readonly PlanEntry[]): string[] {
  const lines: string[] = [];
  let line = '';
  for (const entry of group) {
    const name = withPlace(formatItemName(entry.change), entry);
    if (line !== '' && line.length + name.length + 2 > maxNameLineWidth) {
      lines.push(`${line},`);
      line = '';
    }
    line = line === '' ? name : `${line}, ${name}`;
  }
  return [...lines, line].map((text) => `    ${text}`);
}

const streamChoiceNotes: Readonly<Record<StreamChoice, string>> = {
  fileName: t('Its file is named after this stream.'),
  folderName: t('Its folder is named after this stream.'),
  onlyStream: t('The files around it define only this stream.'),
  filter: t('Its filter matches only this stream.'),
  answer: t('You specified this stream for its file.'),
  selected: t('Its file names no stream, so the selected stream is used.'),
};

function renderEntryDetails({ part, change, error, deleted, differences }: PlanEntry): PageLine[] {
  const { warnings, changes, streamChosenBy } = change;
  const deletes = part === 'updated' || part === 'deleted' ? deleted : change.deletes;
  const explanation = error ?? change.error;
  const deletionStyle = ['update', 'updated', 'delete', 'deleted'].includes(part) ? 'error' : 'warning';
  return [
    ...(streamChosenBy === undefined ? [] : [styled('detail', `      ${streamChoiceNotes[streamChosenBy]}`)]),
    ...(part === 'update' && change.recreation
      ? [styled('warning', `      ⚠ ${t('RECREATES stream {0}.', change.stream)}`)]
      : []),
    ...(explanation === undefined ? [] : [styled('error', `      ${withLocalTimes(explanation.message)}`)]),
    ...(deletes === undefined ? [] : [styled(deletionStyle, `      ⚠ ${describeDeletion(part, deletes)}`)]),
    ...warnings.map((text) => styled('warning', `      ⚠ ${withLocalTimes(text)}`)),
    ...differences.map(({ field, sent, returned }) => {
      const text = t('The server stored {0} as {1}, not {2}.', field, formatPlanValue(returned), formatPlanValue(sent));
      return styled('warning', `      ! ${text}`);
    }),
    ...renderValues(change),
    ...renderFieldChanges(change.kind, changes),
    ...(part === 'update' || part === 'create' ? renderProcedure(change) : []),
  ];
}

function renderProcedure({ procedure }: PlannedChange): PageLine[] {
  if (procedure === undefined) return [];
  return [`      ${t('Steps:')}`, ...procedure.map((text, index) => styled('detail', `        ${index + 1}. ${text}`))];
}

function renderValues({ kind, values = [] }: PlannedChange): string[] {
  const width = measureFieldColumn(values);
  return values.map((each) => `      ${each.field.padEnd(width)}  ${truncate(describeValue(kind, each), 0)}`);
}

function measureFieldColumn(rows: readonly { field: string }[]): number {
  return Math.min(24, Math.max(0, ...rows.map(({ field }) => field.length)));
}

function describeDeletion(part: PlanSection, loss: MessagesAtStake): string {
  const { exact, reason } = loss;
  const countText = describeLoss(loss);
  if (part === 'update' || part === 'delete') return t('DELETES {0}: {1}', countText, reason);
  if (part !== 'updated' && part !== 'deleted') return t('Would delete {0}: {1}', countText, reason);
  return exact ? t('Deleted {0}: {1}', countText, reason) : t('Deletes {0}: {1}', countText, reason);
}

const validationLabels = {
  refused: t('rejected'),
  probablyRefused: t('probably rejected'),
  ignored: t('ignored'),
} as const;

const validationStyles = {
  applies: 'detail',
  refused: 'error',
  probablyRefused: 'warning',
  ignored: 'warning',
} as const;

/** Renders field changes in aligned columns, so that the fields of one stream are easy to compare. */
function renderFieldChanges(kind: PlannedChange['kind'], changes: readonly FieldChange[]): PageLine[] {
  const width = measureFieldColumn(changes);
  return changes.flatMap((change) => {
    const { field, verdict, reason } = change;
    const explanation =
      verdict === 'applies' ? reason : `${validationLabels[verdict]}${reason === undefined ? '' : `: ${reason}`}`;
    const lines = renderFieldChange(field.padEnd(width), kind, change);
    return explanation === undefined
      ? lines
      : [...lines, styled(validationStyles[verdict], `          ${explanation}`)];
  });
}

function formatKindAndName(change: PlannedChange): string {
  return change.kind === 'stream' ? t('stream {0}', formatItemName(change)) : t('consumer {0}', formatItemName(change));
}

/** Maximum number of characters shown of one value. Two values and a field name fit on two lines of a narrow editor. */
const maxValueLength = 60;
/** Number of characters shown before the first difference between two long values. */
const leadingContextLength = 12;

/**
 * Renders a field change, such as `max_age  unlimited → 24 h`. The diff has the raw numbers.
 *
 * @param name The field name, padded.
 */
function renderFieldChange(name: string, kind: ConfigurationKind, change: FieldChange): PageLine[] {
  const edits = listSourceEdits(change).map(({ action, text }) => {
    const labels = { removed: t('removed {0}', text), added: t('added {0}', text), changed: t('changed {0}', text) };
    return `      ${name}  ${labels[action]}`;
  });
  if (edits.length > 0) return edits;
  return [`      ${name}  ${describeChange(kind, change) ?? formatValueChange(change)}`];
}

/** Formats a value on one line. */
function formatPlanValue(value: PlainValue): string {
  return truncate(stringifyValue(value), 0);
}

/**
 * Formats the old and new value. Shows the added and removed items of long lists, and the differing part of other long
 * values.
 */
export function formatValueChange({ from, to }: Pick<FieldChange, 'from' | 'to'>): string {
  const before = stringifyValue(from);
  const after = stringifyValue(to);
  if (before.length <= maxValueLength && after.length <= maxValueLength) return `${before} → ${after}`;
  if (Array.isArray(from) && Array.isArray(to)) return formatListChange(from, to);
  const start = Math.max(0, commonPrefixLength(before, after) - leadingContextLength);
  return `${truncate(before, start)} → ${truncate(after, start)}`;
}

function formatListChange(from: PlainValue[], to: PlainValue[]): string {
  const before = new Set(from.map(stringifyValue));
  const after = new Set(to.map(stringifyValue));
  const added = [...after].filter((text) => !before.has(text));
  const removed = [...before].filter((text) => !after.has(text));
  const parts = [
    `${groupDigits(from.length)} → ${countOf(to.length, 'value')}`,
    ...(removed.length === 0 ? [] : [t('removing {0}', formatList(removed))]),
    ...(added.length === 0 ? [] : [t('adding {0}', formatList(added))]),
    ...(added.length + removed.length === 0 ? [t('reordered')] : []),
  ];
  return parts.join(', ');
}

function formatList(texts: readonly string[]): string {
  const shown = texts.slice(0, 3).map((text) => truncate(text, 0));
  return texts.length > 3 ? t('{0} and {1} more', shown.join(', '), texts.length - 3) : shown.join(', ');
}

function stringifyValue(value: PlainValue): string {
  return value === null ? t('not set') : JSON.stringify(value);
}

function truncate(text: string, start: number): string {
  const end = start + maxValueLength;
  return `${start > 0 ? '…' : ''}${text.slice(start, end)}${text.length > end ? '…' : ''}`;
}

function commonPrefixLength(a: string, b: string): number {
  let index = 0;
  while (index < a.length && a[index] === b[index]) index += 1;
  return index;
}
