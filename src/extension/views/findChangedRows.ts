import { mapYielding } from '../../engine/helpers';
import type { Branch, Row } from './row';

/** Maximum number of rows to render individually. If more have changed, their parent is rendered. */
export const maxIndividualRedraws = 50;

/** The tree whose rows are compared. */
export interface ComparedTree {
  listChildren(row: Row): Promise<readonly Row[]>;
  /** Compares a row separately, and announces its changes. */
  reload(row: Row): Promise<void>;
}

/**
 * Returns the rows that VS Code must render again: the row itself, or those of its descendants that differ. Loads the
 * children of all expanded rows, so that VS Code receives them without delay. Collapsed rows load nothing.
 */
export async function findChangedRows(row: Row, tree: ComparedTree): Promise<Row[]> {
  const { rendering } = row;
  const below = rendering.isCollapsed ? [] : await compareBranch(rendering, () => tree.listChildren(row.latest), tree);
  return below === 'all' || row.latest.differsFromRendering() ? [row] : below;
}

/**
 * Loads the rows of a branch, and lets each replace the row with its ID that VS Code has.
 *
 * @returns The rows and descendants that differ, or `all` if the branch must be rendered as a whole.
 */
export async function compareBranch(
  branch: Branch,
  load: () => Promise<readonly Row[]>,
  tree: ComparedTree,
): Promise<Row[] | 'all'> {
  const { children } = branch;
  if (children === undefined) return [];
  const comparison = ++branch.comparisonCount;
  const [shown, rows] = await Promise.all([children, load()]);
  const earlier = await matchRows(rows, shown);
  // A later comparison has newer rows, and reports their changes itself.
  if (comparison !== branch.comparisonCount) return [];
  for (const [index, row] of rows.entries()) if (earlier[index]) row.replace(earlier[index]);
  const changed = await compareRows(rows, tree);
  // VS Code has requested the branch in the meantime, and may have received older rows.
  if (branch.children !== children) return await compareBranch(branch, load, tree);
  const hasSameRows = rows.length === shown.length && shown.every((row, index) => row === earlier[index]);
  return hasSameRows && changed.length <= maxIndividualRedraws ? changed : 'all';
}

async function compareRows(rows: readonly Row[], tree: ComparedTree): Promise<Row[]> {
  const changed: Row[] = [];
  const parents: Row[] = [];
  await mapYielding(rows, (row) => {
    if (row.rendering.children === undefined) {
      if (row.differsFromRendering()) changed.push(row);
    } else if (row.isSlowToLoad) void tree.reload(row);
    else parents.push(row);
  });
  return [...changed, ...(await Promise.all(parents.map((row) => findChangedRows(row, tree)))).flat()];
}

/** Returns the shown row that corresponds to each new row. Rows with the same ID are matched in order. */
async function matchRows(rows: readonly Row[], shown: readonly Row[]): Promise<readonly (Row | undefined)[]> {
  if (rows.length === shown.length && rows.every((row, index) => row === shown[index]?.latest)) return shown;
  const shownIds = await mapYielding(shown, idOf);
  const shownById = Map.groupBy(shown, (_, index) => shownIds[index]);
  return await mapYielding(rows, (row) => shownById.get(idOf(row))?.shift());
}

function idOf(row: Row): string {
  const { id, label } = row.item();
  return id ?? JSON.stringify([label, row.context]);
}
