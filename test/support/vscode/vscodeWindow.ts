import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { eventually } from '../eventually';
import { findNotification, shownNotifications } from './notifications';
import { countStartedExtensionHosts, countTerminatingExtensionHosts, readCachedWorkspaces } from './pages/pageState';
import { waitTimeoutMs } from '../waitTimeout';
import { repositoryRoot } from '../servers/tools';
import { retryInputUntil } from './retryInputUntil';

export interface VscodePageParts {
  url: string;
  /** URL of a window without an open folder. */
  emptyUrl: string;
  userDataDir: string;
  extensionsDir: string;
  /** Whether VS Code writes log files. They are the only way to detect that the extension host has started. */
  hasLogFiles: boolean;
  close: () => Promise<void>;
  serverLog: () => string;
}

const shouldTakeScreenshots = process.env['JETSTREAM_TEST_SCREENSHOTS'] === 'true';

/** Timeout in milliseconds for one input attempt, after which it is retried. */
export const inputTimeoutMs = 10_000;

/**
 * Shortcut that `openVscode` binds to toggling between the light and dark themes. Switching themes through the Command
 * Palette would take seconds.
 */
export const toggleThemeShortcut = 'Control+Alt+Shift+L';

/** Page object for the VS Code window: screenshots, themes, layout and notifications. */
export class VscodeWindow {
  readonly url: string;
  readonly userDataDir: string;
  readonly extensionsDir: string;
  private openCount = 0;

  constructor(
    readonly page: Page,
    private readonly parts: VscodePageParts,
  ) {
    page.setDefaultTimeout(waitTimeoutMs);
    this.url = parts.url;
    this.userDataDir = parts.userDataDir;
    this.extensionsDir = parts.extensionsDir;
  }

  /**
   * Opens the page and waits until the workbench has rendered and the extension host has started. VS Code itself waits
   * only 30 s for the host, and then treats the extension's commands as unknown.
   */
  async open(url = this.url): Promise<void> {
    this.openCount += 1;
    await this.page.goto(url);
    await this.page.locator('.monaco-workbench .activitybar').waitFor();
    // Let clicks pass through tooltips. A user would move the pointer away from a tooltip that covers the target.
    await this.page.addStyleTag({ content: '.context-view:has(.workbench-hover) { pointer-events: none !important }' });
    if (!this.parts.hasLogFiles) return;
    await eventually(() =>
      assert.ok(countStartedExtensionHosts(this.userDataDir) >= this.openCount, 'the extension host did not start'),
    );
  }

  /**
   * Shuts the window down, and waits until the extension host begins to deactivate the extension. Served VS Code needs a
   * round trip for that, so a navigation can leave the host running.
   */
  async shutDown(): Promise<void> {
    // Without log files, the closest event is the server's report that the window has disconnected.
    const countShutdowns = () =>
      this.parts.hasLogFiles
        ? countTerminatingExtensionHosts(this.userDataDir)
        : this.serverLog().split('disconnected gracefully').length;
    const before = countShutdowns();
    await this.page.evaluate(`window.dispatchEvent(new Event('beforeunload'))`);
    await eventually(() => assert.ok(countShutdowns() > before, 'the extension host did not begin to shut down'));
  }

  /** Waits until the stored state contains `text`. Served VS Code writes it with a delay, and drops the rest at a shutdown. */
  async waitForStoredState(text: string): Promise<void> {
    const readState = `(async () => {
      const finish = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const values = [];
      for (const { name } of await indexedDB.databases()) {
        if (!name.startsWith('vscode-web-state-db-')) continue;
        const database = await finish(indexedDB.open(name));
        values.push(await finish(database.transaction('ItemTable').objectStore('ItemTable').getAll()));
        database.close();
      }
      return values.join();
    })()`;
    await eventually(async () => assert.ok((await this.page.evaluate<string>(readState)).includes(text), text));
  }

  /**
   * Makes the secret storage outlast a reload. Served VS Code encrypts it in the browser's local storage, with a key that
   * the test's server does not provide.
   */
  async persistSecrets(): Promise<void> {
    await this.page.route('**/mint-key', (route) => route.fulfill({ body: Buffer.alloc(32, 1) }));
  }

  /** Runs `store`, and waits until the persistent secret storage has been written. */
  async waitForStoredSecret(store: () => Promise<void>): Promise<void> {
    const read = () => this.page.evaluate<string | null>(`localStorage.getItem('secrets.provider')`);
    const before = await read();
    await store();
    await eventually(async () => assert.notEqual(await read(), before));
  }

  /** Reloads the page without a shutdown, as after a lost connection. The previous extension host keeps running. */
  async reloadWithoutShutdown(): Promise<void> {
    await this.page.evaluate('void (WebSocket.prototype.send = () => undefined)');
    await this.open();
  }

  /** Reloads the page with no folder open. */
  async openWithoutFolder(): Promise<void> {
    await this.open(this.parts.emptyUrl);
  }

  /** Opens a `.code-workspace` file instead of the folder. */
  async openWorkspace(file: string): Promise<void> {
    const url = new URL(this.url);
    url.searchParams.delete('folder');
    url.searchParams.set('workspace', file);
    // VS Code requests the file and its cached copy at the same time. If both replies arrive together, it keeps the
    // roots of the copy (`createMultiFolderWorkspace`), so the first load serves only to fill the cache.
    await this.open(url.href);
    await eventually(() => assert.match(readCachedWorkspaces(this.userDataDir), /folders/));
    await this.open(url.href);
  }

  /** Stops VS Code and deletes its folders. */
  close(): Promise<void> {
    return this.parts.close();
  }

  /** Returns the output of the VS Code server, for failure messages. */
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
    const themedWorkbench = this.page.locator(`.monaco-workbench.${theme === 'dark' ? 'vs-dark' : 'vs'}`);
    await retryInputUntil(
      () => this.page.keyboard.press(toggleThemeShortcut),
      () => themedWorkbench.isVisible(),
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

  /**
   * Resizes the side bar by dragging its edge.
   *
   * @param width Combined width of the side bar and the activity bar, in pixels.
   */
  async widenSideBar(width: number): Promise<void> {
    const box = await this.page.locator('.sidebar').boundingBox();
    if (box === null) throw new Error('the side bar is not open');
    await this.page.mouse.move(box.x + box.width, 400);
    await this.page.mouse.down();
    await this.page.mouse.move(width, 400, { steps: 5 });
    await this.page.mouse.up();
  }

  /** Opens a view container from the activity bar. */
  async openContainer(title: string): Promise<void> {
    const pane = this.page.locator('.sidebar .composite.title').getByText(title, { exact: false });
    if (await pane.isVisible()) return;
    await this.page.locator('.activitybar').getByRole('tab', { name: title }).click();
    await pane.waitFor();
  }

  /** Returns the text on the clipboard. */
  async readClipboard(): Promise<string> {
    await this.page.context().grantPermissions(['clipboard-read']);
    return this.page.evaluate<string>('navigator.clipboard.readText()');
  }

  /** Returns the visible text of the active text editor. */
  async editorText(): Promise<string> {
    const lines = await this.page.locator('.editor-group-container.active .view-lines').first().innerText();
    return lines.replaceAll('\u00a0', ' ');
  }

  /** Returns the text of each visible notification. */
  notifications(): Promise<string[]> {
    return shownNotifications(this.page).locator('.notification-list-item-message').allInnerTexts();
  }

  /** Waits for a notification that contains `text`, and returns it. */
  waitForNotification(text: string | RegExp): Promise<Locator> {
    return findNotification(this.page, text);
  }

  /** Clicks a button of the notification that contains `text`. */
  async clickNotification(text: string | RegExp, button: string): Promise<void> {
    const deadline = Date.now() + waitTimeoutMs;
    for (;;) {
      try {
        // The toast may disappear before the click. The retry then finds it in the notification center.
        const found = await this.waitForNotification(text);
        return await found.getByRole('button', { name: button, exact: true }).click({ timeout: inputTimeoutMs });
      } catch (error) {
        if (Date.now() > deadline) throw error;
      }
    }
  }
}
