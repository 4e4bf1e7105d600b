import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import { waitTimeoutMs } from '../../waitTimeout';
import { retryInputUntil } from '../retryInputUntil';
import { inputTimeoutMs } from '../vscodeWindow';

/** The error for a menu that was read completely and lacks the requested entry. */
export class MissingEntryError extends Error {}

/** Page object for the open context menu and its submenus. */
export class ContextMenu {
  /** @param renderTimeoutMs Timeout in milliseconds for the entries of a menu to appear. */
  constructor(
    private readonly page: Page,
    private readonly renderTimeoutMs = waitTimeoutMs,
  ) {}

  isOpen(): Promise<boolean> {
    return this.topLevel.isVisible();
  }

  /**
   * Chooses an entry of the menu or of one of its submenus. Uses the keyboard, because a menu ignores clicks for its
   * first 100 ms. Once the key is pressed, it fails only if the menu is still open after `waitTimeoutMs`.
   */
  async choose(title: string): Promise<void> {
    const item = itemOf(await this.openMenuWith(title), title);
    let isPressed = false;
    await retryInputUntil(
      async () => {
        await item.hover({ timeout: inputTimeoutMs });
        await this.page.keyboard.press('Enter');
        isPressed = true;
      },
      async () => !(await this.isOpen()),
    );
    assert.ok(isPressed, `the menu closed before "${title}" was chosen`);
  }

  /** Returns the titles from top to bottom. Each submenu is replaced with its entries. */
  async readEntries(): Promise<string[]> {
    const titles = await this.readTitles(this.topLevel);
    const submenus = await this.readSubmenuTitles();
    const entries: string[] = [];
    for (const title of titles)
      entries.push(...(submenus.includes(title) ? await this.readTitles(await this.openSubmenu(title)) : [title]));
    return entries;
  }

  /** Opens a submenu and returns it. */
  async openSubmenu(title: string): Promise<Locator> {
    const item = itemOf(this.topLevel, title);
    const submenu = item.locator('.monaco-menu');
    await retryInputUntil(
      () => item.locator('> a').hover({ timeout: inputTimeoutMs }),
      async () => (await submenu.isVisible()) || !(await this.isOpen()),
    );
    assert.ok(await this.isOpen(), `the menu closed before "${title}" was opened`);
    return submenu;
  }

  async close(): Promise<void> {
    // The first key press closes only an open submenu.
    while (await this.isOpen()) await this.page.keyboard.press('Escape');
  }

  private async openMenuWith(title: string): Promise<Locator> {
    const titles = await this.readTitles(this.topLevel);
    if (titles.includes(title)) return this.topLevel;
    for (const each of await this.readSubmenuTitles()) {
      const submenu = await this.openSubmenu(each);
      const entries = await this.readTitles(submenu);
      if (entries.includes(title)) return submenu;
      titles.push(...entries);
    }
    assert.ok(await this.isOpen(), `the menu closed before "${title}" was found`);
    throw new MissingEntryError(`the menu has no entry "${title}", only: ${titles.join(', ')}`);
  }

  private async readTitles(menu: Locator): Promise<string[]> {
    const labels = menu.locator(`${ownItems} > a > .action-label`);
    await labels.first().waitFor({ timeout: this.renderTimeoutMs });
    return await labels.allInnerTexts();
  }

  private readSubmenuTitles(): Promise<string[]> {
    return this.topLevel.locator('.monaco-submenu-item > .action-label').allInnerTexts();
  }

  private get topLevel(): Locator {
    return this.page.locator('.monaco-menu').first();
  }
}

/** Selects the items of a menu, but not those of its open submenu, which is nested in one of them. */
const ownItems = '> .monaco-action-bar > .actions-container > .action-item';

function itemOf(menu: Locator, title: string): Locator {
  return menu.locator(ownItems).filter({ has: menu.page().getByText(title, { exact: true }) });
}
