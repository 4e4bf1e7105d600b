import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { eventually } from '../support/eventually';
import { writeContextFiles } from '../support/vscode/contextFiles';
import { assertNoSecret, keys } from '../support/servers/leaks';
import { natsCliOk } from '../support/servers/natsCli';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { withClient } from '../support/streams/sampleStreams';
import { openVscode } from '../support/vscode/servedVscode';
import { makeManyStreams, makeStreamsOfEveryKind } from '../support/streams/streamsOfEveryKind';
import { natsServerVersions } from '../support/servers/tools';
import type { VscodePage } from '../support/vscode/vscodePage';

const version = natsServerVersions.at(-1) ?? '';

/** A person pasted it where the path of its file belongs. */
const [seed = { kind: '', value: '', secrets: [] }] = keys;

const accounts = `
accounts {
  SHOP {
    jetstream { max_mem: 64MB, max_file: 1GB, max_streams: 20, max_consumers: 100 }
    users [ { user: shop, password: shop } ]
  }
  LARGE { jetstream: enabled, users [ { user: large, password: large } ] }
  PLAIN { users [ { user: plain, password: plain } ] }
}`;

describe('the Contexts tree by clicks', () => {
  let folder: string;
  let config: string;
  let server: NatsServer;
  let stalled: NatsServer;
  /** Comes and goes at one address. */
  let late: NatsServer;
  let vscode: VscodePage;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'clicks-'));
    config = join(folder, 'config');
    server = await startNatsServer({ version, config: accounts });
    stalled = await startNatsServer({ version });
    stalled.signal('SIGSTOP');
    late = await startNatsServer({ version });
    await late.stop();
    await makeStreamsOfEveryKind(server.url, { user: 'shop', pass: 'shop' });
    await makeManyStreams(server.url, 2_000, { user: 'large', pass: 'large' });
    const as = (user: string, password = user) => ({ url: server.url, user, password });
    writeContextFiles(config, {
      shop: { ...as('shop'), description: 'The shop' },
      large: as('large'),
      'no-jetstream': as('plain'),
      'wrong-user': as('shop', 'other'),
      damaged: '{ "url": ',
      pasted: { url: 'nats://joe:p@ss/word@127.0.0.1:1', nkey: seed.value, description: seed.value },
      stalled: { url: stalled.url },
      late: { url: late.url },
    });
    writeFileSync(join(config, 'nats', 'context.txt'), 'shop');
    mkdirSync(join(folder, 'workspace'));
    vscode = await openVscode({
      workspace: join(folder, 'workspace'),
      env: { XDG_CONFIG_HOME: config },
      theme: 'dark',
    });
    await vscode.openContainer('JetStream');
  });
  after(async () => {
    await vscode?.close();
    await late?.stop();
    await stalled?.stop();
    await server?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  /** The rows below one that is open, to the next context. */
  async function rowsBelow(context: string): Promise<string[]> {
    const rows = await vscode.treeRows('Contexts');
    const below = rows.slice(rows.indexOf(context) + 1);
    return below.slice(
      0,
      below.findIndex((row) => row.startsWith('stalled')),
    );
  }

  it('says why a context cannot be used, and what to do', async () => {
    await vscode.view('Backups').locator('.pane-header').click();
    for (const name of ['stalled', 'damaged', 'no-jetstream', 'pasted', 'late', 'wrong-user']) {
      await vscode.expandTreeRow('Contexts', new RegExp(`^${name}`));
    }
    await vscode.treeRow('Contexts', 'No answer in time');
    await vscode.treeRow('Contexts', 'Not authorised');
    // A context's own row is drawn anew after the one that says why.
    for (const name of ['late', 'pasted', 'stalled', 'wrong-user']) {
      await vscode.treeRow('Contexts', new RegExp(`^${name}not connected`));
    }
    const address = (url: string) => url.slice('nats://'.length);
    const errors = [
      'damaged | damaged file',
      'Invalid context | The file of context "damaged" is not JSON.',
      `large | ${server.url}`,
      `late | not connected · ${late.url}`,
      `Connection refused | cannot connect to ${address(late.url)}: nobody listens there. Start the server or correct the address.`,
      `no-jetstream | ${server.url}`,
      'JetStream is not enabled | Reading the JetStream account: JetStream not enabled for account (10039). Enable JetStream on the server or for this account.',
      'pasted | not connected · 127.0.0.1:1',
      'Invalid context | "nkey" holds a key itself, not the path of a file: save the key in a file that only you can read. Edit the context.',
      `shop | selected · ${server.url}`,
      `stalled | not connected · ${stalled.url}`,
      `No answer in time | cannot connect to ${address(stalled.url)}: no answer in time. Check the address, the network and whether the server is stalled; one with TLS first needs "tls_first".`,
      `wrong-user | not connected · ${server.url}`,
      `Not authorised | cannot connect to ${address(server.url)}: the server refuses the user or the password ("Authorization Violation"). Check the credentials of the context.`,
    ];
    await eventually(async () => assert.deepEqual(await vscode.treeRows('Contexts'), errors));
    await vscode.screenshotInBothThemes('contexts-errors');
    const wrong = await vscode.rowTooltip('Contexts', /^wrong-user/);
    assert.match(wrong, /Connection: cannot connect/);
    assert.ok(!wrong.includes('other'), 'the password is shown');
    const pasted = await vscode.rowTooltip('Contexts', /^pasted/);
    assert.match(pasted, /Description: …seed…/);
    assertNoSecret(pasted, { ...seed, secrets: [...seed.secrets, 'ss/word'] }, 'a tooltip');
    assert.match(await vscode.rowTooltip('Contexts', /^damaged/), /^damaged\s+Error: .* is not JSON\.\s+File: \S+$/);
  });

  it('asks a server that refused again only when a person wants it, by the row or for all', async () => {
    const refusals = () => server.log().split('authentication error').length;
    const before = refusals();
    await vscode.rowButton('Contexts', 'Not authorised', 'Retry');
    await eventually(() => assert.equal(refusals(), before + 1));
    // The focused row has nothing to do with it.
    await (await vscode.treeRow('Contexts', /^damaged/)).click();
    await vscode.titleButton('Contexts', 'Refresh');
    await eventually(() => assert.equal(refusals(), before + 2));
    await vscode.expandTreeRow('Contexts', /^damaged/);
  });

  it('finds a server that comes, shows a lost connection, and takes it up again by itself', async () => {
    late = await startNatsServer({ version, port: late.port });
    await vscode.treeRow('Contexts', 'No streams');
    await late.stop();
    await vscode.treeRow('Contexts', /^late.*connection lost, reconnecting/);
    await vscode.screenshot('contexts-lost');
    late = await startNatsServer({ version, port: late.port });
    await withClient(late.url, async (_, jsm) => void (await jsm.streams.add({ name: 'NEW', subjects: ['new'] })));
    await vscode.treeRow('Contexts', new RegExp(`^late${late.url}$`));
    await vscode.treeRow('Contexts', /^NEW/);
    await withClient(late.url, async (nc) => void (await nc.jetstream().publish('new', 'x')));
    await vscode.treeRow('Contexts', /^NEW1 message/);
    for (const name of ['late', 'damaged', 'no-jetstream', 'pasted', 'wrong-user', 'stalled']) {
      await vscode.collapseTreeRow('Contexts', new RegExp(`^${name}`));
    }
  });

  it('tells streams and consumers apart', async () => {
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.expandTreeRow('Contexts', /^ORDERS1/);
    await vscode.treeRow('Contexts', 'DISPATCH');
    await vscode.widenSideBar(560);
    const streams = [
      'Account | file 1.3 MiB of 1.0 GiB · memory 26 B of 64 MiB · 7 of 20 streams · 6 of 100 consumers',
      'CACHE | 1 message · 26 B',
      'KV_settings | 1 message · 53 B',
      'OBJ_photos | 4 messages · 293 KiB',
      'ORDERS | 1,200 messages · 316 KiB',
      'DISPATCH | 1,195 pending · 5 unacknowledged',
      'PUSHED | 0 pending',
      'passing | 1,200 pending · ephemeral',
      'ORDERS_COPY | 1,200 messages · 316 KiB',
      'TOGETHER | 1,201 messages · 380 KiB',
      'YEAR_2025 | 1 message · 45 B',
    ];
    await eventually(async () => assert.deepEqual(await rowsBelow(`shop | selected · ${server.url}`), streams));
    const tooltip = await vscode.rowTooltip('Contexts', /^ORDERS1/);
    assert.match(tooltip, /Subjects: orders\.>\nMessages: 1,200\n/);
    assert.match(tooltip, /Created: \d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/);
    assert.match(await vscode.rowTooltip('Contexts', /^TOGETHER/), /Sources: ORDERS, CACHE\n/);
    assert.match(await vscode.rowTooltip('Contexts', /^DISPATCH/), /Delivered up to: stream sequence 5, /);
    assert.match(await vscode.rowTooltip('Contexts', /^Account/), /Streams: 7\nConsumers: 6\n/);
    await vscode.screenshotInBothThemes('contexts-streams');
    await vscode.widenSideBar(350);
    for (const [row, entry, shows] of [
      [/^ORDERS1/, 'Show Information', 'Information for Stream ORDERS'],
      [/^DISPATCH/, 'Show Information', 'Information for Consumer DISPATCH of ORDERS'],
      [/^ORDERS1/, 'Show Configuration', 'stream_ORDERS.json'],
    ] as const) {
      await vscode.contextMenu('Contexts', row, entry);
      await vscode.page.getByRole('tab', { name: new RegExp(`^${shows}`), selected: true }).waitFor();
      await vscode.screenshotInBothThemes(`live-${shows.toLowerCase().replaceAll(/[^a-z]+/g, '-')}`);
    }
    await vscode.runCommand('View: Close All Editors');
    await vscode.collapseTreeRow('Contexts', /^shop/);
  });

  it('shows messages, a page at a time, by subject and from a place on', async () => {
    const lens = (title: string) => vscode.page.locator('.codelens-decoration a').filter({ hasText: title }).first();
    const first = (text: RegExp) => eventually(async () => assert.match(await vscode.editorText(), text));
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.contextMenu('Contexts', /^ORDERS1/, 'Show Messages');
    await first(/^Messages of Stream ORDERS in shop\s+1200 /);
    await vscode.screenshotInBothThemes('messages');
    await lens('Older').click();
    await first(/in shop\s+1180 /);
    await lens('Newer').click();
    await first(/in shop\s+1200 /);
    await lens('Go to Sequence or Time').click();
    await vscode.typeInput('7');
    await first(/in shop\s+26 /);
    await lens('Show Bytes').click();
    await first(/0000 {2}([0-9a-f]{2} )+/);
    await vscode.screenshotInBothThemes('messages-bytes');
    await lens('Subject: All').click();
    await vscode.typeInput('orders.none');
    await first(/Of subject orders\.none\s+There are none here/);
    await vscode.runCommand('View: Close All Editors');
    await vscode.collapseTreeRow('Contexts', /^shop/);
  });

  it('opens an account of 2,000 streams', async () => {
    await vscode.expandTreeRow('Contexts', /^large/);
    await vscode.treeRow('Contexts', /^Account.*2,000 streams/);
    await (await vscode.treeRow('Contexts', /^S0000/)).click();
    const tooltip = await vscode.hoverRow('Contexts', /^S0002/);
    const send = async (nc: NatsConnection) => void (await nc.jetstream().publish('s0001', 'x'));
    await withClient(server.url, send, { user: 'large', pass: 'large' });
    await vscode.treeRow('Contexts', /^S00011 message/);
    assert.match(await tooltip.innerText(), /S0002/, 'the tooltip has gone');
    const clicked = await vscode.treeRow('Contexts', /^S0000/);
    assert.match((await clicked.getAttribute('class')) ?? '', /focused selected/);
    const last = vscode
      .view('Contexts')
      .locator('.monaco-list-row')
      .filter({ hasText: /^wrong-user/ })
      .first();
    await vscode.page.keyboard.press('End');
    await last.waitFor();
    await vscode.treeRow('Contexts', /^S1999/);
    await vscode.screenshot('contexts-large');
    await vscode.page.keyboard.press('Home');
    await last.waitFor({ state: 'hidden' });
    // What VS Code has to find rows by their names reaches those that are not in sight.
    await vscode.page.keyboard.press('Control+Alt+F');
    await vscode.page.keyboard.type('S1234');
    await vscode.treeRow('Contexts', /^S1234/);
    await vscode.page.keyboard.press('Escape');
    await vscode.page.keyboard.press('Home');
    await vscode.collapseTreeRow('Contexts', /^large/);
  });

  it('follows the nats command line', async () => {
    await natsCliOk(['context', 'add', 'from-cli', '--server', late.url], { configHome: config });
    await vscode.treeRow('Contexts', `from-cli${late.url}`);
    await natsCliOk(['context', 'select', 'from-cli'], { configHome: config });
    await vscode.treeRow('Contexts', /^from-cliselected/);
    await vscode.expandTreeRow('Contexts', /^from-cli/);
    await vscode.treeRow('Contexts', /^NEW/);
    await natsCliOk(['context', 'add', 'from-cli', '--server', server.url, '--user', 'shop', '--password', 'shop'], {
      configHome: config,
    });
    await vscode.treeRow('Contexts', /^ORDERS1/);
    await natsCliOk(['context', 'select', 'shop'], { configHome: config });
    await natsCliOk(['context', 'rm', '--force', 'from-cli'], { configHome: config });
    await vscode.treeRowGone('Contexts', /^from-cli/);
  });

  it('adds, edits, selects and removes a context', async () => {
    await vscode.runCommand('JetStream: Add Context…');
    await vscode.typeInput('shop');
    await vscode.inputPrompt(/^A context "shop" exists already\.$/);
    await vscode.typeInput('a/b');
    await vscode.inputPrompt(/^The name holds a slash/);
    await vscode.typeInput('clicked');
    await vscode.inputPrompt(/Addresses of the servers/);
    await vscode.typeInput('http://x');
    await vscode.inputPrompt(/begins with something else than nats/);
    await vscode.screenshot('contexts-add-url');
    await vscode.typeInput(server.url);
    await vscode.quickPickRow('Credentials file').waitFor();
    await vscode.pickQuickPick('Credentials file');
    await vscode.inputPrompt(/^Credentials file \("creds"\)/);
    await vscode.quickInput.locator('input.input').fill('/typed/so/far');
    await vscode.clickInTitle('Choose a file');
    await vscode.quickPickRow('..').waitFor();
    await vscode.page.keyboard.press('Escape');
    // The dialog was a question in the same place: the form is there again, with all that it had.
    await vscode.inputPrompt(/^"creds" of context "clicked" cannot be used/);
    assert.equal(await vscode.quickInput.locator('input.input').inputValue(), '/typed/so/far');
    await vscode.screenshotInBothThemes('contexts-add-file');
    await vscode.clickInTitle('Back');
    await vscode.pickQuickPick('User and password');
    await vscode.inputPrompt(/^User/);
    await vscode.typeInput('shop');
    await vscode.inputPrompt(/^Password/);
    await vscode.typeInput('shop');
    await vscode.quickPickRow('In the context file').waitFor();
    await vscode.pickQuickPick('In the context file');
    await vscode.quickPickRow('TLS handshake first').waitFor();
    await vscode.clickInTitle('Test Connection');
    await vscode.notification(/Context "clicked" works as it is typed: nats-server/);
    await vscode.screenshotInBothThemes('contexts-add-test');
    await vscode.pickMany(['Description']);
    await vscode.inputPrompt(/^Description/);
    await vscode.typeInput('By hand');
    await vscode.clickNotification('Context "clicked" is saved.', 'Test Connection');
    await vscode.notification(/Context "clicked" works: nats-server/);

    const usual = [
      'Back Up Account…',
      'Restore Streams…',
      'Schedule Backups…',
      'Back Up Configuration for Git…',
      'Compare with Live',
      'Assess Recovery…',
      'Open Runbook',
      'Select Context',
      'Edit Context…',
      'Test Connection',
      'Remove Context…',
      'Refresh',
    ];
    assert.deepEqual(await vscode.menuEntries('Contexts', /^clicked/), usual);
    const ofDamaged = usual.slice(7).filter((entry) => entry !== 'Test Connection');
    assert.deepEqual(await vscode.menuEntries('Contexts', /^damaged/), ofDamaged);
    await vscode.contextMenu('Contexts', /^wrong-user/, 'Test Connection');
    await vscode.clickNotification(/the server refuses the user or the password/, 'Edit Context');
    await vscode.inputPrompt(/Addresses of the servers/);
    await vscode.page.keyboard.press('Escape');
    await vscode.contextMenu('Contexts', /^clicked/, 'Select Context');
    await vscode.treeRow('Contexts', /^clickedselected/);
    assert.equal(readFileSync(join(config, 'nats', 'context.txt'), 'utf8'), 'clicked');

    await vscode.contextMenu('Contexts', /^clicked/, 'Edit Context…');
    await vscode.inputPrompt(/Addresses of the servers/);
    await vscode.typeInput(late.url);
    await vscode.pickQuickPick('None');
    await vscode.quickPickRow('Description').waitFor();
    await vscode.page.keyboard.press('Enter');
    await vscode.inputPrompt(/^Description/);
    await vscode.page.keyboard.press('Enter');
    await vscode.treeRow('Contexts', `clickedselected · ${late.url}`);
    const edited = JSON.parse(readFileSync(join(config, 'nats', 'context', 'clicked.json'), 'utf8')) as object;
    assert.deepEqual({ ...edited, user: '', password: '', url: late.url, description: 'By hand' }, edited);

    await vscode.contextMenu('Contexts', /^clicked/, 'Remove Context…');
    await vscode.dialog('Remove context "clicked"?');
    await vscode.screenshot('contexts-remove');
    await vscode.answerDialog('Remove');
    await vscode.treeRowGone('Contexts', /^clicked/);
  });

  it('deletes the message that the cursor is in, which its backup still shows, and a consumer', async () => {
    const shows = (text: RegExp) => eventually(async () => assert.match(await vscode.editorText(), text));
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.contextMenu('Contexts', /^ORDERS1/, 'Show Messages');
    // The links above the page move its lines when they appear.
    await vscode.page.locator('.codelens-decoration a').filter({ hasText: 'Subject: All' }).waitFor();
    await vscode.page.locator('.editor-instance .view-line').filter({ hasText: /^1199/ }).click();
    await vscode.runCommand('JetStream: Delete a Message…');
    await vscode.page.locator('.quick-input-list .monaco-list-row.focused').filter({ hasText: '1199' }).waitFor();
    await vscode.screenshot('delete-message-choice');
    await vscode.pickQuickPick('1199');
    await vscode.pickQuickPick('Back up first, then delete');
    await vscode.inputPrompt(/This deletes message 1199 of ORDERS in shop\./);
    await vscode.typeInput('ORDERS');
    await vscode.notification(/Deleted message 1199 of ORDERS\./);
    await shows(/^(?![^]*\b1199 )[^]*1198 /);
    await vscode.runCommand('JetStream: Show Messages');
    await vscode.pickQuickPick('In a backup');
    await vscode.pickNewestBackup();
    await shows(/ORDERS in the backup [^]*1199 /);
    await eventually(async () => {
      const offered = (await vscode.commandsMatching('JetStream: Delete')).join();
      assert.match(offered, /Delete Stream/);
      assert.doesNotMatch(offered, /Delete a Message/);
    });
    await vscode.expandTreeRow('Contexts', /^ORDERS1/);
    await vscode.contextMenu('Contexts', /^DISPATCH/, 'Delete Consumer…');
    await vscode.pickQuickPick('Delete without a backup');
    await vscode.inputPrompt(/This deletes consumer DISPATCH of ORDERS in shop\./);
    await vscode.screenshot('delete-consumer-question');
    await vscode.typeInput('DISPATCH');
    await vscode.treeRowGone('Contexts', /^DISPATCH/);
  });

  it('deletes messages and streams once their name is typed, after a backup unless somebody says otherwise', async () => {
    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.contextMenu('Contexts', /^ORDERS1/, 'Delete All Messages…');
    await vscode.pickQuickPick('Back up first, then delete');
    await vscode.inputPrompt(/This deletes all messages of ORDERS in shop\. Type ORDERS to confirm/);
    await vscode.screenshot('delete-messages-question');
    await vscode.typeInput('ORDERS');
    await vscode.notification(/Deleted 1,199 messages of ORDERS\. What was there is in /);
    await vscode.screenshotInBothThemes('delete-messages');
    await vscode.treeRow('Contexts', /^ORDERS0 messages/);
    await vscode.contextMenu('Contexts', /^ORDERS0/, 'Delete Stream…');
    await vscode.pickQuickPick('Delete without a backup');
    await vscode.inputPrompt(/This deletes stream ORDERS in shop.* No backup is made\. Type ORDERS to confirm/);
    await vscode.typeInput('ORDERS');
    await vscode.notification(/Deleted stream ORDERS\./);
    await vscode.treeRowGone('Contexts', /^ORDERS0/);
  });
});
