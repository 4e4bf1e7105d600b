import { inTurns, Turns } from '../../engine';
import type { Row } from './row';

/**
 * Loads the children of each row whose earlier counterpart had its children loaded and has not been collapsed since.
 *
 * @returns Whether all rows are unchanged, with the same order and text.
 */
export async function takeOver(rows: readonly Row[], earlier: readonly Row[]): Promise<boolean> {
  const turns = new Turns();
  const byId = new Map(await inTurns(earlier, (row) => [idOf(row), row] as const));
  let isSame = rows.length === earlier.length;
  for (const [index, row] of rows.entries()) {
    await turns.next();
    const before = byId.get(idOf(row));
    isSame &&= before !== undefined && before === earlier[index] && row.words() === before.words();
    if (before?.isLoaded !== true || before.isClosed) continue;
    const isSameBelow = await takeOver(await row.children(), await before.children());
    isSame &&= isSameBelow;
  }
  return isSame;
}

function idOf(row: Row): string {
  const { id, label } = row.item();
  return id ?? JSON.stringify(label);
}
