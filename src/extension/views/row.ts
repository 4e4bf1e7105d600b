import type { MarkdownString, TreeItem } from 'vscode';
import { toBackupError, type BackupError } from '../../engine';
import type { CommandTarget } from '../ids';

/** For so long somebody may still read a tooltip, which goes when its row is drawn again. */
const readMs = 10_000;

/**
 * A row of a view. What it shows is made when VS Code asks for it; what is below it is asked for when it opens, once,
 * until {@link forget}.
 */
export abstract class Row implements CommandTarget {
  declare readonly context?: string;
  declare readonly stream?: string;
  declare readonly consumer?: string;
  declare readonly server?: string;
  declare readonly source?: string;
  declare readonly path?: string;
  /** Given by the view that draws it. */
  selectedWith?: () => readonly Row[];
  private loaded: Promise<readonly Row[]> | undefined;
  /** What VS Code was given last. */
  private drawn: string | undefined;
  /** What its tooltip said when it was made: VS Code shows just that until the row is drawn again. */
  private told: { text: string; at: number } | undefined;
  /** Whether that is not so any more though nothing has changed: time went on. */
  isOutdated = false;
  /** Whether a person has closed it since it was opened. */
  isClosed = false;

  constructor(readonly parent: Row | undefined) {}

  /** What VS Code shows. Called for every row of a branch at once, so it asks nobody. */
  abstract item(): TreeItem;

  /** The same for VS Code, which shows it from then on. */
  draw(): TreeItem {
    const item = this.item();
    this.drawn = this.appearance(item);
    this.isOutdated = false;
    this.told = undefined;
    return item;
  }

  /** The tooltip for VS Code, which asks once. @param at as `performance.now()` tells it */
  tell(at = performance.now()): MarkdownString | undefined {
    const tooltip = this.tooltip();
    this.told = tooltip && { text: tooltip.value, at };
    return tooltip;
  }

  /** What its icon and its mark say to those who see them: others hear it between the label and the description. */
  inWords(): readonly (string | undefined)[] {
    return [];
  }

  /** Made when the mouse rests on the row. Holds no secret. */
  tooltip(): MarkdownString | undefined {
    return undefined;
  }

  /** The rows below; where they cannot be had, the row that {@link failure} makes. */
  children(): Promise<readonly Row[]> {
    this.loaded ??= this.load().catch((error: unknown) => [this.failure(toBackupError(error))]);
    return this.loaded;
  }

  /** Whether {@link children} has asked. */
  get isLoaded(): boolean {
    return this.loaded !== undefined;
  }

  /** Lets the next {@link children} ask again. */
  forget(): void {
    this.loaded = undefined;
  }

  /** Learns something new. @returns whether the row is to be drawn again for it */
  protected hasChangedBy(learn: () => void): boolean {
    const before = this.appearance();
    learn();
    const after = this.appearance();
    this.isOutdated = this.drawn !== undefined && this.drawn !== after;
    return after !== before || this.isToldOtherwise;
  }

  private get isToldOtherwise(): boolean {
    const { told } = this;
    return told !== undefined && performance.now() - told.at > readMs && this.tooltip()?.value !== told.text;
  }

  /** All that can be seen of it. */
  protected appearance(item = this.item()): string {
    const { label, description, iconPath, contextValue, resourceUri } = item;
    return JSON.stringify([label, description, iconPath, contextValue, resourceUri?.toString()]);
  }

  /** All that a person can learn from it, also when the mouse rests on it. */
  words(): string {
    return `${this.appearance()}\n${this.tooltip()?.value ?? ''}`;
  }

  protected load(): Promise<readonly Row[]> {
    return Promise.resolve([]);
  }

  protected failure(error: BackupError): Row {
    throw error;
  }
}
