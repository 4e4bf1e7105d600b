import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';

/** Selectors of the UI parts to describe as text, because a log cannot contain screenshots. */
const uiPartSelectors = {
  dialog: '.monaco-dialog-box',
  menu: '.monaco-menu',
  'quick input': '.quick-input-widget',
  notifications: '.notification-list-item',
  tooltip: '.workbench-hover-container',
  tabs: '.tabs-container .tab',
  'side bar': '.sidebar .pane-header, .sidebar .monaco-list-row',
  'status bar': '.statusbar-item',
};

/** Describes the visible VS Code UI and the focused element. */
export async function describePage(page: Page): Promise<string> {
  const shown = await Promise.all(
    Object.entries(uiPartSelectors).map(async ([name, selector]) => {
      const texts = await page.locator(selector).filter({ visible: true }).allInnerTexts();
      const lines = texts.slice(0, 25).map((text) => text.replaceAll(/\s+/g, ' ').trim().slice(0, 160));
      return lines.length === 0 ? [] : [`${name}: ${lines.filter(Boolean).join(' ¦ ')}`];
    }),
  );
  const focus = await page.evaluate<string>(
    `(({ tagName, className, value }) => [tagName, className, value].join(' '))(document.activeElement ?? {})`,
  );
  return [...shown.flat(), `focus: ${focus}`].join('\n');
}

/** Returns the last lines of the extension's logs in a VS Code user data directory. */
export function readExtensionLog(userDataDir: string): string {
  const files = readdirSync(userDataDir, { recursive: true, encoding: 'utf8' });
  const logs = files.filter((file) => /jetstream[^/\\]*[/\\]?[^/\\]*\.log$/i.test(file));
  return logs.map((file) => lastLines(readFileSync(join(userDataDir, file), 'utf8'), 15)).join('\n');
}

/** Counts the extension hosts that have started so far, from the logs in a VS Code user data directory. */
export function countStartedExtensionHosts(userDataDir: string): number {
  return countInExtensionHostLogs(userDataDir, 'Eager extensions activated');
}

/** Counts the extension hosts that have begun to deactivate their extensions. */
export function countTerminatingExtensionHosts(userDataDir: string): number {
  return countInExtensionHostLogs(userDataDir, 'Extension host terminating');
}

function countInExtensionHostLogs(userDataDir: string, text: string): number {
  const files = readdirSync(userDataDir, { recursive: true, encoding: 'utf8' });
  const logs = files.filter((file) => file.endsWith('remoteexthost.log'));
  const texts = logs.map((file) => readFileSync(join(userDataDir, file), 'utf8'));
  return texts.join('').split(text).length - 1;
}

/** Returns the text of the cached copies of `.code-workspace` files in a VS Code user data directory. */
export function readCachedWorkspaces(userDataDir: string): string {
  const cache = join(userDataDir, 'User', 'caches', 'CachedConfigurations', 'workspaces');
  return readdirSync(cache)
    .map((id) => readFileSync(join(cache, id, 'workspace.json'), 'utf8'))
    .join('\n');
}

function lastLines(text: string, count: number): string {
  return text.trimEnd().split('\n').slice(-count).join('\n');
}
