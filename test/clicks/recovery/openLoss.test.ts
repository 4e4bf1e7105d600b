import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { startNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('the workbench while a data loss is open', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  /** Opens VS Code with a collapsed context whose stream ORDERS has lost its message. */
  async function startScenario() {
    const server = cleanUp(await startNatsServer({ version: newestVersion }), (each) => each.stop());
    const { url } = server;
    await withClient(url, async (nc, jsm) => {
      for (const name of ['AUDIT', 'ORDERS']) {
        await jsm.streams.add({ name });
        await nc.jetstream().publish(name, 'one');
      }
      await createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
      await jsm.streams.delete('ORDERS');
      await jsm.streams.add({ name: 'ORDERS' });
    });
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    return { server, vscode };
  }

  it('raises the alarm if the Recovery view finds the loss, and hides it when the repair starts', async () => {
    const { vscode } = await startScenario();
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
    const alarm = await vscode.waitForNotification(/1 stream lost data in shop: ORDERS/);
    await vscode.screenshot('open-loss-alarm');
    await vscode.clickRowButton('Contexts', /^shop.*lost data/, 'Restore Lost Streams…');
    await vscode.review.waitFor(/will be restored/);
    await vscode.screenshot('open-loss-review');
    assert.equal(await alarm.isVisible(), false);
  });

  it('reports a backup as a success, offers a schedule, and shows a lost connection', async () => {
    const { server, vscode } = await startScenario();
    const row = await vscode.treeRow('Contexts', /^shop/);
    await row.hover();
    await row.getByRole('button', { name: 'Back Up Account' }).dblclick({ delay: 60 });
    await vscode.waitForNotification(/The backup succeeded, but 1 stream lost data in shop: ORDERS\./);
    await vscode.treeRow('Backups', /after loss · 2 streams/);
    await vscode.screenshot('open-loss-backup');

    await vscode.expandTreeRow('Contexts', /^shop.*1 stream lost data/);
    await vscode.treeRow('Contexts', /^AUDIT/);
    await server.stop();
    await vscode.treeRow('Contexts', /^shop.*connection lost/);
    await vscode.treeRow('Contexts', /^Restore Lost Streams/);
    await vscode.screenshot('open-loss-disconnected');
    assert.match(await vscode.readRowTooltip('Contexts', /^shop/), /Last check: 1 stream lost data/);
    await vscode.runContextMenuEntry('Contexts', /^shop/, 'Schedule Backups…');
    await vscode.quickInput.waitFor();
    const sets = readdirSync(temp('workspace', 'jetstream-backups', 'shop')).filter((name) => /^\d/.test(name));
    assert.equal(sets.length, 2, 'the double click must add one set');
  });
});
