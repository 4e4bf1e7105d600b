import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  commands,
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
import { CoalescingRunner, EventLoopYielder } from '../../engine/helpers';
import { withLocalTimes } from '../ui/format';
import { sanitizeLine, sanitizeName } from '../ui/sanitize';
import { compareBranch, findChangedRows } from './findChangedRows';
import { ErrorRow } from './noteRows';
import type { Branch, Row } from './row';

/** Time to wait for VS Code to request the rows of a branch after a change, before the change is announced again. */
const requestTimeoutMs = 2000;
/** Maximum number of times that a change is announced again. VS Code requests nothing for a row that it no longer shows. */
const maxRepeats = 5;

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
  view.onDidCollapseElement(({ element }) => tree.handleCollapse(element));
  view.onDidExpandElement(({ element }) => tree.handleExpand(element));
  tree.getCurrentSelection = () => view.selection;
  tree.isVisible = () => view.visible;
  // VS Code rejects the request if it is refreshing the row.
  tree.expand = (row) => void view.reveal(row, { expand: true, select: false }).then(undefined, () => undefined);
  return view;
}

/**
 * Provides rows to a tree view. When a change of a row is announced, VS Code discards all its descendants until it has
 * received them again, and a command on one of them then gets no row. The tree therefore loads new rows first, and
 * announces only those that differ.
 */
export class RowTree implements TreeDataProvider<Row>, Disposable {
  private readonly changes = new EventEmitter<Row | undefined>();
  readonly onDidChangeTreeData: Event<Row | undefined> = this.changes.event;
  private readonly yielder = new EventLoopYielder();
  private lastRender: Promise<unknown> = Promise.resolve();
  private readonly reloadRunner = new CoalescingRunner();
  private pendingReloads: Promise<unknown> = Promise.resolve();
  private readonly rootBranch: Branch = { comparisonCount: 0 };
  /** Root rows that were loaded in advance, to be returned the next time VS Code requests them. */
  private preloadedRoots: readonly Row[] | undefined;
  /** Each timer runs from the announcement of a branch until VS Code requests its rows. */
  private readonly requestTimers = new Map<Branch, NodeJS.Timeout>();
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

  handleCollapse(row: Row): void {
    row.rendering.isCollapsed = true;
  }

  handleExpand(row: Row): void {
    if (!row.rendering.isCollapsed) return;
    // VS Code shows its cached children, which were not compared while the row was collapsed.
    row.rendering.isCollapsed = false;
    this.redraw(row);
  }

  /** Brings a row and its descendants up to date, or all rows if none is given. A hidden view loads nothing. */
  redraw(row?: Row): void {
    if (this.isVisible()) return void this.reload(row);
    if (row === undefined) this.preloadedRoots = undefined;
    this.announce(row);
  }

  /** Compares a row and its expanded descendants, or all rows, with those that VS Code has, and announces the differences. */
  async reload(row?: Row): Promise<void> {
    if (row === undefined) return await this.reloadRoots();
    // VS Code requests the children again after the announcement, and then reports the error itself.
    await this.announceAfterDelivery(await findChangedRows(row, this).catch(() => [row]));
  }

  /** Returns the current children of a row. */
  async listChildren(row: Row): Promise<readonly Row[]> {
    return await row.children();
  }

  private async reloadRoots(): Promise<void> {
    const run = this.reloadRunner.run(async () => {
      let rows: readonly Row[] | undefined;
      const load = async () => (rows = await this.readRoots());
      const changed = await compareBranch(this.rootBranch, load, this).catch(() => 'all' as const);
      if (changed === 'all' || this.preloadedRoots !== undefined) this.preloadedRoots = rows;
      await this.announceAfterDelivery(changed === 'all' ? [undefined] : changed);
    });
    // Also wait for earlier reloads, because one that is in progress may perform this reload too.
    this.pendingReloads = Promise.allSettled([this.pendingReloads, run]).then(() => undefined);
    await Promise.all([run, this.pendingReloads]);
  }

  /**
   * Returns a row's tree item. VS Code requests all rows of a branch at the same time, and there can be thousands, so
   * the requests are processed sequentially and yield to the event loop.
   */
  getTreeItem(element: Row): Promise<TreeItem> {
    const rendered = this.lastRender.then(async () => {
      await this.yielder.yieldIfDue();
      const row = element.latest;
      row.selectedWith = this.getCurrentSelection;
      row.redraw ??= () => this.redraw(row);
      // VS Code registers the rows of a branch as soon as it has the last item.
      if (this.resolveSelection !== undefined) setImmediate(() => this.checkSelection());
      return renderSanitizedItem(row);
    });
    this.lastRender = rendered.catch(() => undefined);
    return rendered;
  }

  async getChildren(element?: Row): Promise<Row[]> {
    const children = element === undefined ? this.takeRoots() : this.listChildren(element.latest);
    const branch = element?.rendering ?? this.rootBranch;
    branch.children = children;
    this.stopRequestTimer(branch);
    if (element !== undefined) element.rendering.isCollapsed = false;
    const rows = await children;
    for (const row of rows) row.rendering.element = row;
    return [...rows];
  }

  private async takeRoots(): Promise<readonly Row[]> {
    const rows = this.preloadedRoots;
    this.preloadedRoots = undefined;
    return rows ?? (await this.readRoots());
  }

  /**
   * Announces changes once the window has processed the rows that it has requested. If it receives a branch together with
   * a change of that branch, it keeps rows that the extension host has discarded, on which no command works.
   */
  private async announceAfterDelivery(rows: readonly (Row | undefined)[]): Promise<void> {
    if (rows.length === 0) return;
    // VS Code requests the items of a branch when it has the rows, and replies to the window when it has the last item.
    await nextTurn();
    await this.lastRender;
    await nextTurn();
    await commands.executeCommand('noop').then(undefined, () => undefined);
    for (const row of rows) this.announce(row);
  }

  /**
   * Announces a change of a row or of the root rows. VS Code delays some announcements, so one can still meet a request
   * for its branch and be lost. It is therefore repeated until VS Code requests the rows of that branch.
   */
  private announce(changed: Row | undefined, repeats = 0): void {
    // If one of several selected rows is rendered alone, VS Code stops showing it as selected.
    const isOneOfSeveral = this.selected.length > 1 && this.selected.some(({ latest }) => latest === changed?.latest);
    const row = isOneOfSeveral ? changed?.parent : changed;
    const branch = row?.rendering ?? this.rootBranch;
    this.stopRequestTimer(branch);
    if ((row === undefined || branch.children !== undefined) && repeats < maxRepeats) {
      const repeat = () => {
        this.stopRequestTimer(branch);
        if (this.isVisible() && !row?.rendering.isCollapsed) this.announce(row, repeats + 1);
      };
      this.requestTimers.set(branch, setTimeout(repeat, requestTimeoutMs));
    }
    this.changes.fire(row?.rendering.element);
  }

  private stopRequestTimer(branch: Branch): void {
    clearTimeout(this.requestTimers.get(branch));
    this.requestTimers.delete(branch);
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

  resolveTreeItem(item: TreeItem, { latest }: Row): TreeItem | Promise<TreeItem> {
    const addTooltip = () => {
      const tooltip = latest.resolveTooltip();
      if (tooltip !== undefined) item.tooltip = tooltip;
      return item;
    };
    return latest.prepareTooltip?.().then(addTooltip) ?? addTooltip();
  }

  dispose(): void {
    for (const timer of this.requestTimers.values()) clearTimeout(timer);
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
