import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { StreamConfig } from 'nats';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startCluster } from '../support/servers/cluster';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { locatePageButton } from '../support/vscode/pages/locatePageButton';
import type { VscodePage } from '../support/vscode/vscodePage';

const version = natsServerVersions.at(-1) ?? '';
const stream = (name: string, fields: object = {}) => ({
  name,
  subjects: [name.toLowerCase()],
  max_msgs: 1,
  ...fields,
});

describe("a team's configuration in a workspace with two roots", () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();
  let staging: string;
  let vscode: VscodePage;

  beforeEach(async () => {
    staging = await startServer();
    write('team.code-workspace', { folders: [{ path: 'shop' }, { path: 'billing' }] });
    for (const [root, name] of Object.entries({ shop: 'ORDERS', billing: 'INVOICES' })) {
      write(`${root}/.vscode/settings.json`, { 'jetstream.configurationFolders': { staging: 'nats', prod: 'live' } });
      write(`${root}/nats/${name.toLowerCase()}.json`, stream(name));
      await withClient(staging, (_, jsm) => jsm.streams.add(stream(name)));
    }
    git('init', '--quiet');
  });

  it('is applied as the diff shows from all five places, and by a user with other context names', async function () {
    this.timeout(2 * this.timeout());
    const prod = await startServer();
    await openAs('first', { prod, staging });

    await editWithoutSaving('orders.json');
    await lens('Apply to staging').click();
    await applyAndCompare(stream('ORDERS', { max_msgs: 10 }));

    await editWithoutSaving('invoices.json');
    await vscode.runCommand('NATS JetStream: Apply Configuration (Create or Update)…');
    await applyAndCompare(stream('INVOICES', { max_msgs: 10 }));

    const orders = stream('ORDERS', { subjects: ['orders', 'returns'] });
    write('shop/nats/orders.json', orders);
    write('shop/nats/audit.json', stream('AUDIT', { max_age: 604_800e9 }));
    await vscode.openContextMenu(
      vscode.page
        .locator('.explorer-folders-view .monaco-list-row')
        .filter({ hasText: /^nats$/ })
        .first(),
    );
    await vscode.chooseMenuEntry('Apply Configuration (Create or Update)…');
    await applyAndCompare(stream('AUDIT', { max_age: 604_800e9 }), orders);

    write('shop/nats/mail.json', stream('MAIL'));
    await editWithoutSaving('invoices.json');
    await showFilesRow(/1 not on the server/);
    await vscode.runContextMenuEntry('Contexts', /^Configuration files/, 'Apply Configuration (Create or Update)…');
    await applyAndCompare(stream('INVOICES', { max_msgs: 100 }), stream('MAIL'));

    write('shop/nats/mail.json', stream('MAIL', { max_msgs: 7 }));
    write('billing/nats/refunds.json', stream('REFUNDS'));
    await vscode.treeRow('Contexts', /^Configuration files1 differs/);
    await vscode.runContextMenuEntry('Contexts', /^Configuration files/, 'Diff Configuration with Server');
    await expectRightSides(stream('MAIL', { max_msgs: 7 }), stream('REFUNDS'));
    await vscode.page.locator('.editor-actions').getByRole('button', { name: 'Apply…' }).click();
    await applyAndCompare(stream('MAIL', { max_msgs: 7 }), stream('REFUNDS'));

    commit();
    await vscode.close();
    await openAs('second', { 'acme-prod': prod, 'acme-stg': staging });
    await editWithoutSaving('mail.json');
    await lens('Apply to…').click();
    await vscode.quickPickRow('acme-stg').waitFor();
    await vscode.screenshot('team-match');
    assert.equal(await vscode.quickInput.locator('.monaco-list-row.focused').count(), 0);
    await vscode.page.keyboard.press('Enter');
    await vscode.pickQuickPick('acme-stg');
    await applyAndCompare(stream('MAIL', { max_msgs: 70 }));
    await vscode.openFile('invoices.json');
    await lens('Apply to acme-stg').waitFor();
    assert.equal(git('status', '--porcelain'), ' M shop/nats/mail.json\n');
  });

  it('leaves skipped updates out of the diff, and the streams of other folders out of a save', async () => {
    await withClient(staging, (_, jsm) => Promise.all(['LOGS', 'JOBS'].map((name) => jsm.streams.add({ name }))));
    await openAs('first', { staging });
    commit();
    await showFilesRow(/2 without a file/);
    await vscode.runContextMenuEntry('Contexts', /^staging/, 'Export Configuration (Save as Files)…');
    await vscode.pickQuickPick('billing/nats');
    await vscode.quickPickRow('JOBS').waitFor();
    await vscode.screenshot('team-save');
    assert.equal(await vscode.quickPickRow('ORDERS').count(), 0);
    await vscode.pickMany(['JOBS']);
    await vscode.waitForNotification(/1 file written/);
    assert.equal(git('status', '--porcelain'), '?? billing/nats/stream_JOBS.json\n');

    write('shop/nats/orders.json', stream('ORDERS', { max_msgs: 5 }));
    write('shop/nats/audit.json', stream('AUDIT'));
    await vscode.treeRow('Contexts', /^Configuration files1 differs/);
    await vscode.runContextMenuEntry('Contexts', /^Configuration files/, 'Apply Configuration (Create or Update)…');
    await locatePageButton(vscode, 'Skip Updates').click();
    await applyAndCompare(stream('AUDIT'));
    await vscode.waitForNotification(/1 created, 1 left different because updates are off/);
  });

  it("is promoted without the replicas unless the user chooses them, and then saved in the target's files", async () => {
    const { url: prod } = cleanUp(await startCluster({ version }), (each) => each.stop());
    for (const [root, name] of Object.entries({ shop: 'ORDERS', billing: 'INVOICES' })) {
      write(`${root}/live/stream.json`, stream(name, { num_replicas: 3 }));
      await withClient(prod, (_, jsm) => jsm.streams.add(stream(name, { num_replicas: 3 })));
    }
    await openAs('first', { prod, staging });
    const promote = async (choice: string) => {
      await lens('Apply to Another Context…').click();
      await vscode.pickQuickPick('prod');
      await vscode.pickQuickPick(choice);
    };
    const promoted = stream('INVOICES', { max_msgs: 10, num_replicas: 3 });
    await editWithoutSaving('invoices.json');
    await promote('Keep the Replicas and Placement of prod');
    await expectRightSides(promoted);
    await locatePageButton(vscode, 'Apply (1)').click();
    await vscode.answerDialog('Apply');
    await vscode.waitForNotification(/Update the files of prod/);
    await vscode.screenshot('team-promoted');
    await vscode.clickNotification(/Update the files of prod/, 'Export Configuration…');
    await vscode.answerDialog('Overwrite');
    await eventually(() =>
      assert.deepEqual(JSON.parse(readFileSync(folder('repo/billing/live/stream.json'), 'utf8')), promoted),
    );

    await vscode.openFile('invoices.json');
    await promote('Use the Replicas and Placement of the Files');
    await eventually(async () => assert.match(await vscode.editorText(), /With\s+1\s+replica\s+instead\s+of\s+3/));
    await vscode.screenshot('team-fewer-replicas');
  });

  it('turns a stream into a work queue by recreating it, and undoes that', async () => {
    const readOrders = async () => {
      const { config, state } = await withClient(staging, (_, jsm) => jsm.streams.info('ORDERS'));
      return [config.retention, state.messages];
    };
    const applyAndConfirm = async () => {
      await locatePageButton(vscode, 'Apply (1)').click();
      await vscode.answerDialog('Apply');
      await vscode.waitForInputPrompt(/ORDERS will reject publishers during the recreation/);
      await vscode.screenshot('team-recreate-confirm');
      await vscode.typeInput('ORDERS');
      await locatePageButton(vscode, 'Undo').waitFor();
    };
    await withClient(staging, (nc) => nc.jetstream().publish('orders'));
    write('shop/nats/orders.json', stream('ORDERS', { retention: 'workqueue' }));
    await openAs('first', { staging });
    await vscode.openFile('orders.json');
    await lens('Apply to staging').click();
    await locatePageButton(vscode, 'Recreate…').waitFor();
    await vscode.screenshot('team-recreate-offer');
    await locatePageButton(vscode, 'Recreate…').click();
    await expectRightSides(stream('ORDERS', { retention: 'workqueue' }));
    await applyAndConfirm();
    await vscode.waitForNotification(/restart the clients/);
    await vscode.screenshot('team-recreated');
    assert.deepEqual(await readOrders(), ['workqueue', 1]);
    await locatePageButton(vscode, 'Undo').click();
    await applyAndConfirm();
    assert.deepEqual(await readOrders(), ['limits', 1]);
  });

  const lens = (title: string) => vscode.page.locator('.codelens-decoration a').filter({ hasText: title }).first();
  const git = (...args: string[]) => execFileSync('git', args, { cwd: folder('repo'), encoding: 'utf8' });
  const startServer = async () => cleanUp(await startNatsServer({ version }), (each) => each.stop()).url;

  function commit(): void {
    git('add', '--all');
    git('-c', 'user.name=Test', '-c', 'user.email=test@example.com', 'commit', '--quiet', '--message', 'Add streams');
  }

  function write(path: string, content: object): void {
    mkdirSync(dirname(folder('repo', path)), { recursive: true });
    writeFileSync(folder('repo', path), JSON.stringify(content, null, 2));
  }

  async function openAs(user: string, urls: Record<string, string>): Promise<void> {
    const contexts = Object.fromEntries(Object.entries(urls).map(([name, url]) => [name, { url }]));
    // Hints would become part of the text that is read from a diff.
    const settings = { 'files.autoSave': 'off', 'editor.inlayHints.enabled': 'off' };
    vscode = cleanUp(await openWithContexts(folder(user), contexts, { settings }), (each) => each.close());
    await vscode.openWorkspace(folder('repo', 'team.code-workspace'));
  }

  async function showFilesRow(state: RegExp): Promise<void> {
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^staging/);
    await vscode.treeRow('Contexts', state);
  }

  /** Multiplies `max_msgs` by ten. */
  async function editWithoutSaving(file: string): Promise<void> {
    await vscode.openFile(file);
    await lens('Apply to').waitFor();
    await vscode.page.locator('.view-line').filter({ hasText: '"max_msgs"' }).click();
    for (const key of ['End', '0', 'Escape']) await vscode.page.keyboard.press(key);
    await vscode.page.locator('.tab.dirty').waitFor();
  }

  /** Waits until the visible diffs have exactly these configurations on their right side. */
  async function expectRightSides(...expected: { name: string }[]): Promise<void> {
    const folded = vscode.page.locator('.editor.modified .diff-hidden-lines [title="Show Unchanged Region"]:visible');
    const sides = vscode.page.locator('.editor.modified .lines-content > .view-lines:visible');
    await eventually(async () => {
      if ((await folded.count()) > 0) await folded.first().dispatchEvent('click');
      // The editor keeps its lines in any order, and positions them.
      const texts = await sides.evaluateAll((all) =>
        (all as unknown as { children: Iterable<{ offsetTop: number; textContent: string }> }[]).map(({ children }) =>
          [...children]
            .sort((a, b) => a.offsetTop - b.offsetTop)
            .map(({ textContent }) => textContent)
            .join(''),
        ),
      );
      const shown = texts.map((text) => JSON.parse(text.replaceAll('\u00a0', ' ')) as { name: string });
      assert.deepEqual(
        shown.sort((a, b) => a.name.localeCompare(b.name)),
        expected,
      );
    });
  }

  /** Applies the open plan, and checks that the server has the right side of each diff and no other change. */
  async function applyAndCompare(...rightSides: { name: string }[]): Promise<void> {
    const readConfigs = () =>
      withClient(
        staging,
        async (_, jsm) =>
          new Map<string, StreamConfig>((await jsm.streams.list().next()).map(({ config }) => [config.name, config])),
      );
    const apply = locatePageButton(vscode, `Apply (${rightSides.length})`);
    await apply.waitFor();
    await expectRightSides(...rightSides);
    await vscode.screenshot(`team-plan-${rightSides.map(({ name }) => name).join('-')}`);
    const expected = await readConfigs();
    await apply.click();
    await eventually(async () => assert.match(await vscode.editorText(), /Applied:/));
    const actual = await readConfigs();
    for (const side of rightSides)
      expected.set(side.name, { ...actual.get(side.name), ...expected.get(side.name), ...side } as StreamConfig);
    assert.deepEqual(actual, expected);
    await vscode.runCommand('View: Close All Editors');
  }
});
