import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { credsAuthenticator } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { createOperatorSetup } from '../../support/servers/operator';
import { connectTestClient } from '../../support/servers/testClient';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { createManyStreams, createStreamsOfEveryKind } from '../../support/streams/streamsOfEveryKind';
import { locatePageButton } from '../../support/vscode/pages/locatePageButton';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import type { VscodePage } from '../../support/vscode/vscodePage';

const version = natsServerVersions.at(-1) ?? '';
const accounts = 'accounts { SHOP { jetstream: enabled, users [ { user: shop, password: shop } ] } }';
const shopUser = { user: 'shop', pass: 'shop' };

describe('Contexts view in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  let server: NatsServer;

  beforeEach(async () => {
    server = cleanUp(await startNatsServer({ version, config: accounts }), (each) => each.stop());
  });

  /** Opens VS Code on the Contexts view, with the context `shop` and the contexts in `others`. */
  async function openWorkbench(others: Parameters<typeof openWithContexts>[1] = {}): Promise<VscodePage> {
    const contexts = { shop: { url: server.url, user: 'shop', password: 'shop' }, ...others };
    const vscode = cleanUp(await openWithContexts(temp(), contexts), (each) => each.close());
    await vscode.openContainer('JetStream');
    // Collapsing the Backups view leaves room for all rows.
    await vscode.view('Backups').locator('.pane-header').click();
    return vscode;
  }

  it('keeps updating a context whose credentials file is renewed before it expires', async () => {
    const operator = createOperatorSetup();
    const { url } = cleanUp(await startNatsServer({ version, config: operator.config }), (each) => each.stop());
    const connect = async (creds: string) => {
      const authenticator = credsAuthenticator(Buffer.from(creds));
      return cleanUp(await connectTestClient({ servers: url, authenticator, reconnect: false }), (nc) => nc.close());
    };
    const lasting = operator.createUser('lasting').creds;
    const jsm = await (await connect(lasting)).jetstreamManager();
    await jsm.streams.add({ name: 'BEFORE' });
    const vscode = await openWorkbench({ hosted: { url, creds: temp('user.creds') } });
    const brief = operator.createUser('brief', { expires: Math.ceil(Date.now() / 1000) + 20 }).creds;
    writeFileSync(temp('user.creds'), brief);
    const expiring = await connect(brief);
    await vscode.expandTreeRow('Contexts', /^hosted/);
    await vscode.treeRow('Contexts', /^BEFORE/);

    writeFileSync(temp('user.creds'), lasting);
    await expiring.closed();
    await jsm.streams.add({ name: 'AFTER' });
    await vscode.treeRow('Contexts', /^AFTER/);
    await vscode.screenshot('contexts-renewed');
  });

  it('manages contexts through menus, buttons and the context form', async () => {
    const other = cleanUp(await startNatsServer({ version }), (each) => each.stop());
    const wrongUser = { url: server.url, user: 'shop', password: 'wrong' };
    const vscode = await openWorkbench({ damaged: '{ "url": ', 'wrong-user': wrongUser });
    // Select `shop` first. If no context is selected, the extension selects a new context automatically.
    writeFileSync(temp('config', 'nats', 'context.txt'), 'shop');
    await vscode.treeRow('Contexts', /^shopselected/);

    // Rejected credentials are sent again only on request: once per click.
    const expectRejections = (count: number) =>
      eventually(() => assert.equal(server.log().split('authentication error').length - 1, count));
    await vscode.expandTreeRow('Contexts', /^wrong-user/);
    await vscode.treeRow('Contexts', /^wrong-usernot connected/);
    await vscode.screenshotInBothThemes('contexts-errors');
    await expectRejections(1);
    await vscode.clickRowButton('Contexts', 'Not authorized', 'Retry');
    await expectRejections(2);
    // The title button refreshes all contexts, regardless of the focused row.
    await (await vscode.treeRow('Contexts', /^damaged/)).click();
    await vscode.clickTitleButton('Contexts', 'Refresh');
    await expectRejections(3);
    await vscode.runContextMenuEntry('Contexts', /^wrong-user/, 'Test Connection');
    await vscode.waitForNotification(/the server rejected the user name or password/);
    await vscode.screenshot('contexts-rejected');
    await vscode.clickNotification(/the server rejected/, 'Edit Context');
    await vscode.waitForInputPrompt(/Server URLs/);
    await vscode.page.keyboard.press('Escape');

    await vscode.runCommand('NATS JetStream: Add Context…');
    await vscode.waitForInputPrompt(/Server URLs/);
    await vscode.typeInput('http://x');
    await vscode.waitForInputPrompt(/has a scheme other than nats/);
    await vscode.screenshot('contexts-add-url');
    await vscode.typeInput(server.url);
    await vscode.quickPickRow('Credentials file').waitFor();
    await vscode.pickQuickPick('Credentials file');
    await vscode.waitForInputPrompt(/^Credentials file \("creds"\)/);
    await vscode.quickInput.locator('input.input').fill('/typed/so/far');
    await vscode.clickQuickInputButton('Choose a file');
    await vscode.quickPickRow('..').waitFor();
    await vscode.page.keyboard.press('Escape');
    // The file dialog replaces the form. Closing the dialog must restore the form with its input.
    await vscode.waitForInputPrompt(/^"creds" cannot be used/);
    assert.equal(await vscode.quickInput.locator('input.input').inputValue(), '/typed/so/far');
    await vscode.screenshotInBothThemes('contexts-add-file');
    await vscode.clickQuickInputButton('Back');
    await vscode.pickQuickPick('More Options…');
    await vscode.pickMany(['Description']);
    await vscode.waitForInputPrompt(/^Description/);
    await vscode.typeInput('By hand');
    await vscode.pickQuickPick('User and password');
    await vscode.waitForInputPrompt(/^User/);
    await vscode.typeInput('shop');
    await vscode.waitForInputPrompt(/^Password/);
    await vscode.typeInput('shop');
    await vscode.waitForInputPrompt(/^Context name/);
    await vscode.typeInput('shop');
    await vscode.waitForInputPrompt(/^Context "shop" already exists\.$/);
    await vscode.typeInput('a/b');
    await vscode.waitForInputPrompt(/^The name contains a slash/);
    await vscode.typeInput('clicked');
    await vscode.waitForNotification(/Context "clicked" was saved and works: nats-server/);

    const entries = [
      'Back Up Account',
      'Restore Streams…',
      'Schedule Backups…',
      'Show Backup History',
      'Assess Recovery…',
      ...[
        'Export Configuration (Save as Files)…',
        'Diff Configuration with Server',
        'Apply Configuration (Create or Update)…',
      ],
      ...['Select Context', 'Edit Context…', 'Test Connection', 'Refresh', 'Remove Context…'],
    ];
    assert.deepEqual(await vscode.readMenuEntries('Contexts', /^clicked/), entries);
    const damagedEntries = ['Select Context', 'Edit Context…', 'Remove Context…', 'Refresh'];
    assert.deepEqual(await vscode.readMenuEntries('Contexts', /^damaged/), damagedEntries);

    await vscode.runContextMenuEntry('Contexts', /^clicked/, 'Select Context');
    await vscode.treeRow('Contexts', /^clickedselected/);
    assert.equal(readFileSync(temp('config', 'nats', 'context.txt'), 'utf8'), 'clicked');

    await vscode.runContextMenuEntry('Contexts', /^clicked/, 'Edit Context…');
    await vscode.waitForInputPrompt(/Server URLs/);
    await vscode.typeInput(other.url);
    await vscode.pickQuickPick('None');
    await eventually(async () =>
      assert.ok((await vscode.readRowTooltip('Contexts', /^clickedselected/)).includes(other.url)),
    );
    const edited = JSON.parse(readFileSync(temp('config', 'nats', 'context', 'clicked.json'), 'utf8')) as object;
    assert.deepEqual({ ...edited, user: '', password: '', url: other.url, description: 'By hand' }, edited);

    await vscode.runContextMenuEntry('Contexts', /^clicked/, 'Remove Context…');
    await vscode.waitForDialog('Remove context "clicked"?');
    await vscode.screenshot('contexts-remove');
    await vscode.answerDialog('Remove');
    await vscode.waitForTreeRowRemoval('Contexts', /^clicked/);
  });

  it("shows a stream's details and messages, then deletes a message, a consumer and the stream after typed confirmations", async () => {
    await createStreamsOfEveryKind(server.url, shopUser);
    const vscode = await openWorkbench();
    const expectInEditor = (text: RegExp) => eventually(async () => assert.match(await vscode.editorText(), text));
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.expandTreeRow('Contexts', /^ORDERS1/);
    await vscode.treeRow('Contexts', /^DISPATCH/);
    await vscode.screenshotInBothThemes('contexts-streams');
    for (const [row, entry, title] of [
      [/^ORDERS1/, 'Show Details', 'Information for Stream ORDERS'],
      [/^DISPATCH/, 'Show Details', 'Information for Consumer DISPATCH of ORDERS'],
      [/^ORDERS1/, 'Show Configuration', 'stream_ORDERS.json'],
    ] as const) {
      await vscode.runContextMenuEntry('Contexts', row, entry);
      await vscode.page.getByRole('tab', { name: new RegExp(`^${title}`), selected: true }).waitFor();
      await vscode.screenshotInBothThemes(`live-${title.toLowerCase().replaceAll(/[^a-z]+/g, '-')}`);
    }

    await vscode.runContextMenuEntry('Contexts', /^ORDERS1/, 'Show Messages');
    await expectInEditor(/^Messages of Stream ORDERS in shop\D+1200 /);
    await vscode.screenshotInBothThemes('messages');
    await locatePageButton(vscode, 'Older').click();
    await expectInEditor(/in shop\D+1180 /);
    await locatePageButton(vscode, 'Newer').click();
    await expectInEditor(/in shop\D+1200 /);
    await locatePageButton(vscode, 'Go to Sequence or Time').click();
    await vscode.typeInput('7');
    await expectInEditor(/^7 /m);
    await vscode.screenshot('messages-requested');
    await vscode.page.keyboard.press('ControlOrMeta+Home');
    await expectInEditor(/in shop\D+26 /);
    await locatePageButton(vscode, 'Show Hex').click();
    await expectInEditor(/0000 {2}([0-9a-f]{2} )+/);
    await vscode.screenshotInBothThemes('messages-bytes');
    await locatePageButton(vscode, 'Subject: All').click();
    await vscode.typeInput('orders.none');
    await expectInEditor(/Subject filter: orders\.none\s+No messages found/);
    await vscode.runCommand('View: Close All Editors');

    await vscode.runContextMenuEntry('Contexts', /^ORDERS1/, 'Show Messages');
    await vscode.page.locator('.editor-instance .view-line').filter({ hasText: /^1199/ }).click();
    await vscode.runCommand('NATS JetStream: Delete Message…');
    await vscode.page.locator('.quick-input-list .monaco-list-row.focused').filter({ hasText: '1199' }).waitFor();
    await vscode.screenshot('delete-message-choice');
    await vscode.pickQuickPick('1199');
    await vscode.pickQuickPick('Back up first, then delete');
    await vscode.waitForInputPrompt(/This deletes message 1199 from ORDERS in shop\./);
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/Deleted message 1199 from ORDERS\./);
    await expectInEditor(/^(?![^]*\b1199 )[^]*1198 /);
    await vscode.runCommand('NATS JetStream: Show Messages');
    await vscode.pickQuickPick('In a backup');
    await vscode.quickPickRow('There are only safety backups.').waitFor();
    await vscode.quickInput.locator('.monaco-list-row', { hasText: 'before deleting a message' }).click();
    await expectInEditor(/ORDERS in Backup [^]*1199 /);
    await eventually(async () => {
      const offered = (await vscode.findMatchingCommands('NATS JetStream: Message')).join();
      assert.match(offered, /Go to Message/);
      assert.doesNotMatch(offered, /Delete Message/);
    });

    await vscode.runContextMenuEntry('Contexts', /^DISPATCH/, 'Delete Consumer…');
    await vscode.pickQuickPick('Delete without a backup');
    await vscode.waitForInputPrompt(/This deletes consumer DISPATCH of ORDERS in shop\./);
    await vscode.screenshot('delete-consumer-question');
    await vscode.typeInput('DISPATCH');
    await vscode.waitForTreeRowRemoval('Contexts', /^DISPATCH/);

    await vscode.runContextMenuEntry('Contexts', /^ORDERS1/, 'Purge Stream…');
    await vscode.pickQuickPick('Back up first, then delete');
    await vscode.waitForInputPrompt(/This deletes all messages from ORDERS in shop\. Type ORDERS to confirm/);
    await vscode.screenshot('delete-messages-question');
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/Deleted 1,199 messages from ORDERS\. The original data was backed up to /);
    await vscode.screenshotInBothThemes('delete-messages');
    await vscode.treeRow('Contexts', /^ORDERS0 messages/);
    await vscode.runContextMenuEntry('Contexts', /^ORDERS0/, 'Delete Stream…');
    await vscode.pickQuickPick('Delete without a backup');
    await vscode.waitForInputPrompt(
      /This deletes stream ORDERS in shop.* No backup will be taken\. Type ORDERS to confirm/,
    );
    await vscode.typeInput('ORDERS');
    await vscode.waitForNotification(/Deleted stream ORDERS\./);
    await vscode.waitForTreeRowRemoval('Contexts', /^ORDERS0/);
  });

  it('keeps the selection and tooltip during live updates of an account with 2,000 streams', async () => {
    await createManyStreams(server.url, 2_000, shopUser);
    const vscode = await openWorkbench();
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.treeRow('Contexts', /^Account.*2,000 streams/);
    const selected = await vscode.treeRow('Contexts', /^S0000/);
    await selected.click();
    // The click expands the row, which moves the rows below it.
    await vscode.treeRow('Contexts', /^No consumers/);
    const tooltip = await vscode.hoverRow('Contexts', /^S0002/);
    await withClient(server.url, (nc) => nc.jetstream().publish('s0001', 'x'), shopUser);
    await vscode.treeRow('Contexts', /^S00011 message/);
    assert.match(await tooltip.innerText(), /S0002/);
    assert.match((await selected.getAttribute('class')) ?? '', /focused selected/);

    await vscode.page.keyboard.press('End');
    await vscode.treeRow('Contexts', /^S1999/);
    await vscode.screenshot('contexts-large');
    await vscode.page.keyboard.press('Home');
    await vscode.waitForTreeRowRemoval('Contexts', /^S1999/);
    // The find widget must reach rows that are scrolled out of view.
    await vscode.page.keyboard.press('Control+Alt+F');
    await vscode.page.keyboard.type('S1234');
    await vscode.treeRow('Contexts', /^S1234/);
  });
});
