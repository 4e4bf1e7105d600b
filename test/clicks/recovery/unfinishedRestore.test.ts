import assert from 'node:assert/strict';
import { countsArchive, mebibyte, useSmallStore } from '../../support/engine/useSmallStore';
import { useCleanUp } from '../../support/disk/cleanUp';
import { plainSettings } from '../../support/engine/engineRun';
import { killDuring } from '../../support/engine/replaceRun';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('A restore that was killed while max_bytes was lifted', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const store = useSmallStore(natsServerVersions.find(countsArchive) ?? '');

  it('is reported in the next window, which sets the limit back after a confirmation', async () => {
    await store.start();
    await store.create(12, 5);
    const source = await store.backUp();
    await deleteStream(store.url(), 'ORDERS');
    let onUpdate: (() => void) | undefined;
    const updateSent = new Promise<void>((resolve) => (onUpdate = resolve));
    const hold = (bytes: Buffer) =>
      bytes.includes('STREAM.UPDATE.ORDERS') ? new Promise(() => onUpdate?.()) : undefined;
    const relay = cleanUp(await startRelay({ target: new URL(store.url()).host, hold }), (each) => each.cut());
    const safetyFolder = store.folder('workspace', 'jetstream-backups');
    await killDuring(
      await store.plan(source, { settings: plainSettings(relay.url, 'shop'), safetyFolder }),
      updateSent,
    );
    await store.publish(8);

    const vscode = cleanUp(await openWithContexts(store.folder(), { shop: { url: store.url() } }), (each) =>
      each.close(),
    );
    await vscode.openContainer('JetStream');
    await vscode.view('Recovery').locator('.pane-header').click();
    await vscode.treeRow('Recovery', /^Resolve Operation on ORDERS…/);
    await vscode.clickNotification(/restore of stream ORDERS in shop.*max_bytes -1 instead of 12582912/, 'Finish…');
    await vscode.waitForDialog(/set back: max_bytes 12582912.*remove its oldest messages/s);
    await vscode.screenshot('unfinished-restore');
    await vscode.answerDialog('Finish');
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/The limits of stream ORDERS were set back/);
    await vscode.waitForTreeRowRemoval('Recovery', /^Resolve Operation on ORDERS…/);
    assert.equal((await store.read()).config.max_bytes, 12 * mebibyte);
  });
});
