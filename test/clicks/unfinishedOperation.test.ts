import assert from 'node:assert/strict';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { plainSettings } from '../support/engine/engineRun';
import { backUpStream, killDuring, markerOf, planReplace, readPayloads } from '../support/engine/replaceRun';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { startRelay } from '../support/servers/network/relay';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('Replace operations whose process was killed', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  async function startSite() {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const relay = cleanUp(await startRelay({ target: new URL(url).host }), (each) => each.cut());
    const publish = (subject: string, body: string) => withClient(url, (nc) => nc.jetstream().publish(subject, body));
    const killReplace = async (name: string, request: 'UPDATE' | 'DELETE', root = 'workspace') => {
      await withClient(url, (_, jsm) => jsm.streams.add({ name, subjects: [name] }));
      await publish(name, 'old');
      const source = await backUpStream(url, name, temp('workspace', 'older'));
      await publish(name, 'new');
      const folders = { source, safetyFolder: temp(root, 'jetstream-backups') };
      const planned = await planReplace(url, name, folders, { settings: plainSettings(relay.url, 'shop') });
      const assertNotListed = () =>
        withClient(url, async (_, jsm) => {
          const names = await jsm.streams.names(request === 'UPDATE' ? name : undefined).next();
          assert.ok(!names.includes(name));
        });
      const repliesDropped = relay.dropRepliesAfter(markerOf(request, name));
      await killDuring(
        planned,
        repliesDropped.then(() => eventually(assertNotListed)),
      );
    };
    return { url, relay, publish, killReplace };
  }

  it('do not hide a closed stream whose record is elsewhere, even the second time', async () => {
    const { relay, publish, killReplace } = await startSite();
    await killReplace('ORDERS', 'DELETE');
    await killReplace('EVENTS', 'UPDATE', 'elsewhere');
    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url: relay.url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^shop/);
    const notification = /Publishers of EVENTS and ORDERS in shop may be rejected/;
    await vscode.clickNotification(notification, 'Resolve Unfinished Operation…');
    await vscode.quickPickRow('Resolve EVENTS…').waitFor();
    await vscode.screenshot('unfinished-mixed');
    await vscode.pickQuickPick('Resolve EVENTS…');
    await vscode.answerDialog('Resolve');
    await vscode.waitForNotification(/Stream EVENTS accepts messages again/);
    await publish('EVENTS', 'next');

    await vscode.treeRow('Contexts', /^Resolve Operation on ORDERS…/);
    await killReplace('EVENTS', 'UPDATE', 'elsewhere');
    await vscode.waitForNotification(notification);
  });

  it('are reported in the next window, where they can be rolled back or finished separately', async () => {
    const { url, relay, publish, killReplace } = await startSite();
    await killReplace('ORDERS', 'DELETE');
    await killReplace('EVENTS', 'UPDATE');

    const vscode = cleanUp(await openWithContexts(temp(), { shop: { url: relay.url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.view('Recovery').locator('.pane-header').click();
    await vscode.waitForNotification(/Publishers of EVENTS and ORDERS in shop may be rejected/);
    await (await vscode.treeRow('Recovery', /^Resolve 2 Operations…shop/)).click();
    await vscode.quickPickRow('Select Streams…').waitFor();
    await vscode.screenshot('unfinished-reported');
    await vscode.pickQuickPick('Select Streams…');
    await vscode.pickMany(['ORDERS']);
    await vscode.pickQuickPick('Roll Back…');
    await vscode.waitForDialog(/Roll back the operation on stream ORDERS in shop\?.*2 messages/);
    await vscode.screenshot('unfinished-roll-back');
    await vscode.answerDialog('Roll Back');
    await vscode.waitForNotification(
      /Rollback: Restored ORDERS into shop: 2 messages.*shop still has 1 unfinished operation/,
    );
    assert.deepEqual(await readPayloads(url, 'ORDERS'), ['old', 'new']);

    // The review of a restore reports the operation even though it skips the stream.
    await vscode.runCommand('NATS JetStream: Restore Streams…');
    const safetyBackups = vscode.quickInput.locator('.monaco-list-row').filter({ hasText: 'before a replacement' });
    await vscode.pickQuickPick(await safetyBackups.first().locator('.label-name').first().innerText());
    await vscode.review.waitFor(/replacement of stream EVENTS in shop.*did not finish/);
    await vscode.screenshot('unfinished-review');
    await vscode.review.press('Resolve Unfinished Operation…');
    await vscode.quickPickRow('Finish…').waitFor();
    await vscode.page.keyboard.press('Escape');
    await vscode.review.close();

    await vscode.clickRowButton('Recovery', /^Resolve Operation on EVENTS…/, 'Resolve Unfinished Operation…');
    await vscode.screenshot('unfinished-choices');
    await vscode.pickQuickPick('Finish…');
    await vscode.waitForDialog(
      /Finish the operation on stream EVENTS in shop\?.*EVENTS will be deleted.*removes up to 1 message/,
    );
    await vscode.screenshot('unfinished-finish');
    await vscode.answerDialog('Delete and Replace');
    await vscode.typeInput('EVENTS');
    await vscode.waitForNotification(/Restored EVENTS into shop: 1 message/);
    await vscode.waitForTreeRowRemoval('Recovery', /^Resolve Operation on EVENTS…/);
    await publish('EVENTS', 'next');
    assert.deepEqual(await readPayloads(url, 'EVENTS'), ['old', 'next']);

    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Delete Stream…');
    await vscode.pickQuickPick('Back up first, then delete');
    await vscode.waitForInputPrompt(/Publishers get errors as soon as the safety backup is complete/);
    await vscode.screenshot('delete-stream-warning');
  });
});
