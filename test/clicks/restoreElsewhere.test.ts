import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { readStream } from '../support/streams/sampleStreams';
import { createTwoDaysOfBackups } from '../support/streams/twoDaysOfBackups';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('drag and drop in the Contexts view', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const backups = (...parts: string[]) => temp('workspace', 'jetstream-backups', ...parts);

  it('copies a stream that is dragged onto another context, without keeping a backup', async () => {
    const [, older = '', newest = ''] = natsServerVersions;
    const shop = cleanUp(await startNatsServer({ version: older }), (each) => each.stop());
    const lab = cleanUp(await startNatsServer({ version: newest }), (each) => each.stop());
    await createTwoDaysOfBackups(shop.url, 'shop', backups());
    const listSets = () => readdirSync(backups('shop')).filter((name) => name !== '.catalog');
    const sets = listSets();
    const vscode = await openWithContexts(temp(), { shop: { url: shop.url }, lab: { url: lab.url } });
    cleanUp(vscode, (each) => each.close());
    await vscode.openContainer('JetStream');

    await vscode.expandTreeRow('Contexts', /^shop/);
    await (await vscode.treeRow('Contexts', /^KV_CONF/)).hover();
    await vscode.page.mouse.down();
    const target = await vscode.treeRow('Contexts', /^lab/);
    // The first move starts the drag. The second one enters the target row.
    for (let move = 0; move < 2; move += 1) await target.hover();
    await vscode.page.mouse.up();
    await vscode.review.waitFor(/Copy KV_CONF into lab/);
    await vscode.screenshot('copy-plan');
    await vscode.review.press('Copy');
    await vscode.waitForNotification(
      /Restored KV_CONF into lab.* The restored state was read back and matches the backup/,
    );
    assert.deepEqual(await readStream(lab.url, 'KV_CONF'), await readStream(shop.url, 'KV_CONF'));
    await eventually(() => assert.deepEqual(listSets(), sets));
  });
});
