import assert from 'node:assert/strict';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('the tab that click tests share', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('keeps no state of the previous VS Code', async () => {
    const open = async () => cleanUp(await openWithContexts(temp(), {}), (each) => each.close());
    const first = await open();
    const { page } = first;
    const viewport = page.viewportSize();
    await page.setViewportSize({ width: 900, height: 600 });
    await page.route('**/marker', (route) => route.fulfill({ body: 'marker' }));
    await page.context().grantPermissions(['clipboard-write']);
    await page.evaluate(`(async () => {
      localStorage.marker = sessionStorage.marker = document.cookie = 'marker=1';
      await new Promise((resolve) => (indexedDB.open('marker').onsuccess = resolve));
      await navigator.clipboard.writeText('marker');
    })()`);
    await first.close();

    const second = await open();
    assert.equal(second.page, page);
    assert.deepEqual(page.viewportSize(), viewport);
    const state = await page.evaluate<string>(`(async () => JSON.stringify([
      { ...localStorage },
      { ...sessionStorage },
      document.cookie,
      await indexedDB.databases(),
      (await fetch('/marker')).ok && 'marker',
    ]))()`);
    assert.doesNotMatch(state + (await second.readClipboard()), /\bmarker\b/);
  });
});
