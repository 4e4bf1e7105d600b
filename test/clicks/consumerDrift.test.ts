import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { writeFiles } from '../support/disk/writeFiles';
import { startNatsServer } from '../support/servers/natsServer';
import { newestVersion } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { locatePageButton } from '../support/vscode/pages/locatePageButton';

describe('A consumer that differs from its file', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('marks its collapsed stream, and is applied from its own row without the edits of its sibling', async () => {
    const { url } = cleanUp(await startNatsServer({ version: newestVersion }), (each) => each.stop());
    const consumers = ['billing', 'mail'].map((durable_name) => ({ durable_name, ack_policy: AckPolicy.Explicit }));
    await withClient(url, async (_, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
      for (const consumer of consumers) await jsm.consumers.add('ORDERS', consumer);
    });
    writeFiles(temp('workspace', 'jetstream-backups', 'shop', 'config'), {
      'orders.json': { name: 'ORDERS', subjects: ['orders'] },
      'stream_ORDERS_consumer_billing.json': { ...consumers[0], max_deliver: 7 },
      'stream_ORDERS_consumer_mail.json': { ...consumers[1], max_deliver: 7 },
    });
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.expandTreeRow('Backups', /^Exported files1 stream/);
    await vscode.treeRow('Backups', /^orders\.json/);
    await vscode.readRowTooltip('Contexts', /^ORDERSconsumer drift/, 'consumer-drift');
    await vscode.expandTreeRow('Contexts', /^ORDERSconsumer drift/);
    const entries = await vscode.readMenuEntries('Contexts', /^billingdiffers/);
    assert.ok(entries.includes('Export Configuration (Save as Files)…'), entries.join());
    const apply = entries.find((entry) => entry.startsWith('Apply Configuration')) ?? assert.fail(entries.join());
    await vscode.runContextMenuEntry('Contexts', /^billingdiffers/, apply);
    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.treeRow('Contexts', /^billing0 pending/);
    await vscode.treeRow('Contexts', /^maildiffers/);
    await vscode.screenshot('consumer-drift-applied');
  });
});
