import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { TestApplication } from '../support/application/testApplication';
import { readSafetyBackups } from '../support/application/useApplicationTool';
import { createBackup } from '../support/disk/backupSetFixtures';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { backUpStream, readPayloads } from '../support/engine/replaceRun';
import { startNatsServer } from '../support/servers/natsServer';
import { newestV1Version } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('a stream whose application is running', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is repaired after a wipe with the default choices, and keeps the messages that were published since', async () => {
    const server = cleanUp(await startNatsServer({ version: newestV1Version }), (each) => each.stop());
    const { url } = server;
    await TestApplication.run(url, {}, async (app) => {
      const { ORDERS: orders, KV_STATE: values } = app.ledgers;
      await app.work(20);
      const backedUp = orders.acknowledged.map(({ payload }) => payload);
      await createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
      await server.end();
      rmSync(join(server.storeDirectory, 'jetstream'), { recursive: true });
      cleanUp(await server.restart(), (each) => each.stop());
      const countAtWipe = orders.acknowledged.length;
      // The application's deployment creates its streams again, and the writers carry on.
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
        await nc.jetstream().views.kv('STATE', { history: 10 });
      });
      await Promise.all([orders.awaitWrites(10), values.awaitWrites(10)]);

      const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
      await vscode.openContainer('JetStream');
      await vscode.expandTreeRow('Contexts', /^shop/);
      await vscode.clickNotification(/2 streams lost data/, 'Restore Lost Streams…');
      await vscode.review.waitFor(/2 streams will be merged/);
      await vscode.screenshot('wipe-review');
      await vscode.review.repair('Restore', 'shop');
      await vscode.waitForNotification(/Merged 2 streams in shop.*restart the clients/);
      await vscode.waitForTreeRowRemoval('Contexts', /lost data|data loss/);
      await vscode.screenshot('wipe-merged');

      await Promise.all([orders.awaitWrites(10), values.awaitWrites(10)]);
      const expected = new Set([...backedUp, ...orders.acknowledged.slice(countAtWipe).map(({ payload }) => payload)]);
      const stored = await readPayloads(url, 'ORDERS');
      assert.deepEqual(
        stored.filter((payload) => expected.has(payload)),
        [...expected],
      );
      const firstKey = await withClient(url, async (nc) => await (await nc.jetstream().views.kv('STATE')).get('key0'));
      assert.equal(firstKey?.string(), 'value 10');
    });
  });

  it('is replaced and rolled back with the default choices, and no reader misses a message', async () => {
    const { url } = cleanUp(await startNatsServer({ version: newestV1Version }), (each) => each.stop());
    await TestApplication.run(url, {}, async (app) => {
      const sets = join(await backUpStream(url, 'ORDERS', temp('workspace', 'jetstream-backups')), '..');
      const vscode = cleanUp(await openWithContexts(temp(), { test: { url } }), (each) => each.close());
      const { review } = vscode;
      await vscode.openContainer('JetStream');
      await vscode.runContextMenuEntry('Backups', /\dORDERS/, 'Restore Streams…');
      await review.choose('ORDERS', 'Replace');
      await review.waitFor(/First stop the clients of .*ORDERS/);
      await review.toggleDetails('ORDERS');
      await review.waitFor(/New messages continue/);
      await review.field('ORDERS', 'Next sequence').fill('5');
      await review.waitFor(/cannot continue at sequence 5/);
      await review.field('ORDERS', 'Next sequence').fill('backup');
      await review.waitFor(/can succeed/);
      await review.field('ORDERS', 'Next sequence').fill('auto');
      await review.waitFor(/New messages continue/);
      await vscode.screenshot('in-use-review');
      await review.press('Delete and Replace');
      await vscode.waitForInputPrompt(/ORDERS/);
      await vscode.typeInput('ORDERS');
      await vscode.waitForNotification(/Restored ORDERS into test.*restart the clients/);
      await vscode.screenshot('in-use-replaced');
      await app.work(10);

      await vscode.expandTreeRow('Contexts', /^test/);
      await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Roll Back Stream…');
      await vscode.waitForInputPrompt(/Drop all messages after which time or sequence/);
      await vscode.typeInput('5');
      await vscode.waitForDialog(/The messages that arrive until it is paused are dropped too/);
      await vscode.screenshot('in-use-rollback');
      await vscode.answerDialog('Roll Back');
      await vscode.waitForInputPrompt(/ORDERS will lose at least/);
      await vscode.typeInput('ORDERS');
      await vscode.waitForNotification(/Rolled back ORDERS: kept 5 messages.*restart the clients/);
      await app.work(10);
      const saved = readdirSync(sets).filter((name) => /^\d[^.]*$/.test(name));
      await app.assertComplete(
        await readSafetyBackups(saved.map((name) => ({ replaced: { savedIn: join(sets, name) } }))),
      );
    });
  });
});
