import { setTimeout as delay } from 'node:timers/promises';
import type { Locator } from 'playwright-core';
import { RowCommands } from './rowCommands';
import { untilTaken } from './untilTaken';
import { VscodeQuestions } from './vscodeQuestions';
import { inputTimeout } from './vscodeWindow';

/** Of a browser's window, which the types of Node do not know. */
interface Styled {
  getComputedStyle(element: object, pseudoElement: string): { content: string };
}

interface DrawnRow {
  getAttribute(name: string): string | null;
  querySelectorAll(selector: string): Iterable<{ innerText: string }>;
}

/**
 * A VS Code in a browser, and what a person does with it. Every method waits for what it needs. Here are the trees with
 * their rows, menus and tooltips; the window itself is in `vscodeWindow`, what it asks in `vscodeQuestions`.
 */
export class VscodePage extends VscodeQuestions {
  private readonly rowCommands = new RowCommands(this.page);

  /** A view of the side bar, by its title. */
  view(title: string): Locator {
    const header = this.page.locator('.pane-header').filter({ has: this.page.getByText(title, { exact: true }) });
    return this.page.locator('.sidebar .pane').filter({ has: header });
  }

  /**
   * The rows of a tree view that are scrolled into sight, top down: `label | description`. All are of one moment, at which
   * some may not be drawn yet: look `eventually`.
   */
  async treeRows(viewTitle: string): Promise<string[]> {
    const rows = this.view(viewTitle).locator('.monaco-list-row');
    const read = await rows.evaluateAll((found) =>
      (found as unknown as DrawnRow[]).map((row) => {
        const parts = [...row.querySelectorAll('.label-name, .label-description')].map((part) => part.innerText);
        return { index: Number(row.getAttribute('data-index')), text: parts.filter(Boolean).join(' | ') };
      }),
    );
    // Rows are drawn in the order in which they were needed.
    return read.sort((a, b) => a.index - b.index).map(({ text }) => text);
  }

  /** One row of a tree view, by text that it holds; waits for it. */
  async treeRow(viewTitle: string, text: string | RegExp): Promise<Locator> {
    const row = this.view(viewTitle).locator('.monaco-list-row').filter({ hasText: text }).first();
    await row.waitFor();
    return row;
  }

  /** Waits until a tree view has no such row in sight. */
  async treeRowGone(viewTitle: string, text: string | RegExp): Promise<void> {
    const row = this.view(viewTitle).locator('.monaco-list-row').filter({ hasText: text }).first();
    await row.waitFor({ state: 'detached' });
  }

  /** Opens the branch of a tree row; one that is open stays so. */
  async expandTreeRow(viewTitle: string, text: string | RegExp): Promise<void> {
    await this.turnTwistie(viewTitle, text, true);
  }

  /** Closes the branch of a tree row; one that is closed stays so. */
  async collapseTreeRow(viewTitle: string, text: string | RegExp): Promise<void> {
    await this.turnTwistie(viewTitle, text, false);
  }

  private async turnTwistie(viewTitle: string, text: string | RegExp, open: boolean): Promise<void> {
    const row = await this.treeRow(viewTitle, text);
    await untilTaken(
      () => row.locator('.monaco-tl-twistie').click({ timeout: inputTimeout }),
      async () => (await row.getAttribute('aria-expanded')) === String(open),
    );
  }

  /** Selects rows of a tree view, and no others. */
  async selectTreeRows(viewTitle: string, texts: readonly (string | RegExp)[]): Promise<void> {
    const selected = this.view(viewTitle).locator('.monaco-list-row.selected');
    for (const row of (await selected.all()).reverse()) await row.click({ modifiers: ['ControlOrMeta'] });
    for (const text of texts) await (await this.treeRow(viewTitle, text)).click({ modifiers: ['ControlOrMeta'] });
    await selected.nth(texts.length - 1).waitFor();
  }

  /** Chooses an entry of a tree row's context menu. */
  async contextMenu(viewTitle: string, text: string | RegExp, entry: string): Promise<void> {
    await this.rowCommands.give(async () => {
      await this.openContextMenu(await this.treeRow(viewTitle, text));
      await this.chooseMenuEntry(entry);
    });
  }

  /** Opens the context menu of a row. */
  async openContextMenu(row: Locator): Promise<void> {
    await this.rowsAtRest();
    await untilTaken(
      () => row.click({ button: 'right', timeout: inputTimeout }),
      () => this.menu.isVisible(),
    );
  }

  /**
   * Until the rows of the side bar have said the same for half a second. VS Code forgets a row while those beside it are
   * listed anew: what is chosen from its menu then is run as if for no row.
   */
  private async rowsAtRest(): Promise<void> {
    const texts = async () => (await this.page.locator('.sidebar .monaco-list-row').allInnerTexts()).join('\n');
    let [shown, since] = [await texts(), performance.now()];
    while (performance.now() - since < 500) {
      const now = await texts();
      if (now !== shown) [shown, since] = [now, performance.now()];
      await delay(50);
    }
  }

  /** Chooses an entry of the open menu, by the keyboard: a menu takes no click in its first tenth of a second. */
  async chooseMenuEntry(entry: string): Promise<void> {
    const item = this.menu.locator('.action-item').filter({ has: this.page.getByText(entry, { exact: true }) });
    await item.waitFor();
    await untilTaken(
      async () => {
        await item.hover({ timeout: inputTimeout });
        await this.page.keyboard.press('Enter');
      },
      async () => !(await this.menu.isVisible()),
    );
  }

  private get menu(): Locator {
    return this.page.locator('.monaco-menu').first();
  }

  /** What a tree row's context menu offers, top down. */
  async menuEntries(viewTitle: string, text: string | RegExp): Promise<string[]> {
    await this.openContextMenu(await this.treeRow(viewTitle, text));
    const entries = this.page.locator('.monaco-menu .action-label:not(.separator)');
    await entries.first().waitFor();
    const titles = await entries.allInnerTexts();
    await untilTaken(
      () => this.page.keyboard.press('Escape'),
      async () => !(await this.menu.isVisible()),
    );
    return titles;
  }

  /** The tooltip of a tree row. @param screenshot saved while it is shown */
  async rowTooltip(viewTitle: string, text: string | RegExp, screenshot?: string): Promise<string> {
    await this.clearTooltips();
    const label = await (await this.treeRow(viewTitle, text)).locator('.label-name').innerText();
    // It stands there empty until the extension has said what is in it; of a row that VS Code reads anew it has the label alone.
    const hover = this.hover
      .filter({ hasNotText: new RegExp(`^\\s*(Loading\\.{3}|${label.replace(/\W/g, '\\$&')})\\s*$`) })
      .last();
    // A row that is drawn anew under the pointer shows none until the pointer comes again.
    await untilTaken(
      async () => {
        await this.leaveRows();
        await (await this.treeRow(viewTitle, text)).locator('.label-name').hover({ timeout: inputTimeout });
        await hover.waitFor({ timeout: inputTimeout });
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

  /** Does nothing where there is none: the pointer then stays where it is. */
  private async clearTooltips(): Promise<void> {
    await untilTaken(
      () => this.leaveRows(),
      async () => (await this.hover.count()) === 0,
    );
  }

  /** The tooltip of a row that was drawn anew no longer notices that the pointer has gone; a key ends it. */
  private async leaveRows(): Promise<void> {
    await this.page.mouse.move(900, 400);
    await this.page.keyboard.press('Pause');
  }

  /** The letters at a row's right edge that a decoration put there; empty without one. */
  async rowBadge(viewTitle: string, text: string | RegExp): Promise<string> {
    const label = (await this.treeRow(viewTitle, text)).locator('.monaco-icon-label').first();
    const content = await label.evaluate(
      (element) => (globalThis as unknown as Styled).getComputedStyle(element as object, '::after').content,
    );
    return content.startsWith('"') ? content.slice(1, -1) : '';
  }

  /** Clicks a button in the title bar of a view, by its tooltip. */
  async titleButton(viewTitle: string, button: string): Promise<void> {
    const header = this.view(viewTitle).locator('.pane-header');
    await header.hover();
    await header.getByRole('button', { name: button }).click();
  }

  /** Rests the pointer on a row until its tooltip is there, and leaves it there. */
  async hoverRow(viewTitle: string, text: string | RegExp): Promise<Locator> {
    await (await this.treeRow(viewTitle, text)).locator('.label-name').hover();
    await this.hover.waitFor();
    return this.hover;
  }

  /** Clicks a button that stands in a tree row, by its tooltip. */
  async rowButton(viewTitle: string, text: string | RegExp, button: string): Promise<void> {
    await this.rowCommands.give(() => this.clickInRow(viewTitle, text, button));
  }

  private async clickInRow(viewTitle: string, text: string | RegExp, button: string): Promise<void> {
    await this.rowsAtRest();
    const row = await this.treeRow(viewTitle, text);
    const found = row.getByRole('button', { name: button });
    await untilTaken(
      async () => {
        await this.page.mouse.move(900, 400);
        await row.hover({ timeout: inputTimeout });
      },
      () => found.isVisible(),
    );
    await found.click();
  }
}
