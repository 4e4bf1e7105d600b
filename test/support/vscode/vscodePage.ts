import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { Locator } from 'playwright-core';
import { ContextMenu, MissingEntryError } from './trees/contextMenu';
import { RowCommands } from './trees/rowCommands';
import { retryInputUntil } from './retryInputUntil';
import { VscodePrompts } from './vscodePrompts';
import { inputTimeoutMs } from './vscodeWindow';

/** The part of the browser's `window` that is used here. The Node typings do not declare it. */
interface BrowserWindow {
  getComputedStyle(element: object, pseudoElement: string): { content: string };
}

/** The visible text of a row, or its name for screen readers, which includes the meaning of its icon. */
type RowPattern = string | RegExp | { name: RegExp };

interface RowElement {
  getAttribute(name: string): string | null;
  querySelectorAll(selector: string): Iterable<{ innerText: string }>;
}

/**
 * Page object for VS Code in a browser. Every method waits for the elements that it needs. This class covers trees with
 * their rows, menus and tooltips. {@link VscodeWindow} covers the window, and {@link VscodePrompts} covers prompts.
 */
export class VscodePage extends VscodePrompts {
  readonly menu = new ContextMenu(this.page);
  private readonly rowCommands = new RowCommands(this.page);

  override close(): Promise<void> {
    this.rowCommands.cancelRetry();
    return super.close();
  }

  /** Locates a side bar view by its title. */
  view(title: string): Locator {
    const header = this.page.locator('.pane-header').filter({ has: this.page.getByText(title, { exact: true }) });
    return this.page.locator('.sidebar .pane').filter({ has: header });
  }

  /**
   * Returns the visible rows of a tree view from top to bottom, as `label | description`. Some rows may not be rendered
   * yet when this snapshot is taken, so call it inside `eventually`.
   */
  async treeRows(viewTitle: string): Promise<string[]> {
    const rows = this.view(viewTitle).locator('.monaco-list-row');
    const renderedRows = await rows.evaluateAll((found) =>
      (found as unknown as RowElement[]).map((row) => {
        const parts = [...row.querySelectorAll('.label-name, .label-description')].map((part) => part.innerText);
        return { index: Number(row.getAttribute('data-index')), text: parts.filter(Boolean).join(' | ') };
      }),
    );
    // The DOM order is the order in which the rows were rendered, not the display order.
    return renderedRows.sort((a, b) => a.index - b.index).map(({ text }) => text);
  }

  /** Waits for the first row of a tree view that contains `text`, and returns it. */
  async treeRow(viewTitle: string, text: RowPattern): Promise<Locator> {
    const view = this.view(viewTitle);
    const rows =
      typeof text === 'object' && 'name' in text
        ? view.getByRole('treeitem', text)
        : view.locator('.monaco-list-row').filter({ hasText: text });
    const row = rows.first();
    await row.waitFor();
    return row;
  }

  /** Waits until no rendered row of a tree view contains `text`. */
  async waitForTreeRowRemoval(viewTitle: string, text: string | RegExp): Promise<void> {
    const row = this.view(viewTitle).locator('.monaco-list-row').filter({ hasText: text }).first();
    await row.waitFor({ state: 'detached' });
  }

  /** Expands a tree row. Does nothing if it is already expanded. */
  async expandTreeRow(viewTitle: string, text: string | RegExp): Promise<void> {
    await this.setExpanded(viewTitle, text, true);
  }

  /** Collapses a tree row. Does nothing if it is already collapsed. */
  async collapseTreeRow(viewTitle: string, text: string | RegExp): Promise<void> {
    await this.setExpanded(viewTitle, text, false);
  }

  private async setExpanded(viewTitle: string, text: string | RegExp, open: boolean): Promise<void> {
    const row = await this.treeRow(viewTitle, text);
    await retryInputUntil(
      () => row.locator('.monaco-tl-twistie').click({ timeout: inputTimeoutMs }),
      async () => (await row.getAttribute('aria-expanded')) === String(open),
    );
  }

  /** Selects exactly the given rows of a tree view. */
  async selectTreeRows(viewTitle: string, texts: readonly (string | RegExp)[]): Promise<void> {
    const selected = this.view(viewTitle).locator('.monaco-list-row.selected');
    for (const row of (await selected.all()).reverse()) await row.click({ modifiers: ['ControlOrMeta'] });
    for (const text of texts) await (await this.treeRow(viewTitle, text)).click({ modifiers: ['ControlOrMeta'] });
    await selected.nth(texts.length - 1).waitFor();
  }

  /** Chooses an entry of a tree row's context menu or of one of its submenus. Fails immediately if it is missing. */
  async runContextMenuEntry(viewTitle: string, text: RowPattern, entry: string): Promise<void> {
    await this.rowCommands.invoke(() =>
      this.withMenu(
        async () => this.openContextMenu(await this.treeRow(viewTitle, text)),
        (menu) => menu.choose(entry),
        (error) => !(error instanceof MissingEntryError),
      ),
    );
  }

  /** Opens the context menu of a row. If another row moves under the pointer just before the click, it clicks again. */
  async openContextMenu(row: Locator): Promise<void> {
    await this.waitForStableRows();
    await retryInputUntil(
      async () => {
        await this.menu.close();
        await row.click({ button: 'right', timeout: inputTimeoutMs });
      },
      async () => (await this.menu.isOpen()) && (await row.and(this.page.locator('.focused')).count()) > 0,
    );
  }

  /** Chooses an entry of the menu in a view's title bar. */
  async runTitleMenuEntry(viewTitle: string, entry: string): Promise<void> {
    await this.withMenu(
      async () => {
        if (!(await this.menu.isOpen())) await this.clickTitleButton(viewTitle, 'More Actions');
      },
      (menu) => menu.choose(entry),
    );
  }

  /**
   * Opens a menu and runs `use`, and retries both until `use` succeeds. VS Code closes a menu whenever it lays out the
   * window, for example to show a banner, and closes the menu of a title bar whenever it renders that bar.
   *
   * An entry is never chosen twice: if {@link ContextMenu.choose} fails after its key press, the retries have timed out.
   */
  private async withMenu(
    open: () => Promise<void>,
    use: (menu: ContextMenu) => Promise<void>,
    isRetryable?: (error: Error) => boolean,
  ): Promise<void> {
    // The short timeout leaves time to open the menu again.
    const menu = new ContextMenu(this.page, inputTimeoutMs);
    let isDone = false;
    await retryInputUntil(
      async () => {
        await open();
        await use(menu);
        isDone = true;
      },
      () => Promise.resolve(isDone),
      isRetryable,
    );
  }

  /**
   * Waits until the side bar rows have been unchanged for 500 ms. VS Code discards a row while its siblings are
   * reloaded, and a menu command that is chosen at that moment runs without a row.
   */
  private async waitForStableRows(): Promise<void> {
    const texts = async () => (await this.page.locator('.sidebar .monaco-list-row').allInnerTexts()).join('\n');
    let shown = await texts();
    let since = performance.now();
    while (performance.now() - since < 500) {
      const now = await texts();
      if (now !== shown) [shown, since] = [now, performance.now()];
      await delay(50);
    }
  }

  /** Chooses an entry of the open menu or of one of its submenus. */
  async chooseMenuEntry(entry: string): Promise<void> {
    await this.menu.choose(entry);
  }

  /** Returns the entries of a tree row's context menu from top to bottom. Each submenu is replaced with its entries. */
  async readMenuEntries(viewTitle: string, text: RowPattern): Promise<string[]> {
    let titles: string[] = [];
    await this.withMenu(
      async () => this.openContextMenu(await this.treeRow(viewTitle, text)),
      async (menu) => {
        titles = await menu.readEntries();
        assert.ok(await menu.isOpen(), 'the menu closed while it was read');
      },
    );
    await this.menu.close();
    return titles;
  }

  /**
   * Returns the tooltip text of a tree row.
   *
   * @param screenshot Name of a screenshot to save while the tooltip is visible.
   */
  async readRowTooltip(viewTitle: string, text: string | RegExp, screenshot?: string): Promise<string> {
    await this.clearTooltips();
    const label = await (await this.treeRow(viewTitle, text)).locator('.label-name').innerText();
    // Skip placeholder tooltips. A tooltip has no content until the extension resolves it, and shows only the label
    // while VS Code reloads the row.
    const hover = this.hover
      .filter({ hasNotText: new RegExp(`^\\s*(Loading\\.{3}|${label.replace(/\W/g, '\\$&')})\\s*$`) })
      .last();
    // A row that is re-rendered under the pointer shows no tooltip until the pointer enters it again.
    await retryInputUntil(
      async () => {
        await this.moveMouseOffRows();
        await (await this.treeRow(viewTitle, text)).locator('.label-name').hover({ timeout: inputTimeoutMs });
        await hover.waitFor({ timeout: inputTimeoutMs });
      },
      () => hover.isVisible(),
    );
    const tooltip = (await hover.innerText()).replaceAll('\u00a0', ' ');
    if (screenshot !== undefined) await this.screenshot(screenshot);
    await this.clearTooltips();
    return tooltip;
  }

  private get hover(): Locator {
    return this.page.locator('.workbench-hover-container:visible');
  }

  /** Dismisses any visible tooltips. If there are none, the pointer does not move. */
  private async clearTooltips(): Promise<void> {
    await retryInputUntil(
      () => this.moveMouseOffRows(),
      async () => (await this.hover.count()) === 0,
    );
  }

  /**
   * Moves the pointer away and presses a key. The tooltip of a re-rendered row ignores the pointer leaving, but closes
   * on a key press.
   */
  private async moveMouseOffRows(): Promise<void> {
    await this.page.mouse.move(900, 400);
    await this.page.keyboard.press('Pause');
  }

  /** Returns the decoration badge at the right edge of a row, or an empty string if it has none. */
  async rowBadge(viewTitle: string, text: string | RegExp): Promise<string> {
    const label = (await this.treeRow(viewTitle, text)).locator('.monaco-icon-label').first();
    const content = await label.evaluate(
      (element) => (globalThis as unknown as BrowserWindow).getComputedStyle(element as object, '::after').content,
    );
    return content.startsWith('"') ? content.slice(1, -1) : '';
  }

  /** Clicks the button with the given tooltip in a view's title bar. */
  async clickTitleButton(viewTitle: string, button: string): Promise<void> {
    const header = this.view(viewTitle).locator('.pane-header');
    await header.hover();
    await header.getByRole('button', { name: button }).click();
  }

  /** Hovers over a row until its tooltip appears, and leaves the pointer there. */
  async hoverRow(viewTitle: string, text: string | RegExp): Promise<Locator> {
    await (await this.treeRow(viewTitle, text)).locator('.label-name').hover();
    await this.hover.waitFor();
    return this.hover;
  }

  /** Clicks the inline button with the given tooltip in a tree row. */
  async clickRowButton(viewTitle: string, text: RowPattern, button: string): Promise<void> {
    await this.rowCommands.invoke(() => this.clickInRow(viewTitle, text, button));
  }

  private async clickInRow(viewTitle: string, text: RowPattern, button: string): Promise<void> {
    await this.waitForStableRows();
    const row = await this.treeRow(viewTitle, text);
    const found = row.getByRole('button', { name: button });
    await retryInputUntil(
      async () => {
        await this.page.mouse.move(900, 400);
        await row.hover({ timeout: inputTimeoutMs });
      },
      () => found.isVisible(),
    );
    await found.click();
  }
}
