import { mapYielding, EventLoopYielder } from '../../engine/helpers';
import type { Row } from './row';

/**
 * Recursively loads the children of the new rows that replace expanded rows in `earlier`.
 *
 * @returns Whether all rows are unchanged, with the same order and text.
 */
export async function preloadExpandedRows(rows: readonly Row[], earlier: readonly Row[]): Promise<boolean> {
  const yielder = new EventLoopYielder();
  const byId = new Map(await mapYielding(earlier, (row) => [idOf(row), row] as const));
  let isSame = rows.length === earlier.length;
  for (const [index, row] of rows.entries()) {
    await yielder.yieldIfDue();
    const before = byId.get(idOf(row));
    isSame &&=
      before !== undefined && before === earlier[index] && row.serializeAppearance() === before.serializeAppearance();
    if (before?.isLoaded !== true || before.isCollapsed) continue;
    const isSameBelow = await preloadExpandedRows(await row.children(), await before.children());
    isSame &&= isSameBelow;
  }
  return isSame;
}

function idOf(row: Row): string {
  const { id, label } = row.item();
  return id ?? JSON.stringify(label);
}
