import type { Page } from 'playwright-core';
import type * as Browsers from '../../../scripts/vscode/browser.mjs';
import { scriptModule } from '../scriptModule';

/**
 * A browser with one tab, which the tests of a file use one after the other. Compiling the workbench is the most
 * expensive part of starting VS Code, and a tab keeps the compiled code for as long as it stays at one origin.
 */
export interface SharedTab {
  page: Page;
  /** Port of the tab's origin. Undefined if the tab is new. */
  port?: number;
}

const idleTabs: SharedTab[] = [];

/** Whether Mocha runs this process. Other programs have no hook that would close an idle browser. */
const canShare = typeof after === 'function';
if (canShare) after(() => Promise.all(idleTabs.splice(0).map(closeTab)));

/** Returns an idle tab, or starts a browser if there is none. */
export async function acquireTab(): Promise<SharedTab> {
  const browsers = await scriptModule<typeof Browsers>('vscode/browser.mjs');
  return idleTabs.pop() ?? { page: await browsers.openBrowserPage() };
}

/**
 * Closes VS Code in a tab and erases its state, so that the next test can use the tab. Closes the browser if that
 * fails, as it does after a crash. Call it while VS Code Server is still running.
 */
export async function releaseTab({ page }: SharedTab): Promise<void> {
  try {
    if (canShare) return void idleTabs.push(await resetTab(page));
  } catch {
    // The next test starts another browser.
  }
  await closeTab({ page });
}

async function resetTab(page: Page): Promise<SharedTab> {
  const { viewport } = await scriptModule<typeof Browsers>('vscode/browser.mjs');
  const { origin, port } = new URL(page.url());
  const context = page.context();
  await page.removeAllListeners(undefined, { behavior: 'ignoreErrors' });
  await page.unrouteAll({ behavior: 'ignoreErrors' });
  // This page of the server is plain text, so no script can write to the storage after it has been cleared.
  await page.goto(`${origin}/version`);
  for (const other of context.pages()) if (other !== page) await other.close();
  await context.grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.evaluate(`sessionStorage.clear(), navigator.clipboard.writeText('')`);
  await context.clearPermissions();
  const session = await context.newCDPSession(page);
  await session.send('Storage.clearDataForOrigin', { origin, storageTypes: 'all' });
  await session.detach();
  await page.setViewportSize(viewport);
  await page.mouse.move(0, 0);
  return { page, port: Number(port) };
}

function closeTab({ page }: SharedTab): Promise<void> {
  return page.context().close();
}
