import type { MarkdownString, TreeItem } from 'vscode';
import { toBackupError, type BackupError } from '../../engine';
import type { CommandTarget, EntryListTarget, EntryTarget } from '../ids';

/** Time during which the user may still be reading a tooltip. Rendering the row again would close the tooltip. */
const tooltipGraceMs = 10_000;

/** The rows that VS Code has received for a parent row, or for the root of a view. */
export interface Branch {
  /** The rows, in order. Undefined until VS Code requests them. */
  children?: Promise<readonly Row[]>;
  /** Number of comparisons with newer rows that have started. */
  comparisonCount: number;
}

/** The state that VS Code has of a row. A row that replaces another one takes it over. */
interface Rendering extends Branch {
  /** The object that VS Code knows, and passes to commands. */
  element: Row;
  /** The object that has the current data. */
  latest: Row;
  /** The serialized appearance that was last passed to VS Code. */
  appearance?: string;
  /** The tooltip text and when it was created. VS Code keeps showing that text until the row is rendered again. */
  tooltip?: { text: string; at: number } | undefined;
  /** Whether the user has collapsed the row since expanding it. */
  isCollapsed?: boolean;
}

/**
 * A row of a view. Its tree item is created when VS Code requests it. Its children are loaded when it is first
 * expanded, and cached until {@link clearChildren} is called.
 */
export abstract class Row implements CommandTarget {
  declare readonly context?: string;
  declare readonly stream?: string;
  declare readonly consumer?: string;
  declare readonly server?: string;
  declare readonly source?: string;
  declare readonly path?: string;
  declare readonly isGroup?: true;
  declare readonly entries?: readonly EntryTarget[];
  declare readonly entryList?: EntryListTarget;
  /** Returns the view's selection. Set by the view that renders the row. */
  selectedWith?: () => readonly Row[];
  /** Renders the row again. Set by the view that renders the row. */
  redraw?: () => void;
  private loaded: Promise<readonly Row[]> | undefined;
  /** Whether the rendered appearance is out of date, which can happen through the passage of time alone. */
  isOutdated = false;
  /** Whether the children need a server or an archive, so that the reload of an ancestor must not wait for them. */
  readonly isSlowToLoad: boolean = false;
  rendering: Rendering = { element: this, latest: this, comparisonCount: 0 };

  constructor(readonly parent: Row | undefined) {}

  /** The row that has replaced this one, or else this row. */
  get latest(): Row {
    return this.rendering.latest;
  }

  /** Takes the place of a row that VS Code has. VS Code keeps the earlier object, which leads to this one from now on. */
  replace(earlier: Row): void {
    const { rendering, redraw, selectedWith } = earlier.latest;
    Object.assign(this, { rendering, redraw, selectedWith });
    rendering.latest = this;
  }

  /**
   * Returns the tree item. It is called for every row of a branch at the same time, so it must not perform I/O.
   *
   * At the default width of the side bar, a name of 12 characters leaves room for a description of about 15. Show the
   * most important fact, or two short ones, and put the rest in the tooltip.
   */
  abstract item(): TreeItem;

  /** Returns the tree item for VS Code, and records it as the rendered appearance. */
  renderItem(): TreeItem {
    const item = this.item();
    this.rendering.appearance = this.appearance(item);
    this.isOutdated = false;
    this.rendering.tooltip = undefined;
    return item;
  }

  /**
   * Creates the tooltip and records its text. VS Code requests it only once each time the row is rendered.
   *
   * @param at Current time, from `performance.now()`.
   */
  resolveTooltip(at = performance.now()): MarkdownString | undefined {
    const tooltip = this.tooltip();
    this.rendering.tooltip = tooltip && { text: tooltip.value, at };
    return tooltip;
  }

  /**
   * Returns text equivalents of the icon and decoration. Screen readers announce them between the label and the
   * description.
   */
  accessibleDetails(): readonly (string | undefined)[] {
    return [];
  }

  /** Reads the facts that only the tooltip needs. It must not reject. */
  prepareTooltip?(): Promise<void>;

  /** Creates the tooltip when the user hovers over the row. It must not contain secrets. */
  tooltip(): MarkdownString | undefined {
    return undefined;
  }

  /** Returns the child rows or, if they fail to load, the row that {@link createFailureRow} creates. */
  children(): Promise<readonly Row[]> {
    this.loaded ??= this.load().catch((error: unknown) => [this.createFailureRow(toBackupError(error))]);
    return this.loaded;
  }

  /** Whether {@link children} has started to load the child rows. */
  get isLoaded(): boolean {
    return this.loaded !== undefined;
  }

  /** Discards the cached children, so that the next call of {@link children} loads them again. */
  clearChildren(): void {
    this.loaded = undefined;
  }

  /**
   * Applies an update to the row.
   *
   * @returns Whether the row must be rendered again.
   */
  protected applyAndCheckChanged(update: () => void): boolean {
    const before = this.appearance();
    update();
    const after = this.appearance();
    this.isOutdated = (this.rendering.appearance ?? after) !== after;
    const mayCloseTooltip = performance.now() - (this.rendering.tooltip?.at ?? 0) > tooltipGraceMs;
    return after !== before || (mayCloseTooltip && this.hasOtherTooltip());
  }

  /** Returns whether VS Code has rendered the row with another appearance or tooltip than it has now. */
  differsFromRendering(): boolean {
    const { appearance } = this.rendering;
    return appearance !== undefined && (appearance !== this.appearance() || this.hasOtherTooltip());
  }

  private hasOtherTooltip(): boolean {
    const { tooltip } = this.rendering;
    return tooltip !== undefined && tooltip.text !== this.tooltip()?.value;
  }

  /** Serializes the parts of the row that VS Code keeps until it renders the row again. */
  protected appearance(item = this.item()): string {
    const { label, description, iconPath, contextValue, resourceUri, collapsibleState, command } = item;
    const visible = [label, description, iconPath, contextValue, resourceUri?.toString(), collapsibleState];
    // A row among the arguments leads to its latest replacement.
    const click = JSON.stringify(command, (_, value: unknown) =>
      value instanceof Row ? undefined : typeof value === 'bigint' ? String(value) : value,
    );
    return JSON.stringify([...visible, click]);
  }

  protected load(): Promise<readonly Row[]> {
    return Promise.resolve([]);
  }

  protected createFailureRow(error: BackupError): Row {
    throw error;
  }
}
