import assert from 'node:assert/strict';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { createOrdersWithGarbage } from '../support/streams/ordersWithGarbage';
import { readStream } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('Roll Back Stream by clicks', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('removes the garbage that was published after a time, and refreshes the open messages', async () => {
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const lastGoodTime = await createOrdersWithGarbage(server.url);
    const before = await readStream(server.url, 'ORDERS');
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url: server.url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Show Messages');
    await eventually(async () => assert.match(await vscode.editorText(), /garbage/));

    await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Roll Back Stream…');
    await vscode.waitForInputPrompt(/Drop all messages after which time or sequence/);
    await vscode.screenshot('roll-back-point');
    await vscode.typeInput(lastGoodTime);
    await vscode.waitForDialog(/Keeps 9 messages and drops 5 messages, starting at sequence 11/);
    await vscode.screenshot('roll-back-plan');
    await vscode.waitForDialog(/^[^•]*• During the restore[^•]*• The last sequence[^•]*• First stop the clients[^•]*$/);
    await vscode.answerDialog('Show Details');
    await vscode.waitForDialog(/Consumer AHEAD.*error 10071.*restart the clients/s);
    await vscode.screenshot('roll-back-details');
    await vscode.answerDialog('Roll Back');
    await vscode.waitForInputPrompt(/ORDERS will lose 5 messages/);
    await vscode.typeInput('ORDERS');

    await vscode.waitForNotification(/Rolled back ORDERS: kept 9 messages and dropped 5 messages/);
    await eventually(async () => assert.doesNotMatch(await vscode.editorText(), /garbage/));
    await vscode.screenshot('roll-back-done');
    assert.match(await vscode.editorText(), /good.10/);
    assert.deepEqual((await readStream(server.url, 'ORDERS')).messages, before.messages.slice(0, 9));
  });
});
