import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { eventually } from '../eventually';
import { findNotification, shownNotifications } from './notifications';
import { startedExtensionHosts } from './pageState';
import { patienceMs } from '../patience';
import { repositoryRoot } from '../servers/tools';
import { untilTaken } from './untilTaken';

export interface VscodePageParts {
  url: string;
  /** Of a window without a folder. */
  emptyUrl: string;
  userDataDir: string;
  extensionsDir: string;
  /** Without it nobody can tell when the extensions are up. */
  hasLogFiles: boolean;
  close: () => Promise<void>;
  serverLog: () => string;
}

const shouldTakeScreenshots = process.env['JETSTREAM_TEST_SCREENSHOTS'] === 'true';

/** Milliseconds for one input, after which it is tried again. */
export const inputTimeout = 10_000;

/** Bound by openVscode to the command that switches between light and dark: the palette would take seconds. */
export const themeKey = 'Control+Alt+Shift+L';

/** A VS Code in a browser as a window: its pictures and colours, its parts, and what it says by itself. */
export class VscodeWindow {
  readonly url: string;
  readonly userDataDir: string;
  readonly extensionsDir: string;
  private opened = 0;

  constructor(
    readonly page: Page,
    private readonly parts: VscodePageParts,
  ) {
    page.setDefaultTimeout(patienceMs);
    this.url = parts.url;
    this.userDataDir = parts.userDataDir;
    this.extensionsDir = parts.extensionsDir;
  }

  /**
   * Opens the page and waits until the workbench is drawn and its extension host is up: VS Code itself waits only 30 s for
   * that, and then knows none of our commands.
   */
  async open(url = this.url): Promise<void> {
    this.opened += 1;
    await this.page.goto(url);
    await this.page.locator('.monaco-workbench .activitybar').waitFor();
    // A tooltip covers what is around it. A person sees that and moves the pointer away; a test clicks through it.
    await this.page.addStyleTag({ content: '.context-view:has(.workbench-hover) { pointer-events: none !important }' });
    if (!this.parts.hasLogFiles) return;
    await eventually(() =>
      assert.ok(startedExtensionHosts(this.userDataDir) >= this.opened, 'no extension host came up'),
    );
  }

  /** Shows a window without a folder instead. */
  async openWithoutFolder(): Promise<void> {
    await this.open(this.parts.emptyUrl);
  }

  /** Ends VS Code and removes its folders. */
  close(): Promise<void> {
    return this.parts.close();
  }

  /** What the VS Code server printed; for messages of failed tests. */
  serverLog(): string {
    return this.parts.serverLog();
  }

  /** Saves a screenshot if the tests run with `--screenshots`. */
  async screenshot(name: string): Promise<void> {
    if (shouldTakeScreenshots) await this.saveScreenshot(name);
  }

  /** Saves `test-results/screenshots/<name>.png` and returns its path. */
  async saveScreenshot(name: string): Promise<string> {
    const folder = join(repositoryRoot, 'test-results', 'screenshots');
    mkdirSync(folder, { recursive: true });
    const path = join(folder, `${name}.png`);
    await this.page.screenshot({ path });
    return path;
  }

  /** Switches the color theme of the open window. */
  private async useTheme(theme: 'dark' | 'light'): Promise<void> {
    const wanted = this.page.locator(`.monaco-workbench.${theme === 'dark' ? 'vs-dark' : 'vs'}`);
    await untilTaken(
      () => this.page.keyboard.press(themeKey),
      () => wanted.isVisible(),
    );
  }

  /** Saves `<name>-dark.png` and `<name>-light.png` if the tests run with `--screenshots`. Ends in the dark theme. */
  async screenshotInBothThemes(name: string): Promise<void> {
    if (!shouldTakeScreenshots) return;
    await this.screenshot(`${name}-dark`);
    await this.useTheme('light');
    await this.screenshot(`${name}-light`);
    await this.useTheme('dark');
  }

  /** Drags the side bar's edge. @param width of side bar and activity bar together, in pixels */
  async widenSideBar(width: number): Promise<void> {
    const box = await this.page.locator('.sidebar').boundingBox();
    if (box === null) throw new Error('the side bar is not open');
    await this.page.mouse.move(box.x + box.width, 400);
    await this.page.mouse.down();
    await this.page.mouse.move(width, 400, { steps: 5 });
    await this.page.mouse.up();
  }

  /** Shows a container of the activity bar. */
  async openContainer(title: string): Promise<void> {
    const pane = this.page.locator('.sidebar .composite.title').getByText(title, { exact: false });
    if (await pane.isVisible()) return;
    await this.page.locator('.activitybar').getByRole('tab', { name: title }).click();
    await pane.waitFor();
  }

  /** What a command has put on the clipboard. */
  async clipboard(): Promise<string> {
    await this.page.context().grantPermissions(['clipboard-read']);
    return this.page.evaluate<string>('navigator.clipboard.readText()');
  }

  /** The visible text of the active text editor. */
  async editorText(): Promise<string> {
    const lines = await this.page.locator('.editor-group-container.active .view-lines').first().innerText();
    return lines.replaceAll('\u00a0', ' ');
  }

  /** The texts of the notifications that are shown. */
  notifications(): Promise<string[]> {
    return shownNotifications(this.page).locator('.notification-list-item-message').allInnerTexts();
  }

  /** The notification whose text holds this; waits for it. */
  notification(text: string | RegExp): Promise<Locator> {
    return findNotification(this.page, text);
  }

  /** Clicks a button of the notification whose text holds this. */
  async clickNotification(text: string | RegExp, button: string): Promise<void> {
    const deadline = Date.now() + patienceMs;
    for (;;) {
      try {
        // It may hide itself before it is clicked; then it is in the list.
        const found = await this.notification(text);
        return await found.getByRole('button', { name: button, exact: true }).click({ timeout: inputTimeout });
      } catch (error) {
        if (Date.now() > deadline) throw error;
      }
    }
  }
}
