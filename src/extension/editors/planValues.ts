import { describeChange, type ConfigurationKind, type FieldChange, type PlainValue } from '../../engine';
import { groupDigits } from '../../engine/helpers';
import { countOf } from '../ui/format';
import { t } from '../ui/l10n';
import { styled, type PageLine } from './page/pageLine';

/** Maximum number of characters shown of one value. Two values and a field name fit on two lines of a narrow editor. */
const maxValueLength = 60;
/** Number of characters shown before the first difference between two long values. */
const leadingContextLength = 12;

/**
 * Maximum line width in characters, chosen for an editor that fills half of a small window. VS Code would wrap a longer
 * line at the commas of a number.
 */
const maxLineWidth = 48;

/**
 * Renders a field change, such as `max_age 0 → 86400000000000 (unlimited → 24 h)`. The human-readable part moves to its
 * own line if the combined line is too long.
 *
 * @param name The field name, padded.
 */
export function renderFieldChange(name: string, kind: ConfigurationKind, change: FieldChange): PageLine[] {
  const line = `      ${name}  ${formatValueChange(change)}`;
  const meaning = describeChange(kind, change);
  if (meaning === undefined) return [line];
  const combinedLine = `${line}  (${meaning})`;
  return combinedLine.length <= maxLineWidth ? [combinedLine] : [line, styled('detail', `          (${meaning})`)];
}

/** Formats a value on one line. */
export function formatPlanValue(value: PlainValue): string {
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
