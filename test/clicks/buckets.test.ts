import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { CliBuckets } from '../support/buckets/cliBuckets';
import { createBackup } from '../support/disk/backupSetFixtures';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { acrossLeafNode } from '../support/servers/acrossLeafNode';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { openWithContexts } from '../support/vscode/openWithContexts';
import { retryInputUntil } from '../support/vscode/retryInputUntil';
import type { VscodeOptions } from '../support/vscode/servedVscode';
import { anySetRow } from '../support/vscode/trees/rowText';
import { inputTimeoutMs } from '../support/vscode/vscodeWindow';

const goodFlags = '{"checkout":true,"limit":100}';
const badFlags = '{"checkout":false}';

describe('Keys and objects in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const report = randomBytes(400_000);

  /** Backs up two buckets, lets `incident` change them, and opens VS Code with two contexts. */
  async function startScenario(
    incident: (cli: CliBuckets) => Promise<unknown>,
    theme: VscodeOptions['theme'] = 'dark',
  ) {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const cli = await new CliBuckets(url).create();
    await cli.putKeys({ 'feature.flags': goodFlags, 'db.host': 'db1', 'db.port': '5432' });
    await cli.putObject('reports/q3.pdf', report);
    await cli.putObject('**notes** $(bug) [a](b).md', 'text');
    const backUp = () => createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
    await backUp();
    await incident(cli);
    const vscode = cleanUp(await openWithContexts(temp(), { dev: { url }, shop: { url } }, { theme }), (each) =>
      each.close(),
    );
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(480);
    return { cli, vscode, backUp };
  }

  it('restores an overwritten key in five steps', async () => {
    const { cli, vscode, backUp } = await startScenario((nats) => nats.putKeys({ 'feature.flags': badFlags }));
    // The newest backup already has the wrong value.
    await backUp();

    await vscode.expandTreeRow('Contexts', /^shop/);
    await vscode.expandTreeRow('Contexts', /^KV_config/);
    await vscode.clickRowButton('Contexts', /^feature\.flags/, 'Restore…');
    await vscode.quickPickRow('Revision 1').waitFor();
    await vscode.screenshot('bucket-key-revisions');
    await vscode.pickQuickPick('Revision 1');
    await vscode.waitForDialog(/Restore "feature\.flags" into shop\?/);
    await vscode.screenshot('bucket-key-plan');
    await vscode.answerDialog('Overwrite');

    await vscode.waitForNotification(/Restored "feature\.flags" into shop\. The previous values are saved in/);
    assert.equal(await cli.getKey('feature.flags'), goodFlags);
    await vscode.treeRow('Contexts', new RegExp(`^feature\\.flags${goodFlags.length} B`));
    await vscode.screenshot('bucket-key-restored');
    await vscode.runContextMenuEntry('Contexts', /^feature\.flags/, 'Show History');
    await vscode.treeRow('Revision History', /^Revision \d+current/);
    await vscode.clickRowButton('Contexts', /^Keys/, 'Restore…');
    await vscode.quickPickRow('The whole bucket…').waitFor();
    await vscode.screenshot('bucket-restore-choice');
    await vscode.page.keyboard.press('Escape');
    await vscode.clickRowButton('Revision History', /^feature\.flags/, 'Close');
    const menu = await vscode.readMenuEntries('Backups', /^Overwritten values/);
    const fileEntries = ['Open File…', 'Reveal in Explorer View', 'Copy Path'];
    assert.deepEqual(menu, fileEntries, 'the saved values are not a backup of the bucket');
  });

  it('restores a deleted object in five steps', async () => {
    const { cli, vscode } = await startScenario((nats) =>
      nats.run('object', 'del', 'files', 'reports/q3.pdf', '--force'),
    );

    await vscode.expandTreeRow('Backups', anySetRow);
    await vscode.expandTreeRow('Backups', /^OBJ_files/);
    await vscode.clickRowButton('Backups', /^reports\/q3\.pdf/, 'Restore…');
    await vscode.pickQuickPick('shop');
    await vscode.waitForDialog(/Restore "reports\/q3\.pdf" into shop\?/);
    await vscode.screenshot('bucket-object-plan');
    await vscode.answerDialog('Restore');

    await vscode.waitForNotification(/Restored "reports\/q3\.pdf" into shop\./);
    assert.ok((await cli.getObject('reports/q3.pdf')).equals(report));
  });

  it('opens an object on a click, and saves it under its last path segment', async () => {
    const { vscode } = await startScenario(() => Promise.resolve());
    await vscode.expandTreeRow('Backups', anySetRow);
    await vscode.expandTreeRow('Backups', /^OBJ_files/);
    assert.match(
      await vscode.readRowTooltip('Backups', /notes/, 'bucket-tooltip'),
      /^\*\*notes\*\* \$\(bug\) \[a\] ?\(b\)\.md/,
    );
    const entries = ['Open', 'Diff with Server', 'Show History', 'Save As…', 'Restore…', 'Forget Messages…'];
    assert.deepEqual(await vscode.readMenuEntries('Backups', /^reports/), entries);
    await (await vscode.treeRow('Backups', /^reports/)).locator('.label-name').click();
    await eventually(async () => assert.match(await vscode.editorText(), /The content is binary/));
    await vscode.screenshot('bucket-binary');

    await vscode.runContextMenuEntry('Backups', /^reports/, 'Save As…');
    const path = temp('workspace', 'q3.pdf');
    const input = vscode.quickInput.locator('input.input');
    await eventually(async () => assert.match(await input.inputValue(), /q3\.pdf$/));
    assert.notEqual(await input.inputValue(), path);
    await input.fill(path);
    // VS Code's own dialog can lose the click while it lists the new folder.
    await retryInputUntil(
      () => vscode.quickInput.getByRole('button', { name: 'OK' }).click({ timeout: inputTimeoutMs }),
      () => input.isHidden(),
    );
    await vscode.waitForNotification(/Saved "reports\/q3\.pdf"/);
    assert.ok(readFileSync(path).equals(report));
  });

  it('asks before it lists a large bucket behind a leaf node', () =>
    acrossLeafNode({ version: natsServerVersions.at(-1) ?? '', streamsOn: 'hub' }, async ({ settings, farUrl }) => {
      await (await new CliBuckets(farUrl).create()).putObject('photo', randomBytes(900_000));
      const edge = { url: `nats://${settings.servers[0]}`, jetstream_domain: 'hub' };
      const vscode = cleanUp(await openWithContexts(temp(), { edge }), (each) => each.close());
      await vscode.openContainer('JetStream');
      await vscode.expandTreeRow('Contexts', /^edge/);
      await vscode.expandTreeRow('Contexts', /^OBJ_files/);
      await (await vscode.treeRow('Contexts', /^List Anyway/)).locator('.label-name').click();
      await vscode.answerDialog('Read Anyway');
      await vscode.treeRow('Contexts', /^photo/);
    }));

  for (const theme of ['dark', 'light', 'highContrast'] as const) {
    it(`compares a bucket and restores from the differences in the ${theme} theme`, async () => {
      const { cli, vscode } = await startScenario(async (nats) => {
        await nats.putKeys({ 'feature.flags': badFlags, 'db.user': 'app' });
        await nats.run('kv', 'del', 'config', 'db.host', '--force');
      }, theme);
      const view = 'Bucket Comparison';
      await vscode.expandTreeRow('Backups', anySetRow);
      await vscode.expandTreeRow('Backups', /^KV_config/);
      await vscode.clickRowButton('Backups', /^Keys/, 'Compare Bucket with Server…');
      await (await vscode.treeRow(view, /^feature\.flags/)).locator('.label-name').click();
      await vscode.page.locator('.monaco-diff-editor .line-insert').first().waitFor();
      await vscode.screenshot(`bucket-comparison-${theme}`);

      await vscode.page.locator('.editor-actions').getByRole('button', { name: 'Restore…' }).click();
      await vscode.waitForDialog(/Restore "feature\.flags" into shop\?/);
      await vscode.screenshot(`bucket-plan-${theme}`);
      await vscode.answerDialog('Overwrite');
      await vscode.waitForTreeRowRemoval(view, /^Changed/);
      await vscode.clickRowButton(view, /^Deleted/, 'Restore…');
      await vscode.answerDialog('Restore');
      await vscode.treeRow(view, /^3 keys unchanged/);
      const values = await Promise.all(['feature.flags', 'db.host', 'db.user'].map((key) => cli.getKey(key)));
      assert.deepEqual(values, [goodFlags, 'db1', 'app']);

      await vscode.clickRowButton(view, /^db\.user/, 'Show History');
      await vscode.treeRow('Revision History', /^No backup has a value/);
      await vscode.clickRowButton('Backups', /^feature\.flags/, 'Show History');
      await vscode.treeRow('Revision History', /^Revision 1/);
      await vscode.screenshot(`bucket-history-${theme}`);
      await vscode.clickRowButton('Revision History', /^feature\.flags/, 'Close');
      await vscode.view('Revision History').waitFor({ state: 'hidden' });
    });
  }
});
