import assert from 'node:assert/strict';
import type { Row } from '../../../../src/extension/views/row';
import type { RowTree } from '../../../../src/extension/views/rowTree';

/** Matches the row of a set in the Backups view, which starts with its time. */
export const anySetRow = /^(Today|\d{4}-\d\d-\d\d) \d\d:\d\d/;

/** Returns the rows at a path in the tree. */
export async function readRows(tree: RowTree, ...path: RegExp[]): Promise<Row[]> {
  let rows = await tree.getChildren();
  for (const pattern of path) rows = await tree.getChildren(row(rows, pattern));
  return rows;
}

/** Returns the visible text of the rows at a path in the tree. */
export async function readRowTexts(tree: RowTree, ...path: RegExp[]): Promise<string[]> {
  return (await readRows(tree, ...path)).map(textOf);
}

export function row(rows: Row[], pattern: RegExp): Row {
  const found = rows.find((each) => pattern.test(textOf(each)));
  assert.ok(found, `no row matches ${pattern} among: ${rows.map(textOf).join(' | ')}`);
  return found;
}

export function textOf(each: Row): string {
  const { label, description } = each.item();
  const name = typeof label === 'string' ? label : label?.label;
  const text = [name, description].filter((part) => typeof part === 'string' && part !== '').join(' | ');
  // On a busy machine, a minute can pass before the row is read.
  return text.replace(/\d+ min ago/, 'just now');
}

/** Returns the screen reader label of a row, such as `2026-11-23 12:00, verified, 3 streams`. */
export function accessibleLabelOf(each: Row): string {
  return each.item().accessibilityInformation?.label ?? '';
}

/** Returns the tooltip of a row without its Markdown markup. */
export function tooltipOf(each: Row): string {
  return (each.tooltip()?.value ?? '').replaceAll('&nbsp;', ' ').replace(/[*\\]/g, '');
}

/** Replaces the time in a set's text with `TIME`, because it depends on the time zone. */
export function withoutTime(text: string): string {
  return text.replace(/(Today|\d{4}-\d\d-\d\d) \d\d:\d\d(:\d\d)?/, 'TIME');
}
