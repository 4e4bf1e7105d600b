import {
  EventEmitter,
  window,
  type Disposable,
  type Event,
  type TreeDataProvider,
  type TreeDragAndDropController,
  type TreeItem,
  type TreeView,
} from 'vscode';
import { OneAtATime, toBackupError, Turns } from '../../engine';
import { shown, shownName } from '../ui/shown';
import { ErrorRow } from './noteRows';
import type { Row } from './row';
import { takeOver } from './takeOver';

/** The view itself; this is the only way to one, so that no row shows a secret. */
export function createRowView(
  id: string,
  tree: RowTree,
  dragAndDropController?: TreeDragAndDropController<Row>,
): TreeView<Row> {
  const dragging = dragAndDropController === undefined ? {} : { dragAndDropController };
  const view = window.createTreeView(id, {
    ...{ treeDataProvider: tree, canSelectMany: true, showCollapseAll: true },
    ...dragging,
  });
  // The view's own list lacks rows while VS Code reads them again.
  view.onDidChangeSelection(({ selection }) => (tree.selected = selection));
  tree.selectedNow = () => view.selection;
  return view;
}

/** Shows rows in a tree view. */
export class RowTree implements TreeDataProvider<Row>, Disposable {
  private readonly changes = new EventEmitter<Row | undefined>();
  readonly onDidChangeTreeData: Event<Row | undefined> = this.changes.event;
  private readonly turns = new Turns();
  private lastDrawn: Promise<unknown> = Promise.resolve();
  private readonly renewals = new OneAtATime();
  private renewed: Promise<unknown> = Promise.resolve();
  /** The rows without a parent that VS Code was given last. */
  private drawn: readonly Row[] = [];
  /** Those that it will be given next, where they were read before it asks. */
  private ready: readonly Row[] | undefined;
  /** The rows that are selected in the view. */
  selected: readonly Row[] = [];
  /** The same as VS Code tells it, by the rows that it has now. */
  selectedNow: () => readonly Row[] = () => [];

  /** @param roots the rows without a parent, in order */
  constructor(private readonly roots: () => Promise<readonly Row[]>) {}

  /** Draws a row and what is open below it again; all rows without one. What a row remembers it keeps. */
  redraw(row?: Row): void {
    if (row === undefined) this.ready = undefined;
    // Where one of several selected rows is drawn alone, VS Code no longer shows that it is selected.
    const isOneOfSeveral = row !== undefined && this.selected.length > 1 && this.selected.includes(row);
    this.changes.fire(isOneOfSeveral ? row.parent : row);
  }

  /**
   * Reads all rows again, also those that are open below others, and has them drawn if they are other ones or look otherwise. VS
   * Code knows no row while it waits for new ones, and a command would not learn what is selected: so nothing is read then.
   */
  async renew(): Promise<void> {
    const run = this.renewals.run(async () => {
      const rows = await this.readRoots();
      if (await takeOver(rows, this.ready ?? this.drawn)) return;
      this.ready = rows;
      this.changes.fire(undefined);
    });
    // Where another one is under way, that does the work of this one too.
    this.renewed = Promise.allSettled([this.renewed, run]).then(() => undefined);
    await Promise.all([run, this.renewed]);
  }

  /** VS Code asks for all rows of a branch at once, of which there may be thousands: each waits for the one before. */
  getTreeItem(row: Row): Promise<TreeItem> {
    const drawn = this.lastDrawn.then(async () => {
      await this.turns.next();
      row.selectedWith = this.selectedNow;
      return itemOf(row);
    });
    this.lastDrawn = drawn.catch(() => undefined);
    return drawn;
  }

  async getChildren(row?: Row): Promise<Row[]> {
    if (row !== undefined) return [...(await row.children())];
    const rows = this.ready ?? (await this.readRoots());
    this.ready = undefined;
    this.drawn = rows;
    return [...rows];
  }

  private async readRoots(): Promise<readonly Row[]> {
    try {
      return await this.roots();
    } catch (error) {
      return [new ErrorRow(undefined, toBackupError(error))];
    }
  }

  getParent(row: Row): Row | undefined {
    return row.parent;
  }

  resolveTreeItem(item: TreeItem, row: Row): TreeItem {
    const tooltip = row.tell();
    if (tooltip !== undefined) item.tooltip = tooltip;
    return item;
  }

  dispose(): void {
    this.changes.dispose();
  }
}

function itemOf(row: Row): TreeItem {
  const item = row.draw();
  if (typeof item.label === 'string') item.label = shownName(item.label);
  if (typeof item.description === 'string') item.description = shown(item.description);
  item.accessibilityInformation ??= { label: spoken(row, item) };
  return item;
}

function spoken(row: Row, { label, description }: TreeItem): string {
  const words = row.inWords().map((text) => text && shown(text));
  const parts = [typeof label === 'string' ? label : label?.label, ...words, description];
  return parts.filter((part) => typeof part === 'string' && part !== '').join(', ');
}
