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
import { toBackupError } from '../../engine';
import { CoalescingRunner, EventLoopYielder, mapYielding } from '../../engine/helpers';
import { withLocalTimes } from '../ui/format';
import { sanitizeLine, sanitizeName } from '../ui/sanitize';
import { ErrorRow } from './noteRows';
import type { Row } from './row';

/** Time to wait for VS Code to request the root rows after a change, before the change is announced again. */
const rootRequestTimeoutMs = 2000;

/** Creates a tree view. All views are created here, so that secrets are redacted from every row. */
export function createRowView(
  id: string,
  tree: RowTree,
  dragAndDropController?: TreeDragAndDropController<Row>,
): TreeView<Row> {
  const dragging = dragAndDropController === undefined ? {} : { dragAndDropController };
  const view = window.createTreeView(id, {
    treeDataProvider: tree,
    canSelectMany: true,
    showCollapseAll: true,
    ...dragging,
  });
  // Track the selection separately, because the view's own list is incomplete while VS Code reloads the rows.
  view.onDidChangeSelection(({ selection }) => tree.handleSelectionChange(selection));
  tree.getCurrentSelection = () => view.selection;
  tree.isVisible = () => view.visible;
  // VS Code rejects the request if it is refreshing the row.
  tree.expand = (row) => void view.reveal(row, { expand: true, select: false }).then(undefined, () => undefined);
  return view;
}

/** Provides rows to a tree view. */
export class RowTree implements TreeDataProvider<Row>, Disposable {
  private readonly changes = new EventEmitter<Row | undefined>();
  readonly onDidChangeTreeData: Event<Row | undefined> = this.changes.event;
  private readonly yielder = new EventLoopYielder();
  private lastRender: Promise<unknown> = Promise.resolve();
  private readonly reloadRunner = new CoalescingRunner();
  private pendingReloads: Promise<unknown> = Promise.resolve();
  /** The root rows that were last passed to VS Code. */
  private renderedRows: readonly Row[] = [];
  /** Root rows that were loaded in advance, to be returned the next time VS Code requests them. */
  private preloadedRoots: readonly Row[] | undefined;
  /** Runs from the announcement of new root rows until VS Code requests them. */
  private rootRequestTimer: NodeJS.Timeout | undefined;
  /** Returns whether the view is visible. VS Code requests no rows of a hidden view. */
  isVisible: () => boolean = () => false;
  /** Expands a row, and changes neither the selection nor the focus. */
  expand: (row: Row) => void = () => undefined;
  /** The rows that are selected in the view. */
  selected: readonly Row[] = [];
  /** Resolves the pending call of {@link waitForSelection}. */
  private resolveSelection: ((rows: readonly Row[]) => void) | undefined;
  /** Returns the selection as VS Code reports it, based on the rows that it currently has. */
  getCurrentSelection: () => readonly Row[] = () => [];

  /** @param roots Returns the root rows in order. */
  constructor(private readonly roots: () => Promise<readonly Row[]>) {}

  handleSelectionChange(selection: readonly Row[]): void {
    this.selected = selection;
    this.endSelectionWait([]);
  }

  /**
   * Returns the selected rows. VS Code omits the rows that it is reloading, although the user can still click them, so
   * this waits until it has a selected row again. Returns no rows if the selection changes first, or after another call.
   */
  async waitForSelection(): Promise<readonly Row[]> {
    this.endSelectionWait([]);
    return await new Promise((resolve) => {
      this.resolveSelection = resolve;
      this.checkSelection();
    });
  }

  private checkSelection(): void {
    const selection = this.getCurrentSelection();
    if (selection.length > 0) this.endSelectionWait(selection);
  }

  private endSelectionWait(rows: readonly Row[]): void {
    this.resolveSelection?.(rows);
    this.resolveSelection = undefined;
  }

  /** Renders a row and its expanded descendants again, or all rows if none is given. Rows keep their cached data. */
  redraw(row?: Row): void {
    if (row === undefined) this.preloadedRoots = undefined;
    // If one of several selected rows is rendered alone, VS Code stops showing it as selected.
    const isOneOfSeveral = row !== undefined && this.selected.length > 1 && this.selected.includes(row);
    this.announce(isOneOfSeveral ? row.parent : row);
  }

  /**
   * Reloads all rows, including expanded descendants, and renders them if they have changed. The rows are loaded before
   * VS Code is notified, because VS Code has no rows while it waits for new ones, and a command would then not receive
   * the selection.
   */
  async reload(): Promise<void> {
    const run = this.reloadRunner.run(async () => {
      const rows = await this.readRoots();
      if (await preloadExpandedRows(rows, this.preloadedRoots ?? this.renderedRows)) return;
      this.preloadedRoots = rows;
      this.announce(undefined);
    });
    // Also wait for earlier reloads, because one that is in progress may perform this reload too.
    this.pendingReloads = Promise.allSettled([this.pendingReloads, run]).then(() => undefined);
    await Promise.all([run, this.pendingReloads]);
  }

  /**
   * Returns a row's tree item. VS Code requests all rows of a branch at the same time, and there can be thousands, so
   * the requests are processed sequentially and yield to the event loop.
   */
  getTreeItem(row: Row): Promise<TreeItem> {
    const rendered = this.lastRender.then(async () => {
      await this.yielder.yieldIfDue();
      row.selectedWith = this.getCurrentSelection;
      row.redraw ??= () => this.redraw(row);
      // VS Code registers the rows of a branch as soon as it has the last item.
      if (this.resolveSelection !== undefined) setImmediate(() => this.checkSelection());
      return renderSanitizedItem(row);
    });
    this.lastRender = rendered.catch(() => undefined);
    return rendered;
  }

  async getChildren(row?: Row): Promise<Row[]> {
    if (row !== undefined) return [...(await row.children())];
    clearTimeout(this.rootRequestTimer);
    const rows = this.preloadedRoots ?? (await this.readRoots());
    this.preloadedRoots = undefined;
    this.renderedRows = rows;
    return [...rows];
  }

  /**
   * Announces a change of a row or of the root rows. VS Code can lose a change of the roots that arrives while it opens the
   * view. The window then keeps rows that the extension host has discarded, without children and without working
   * commands. The change is therefore repeated until VS Code requests the roots.
   */
  private announce(row: Row | undefined): void {
    if (row === undefined) {
      clearTimeout(this.rootRequestTimer);
      this.rootRequestTimer = setTimeout(() => this.isVisible() && this.announce(undefined), rootRequestTimeoutMs);
    }
    this.changes.fire(row);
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
    const tooltip = row.resolveTooltip();
    if (tooltip !== undefined) item.tooltip = tooltip;
    return item;
  }

  dispose(): void {
    clearTimeout(this.rootRequestTimer);
    this.changes.dispose();
  }
}

function renderSanitizedItem(row: Row): TreeItem {
  const item = row.renderItem();
  if (typeof item.label === 'string') item.label = sanitizeName(item.label);
  if (typeof item.description === 'string') item.description = sanitizeLine(withLocalTimes(item.description));
  item.accessibilityInformation ??= { label: accessibleLabelOf(row, item) };
  return item;
}

function accessibleLabelOf(row: Row, { label, description }: TreeItem): string {
  const detailTexts = row.accessibleDetails().map((text) => text && sanitizeLine(text));
  const parts = [typeof label === 'string' ? label : label?.label, ...detailTexts, description];
  return parts.filter((part) => typeof part === 'string' && part !== '').join(', ');
}

/**
 * Recursively loads the children of the new rows that replace expanded rows in `earlier`.
 *
 * @returns Whether all rows are unchanged, with the same order and text.
 */
async function preloadExpandedRows(rows: readonly Row[], earlier: readonly Row[]): Promise<boolean> {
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
