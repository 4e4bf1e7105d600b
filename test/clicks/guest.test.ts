import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { createBackup, createSampleSet } from '../support/disk/backupSetFixtures';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { writeFiles } from '../support/disk/writeFiles';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe("the extension in a developer's project", () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('offers a salvage only for the folders and tar files that may hold a store', async () => {
    const store = { 'jetstream/$G/streams/ORDERS/meta.inf': '{}', 'server.log': '' };
    writeFiles(temp('workspace'), { 'src/main.go': '', 'release.tar': '', 'nats-0.tar': '', '.gitignore': 'early\n' });
    writeFiles(temp('workspace', 'early'), store);
    const vscode = cleanUp(await openWithContexts(temp(), {}), (each) => each.close());
    const { page } = vscode;
    const offersSalvage = async (name: string) => {
      await vscode.openContextMenu(page.locator('.explorer-folders-view .monaco-list-row').filter({ hasText: name }));
      const count = await page.getByRole('menuitem', { name: 'Salvage Store Directory…' }).count();
      await page.keyboard.press('Escape');
      return count > 0;
    };
    await eventually(async () => assert.ok(await offersSalvage('early')));
    assert.ok(await offersSalvage('nats-0.tar'));
    for (const name of ['src', 'release.tar']) assert.equal(await offersSalvage(name), false, name);
    writeFiles(temp('workspace', 'later'), store);
    await eventually(async () => assert.ok(await offersSalvage('later')));
  });

  it('opens the files of a set read-only, but not those of another folder that is named after a time', async () => {
    const set = basename(await createSampleSet(temp('workspace', 'kept'), ['ORDERS']));
    writeFiles(temp('workspace', 'runs', '2026-05-01T10-00-00Z-experiment'), { 'notes.md': '', 'manifest.json': '{}' });
    const settings = { 'search.useIgnoreFiles': false, 'files.autoSave': 'off' };
    const vscode = cleanUp(await openWithContexts(temp(), {}, { settings }), (each) => each.close());
    const { page } = vscode;
    const open = async (folder: string, name: string) => {
      await vscode.runCommand('Go to File...');
      await page.keyboard.type(`${folder}/${name}`);
      await vscode.quickPickRow(name).filter({ hasText: folder }).click();
      await page.locator(`.monaco-editor.focused[data-uri$="${folder}/${name}"]`).waitFor();
    };
    for (const [folder, name] of [
      [set, 'manifest.json'],
      ['ORDERS', 'backup.json'],
    ] as const) {
      await open(folder, name);
      await eventually(async () => {
        await page.keyboard.type(' ');
        assert.match((await page.locator('.monaco-editor-overlaymessage').allInnerTexts()).join(), /read-only/);
      });
    }
    for (const name of ['notes.md', 'manifest.json']) {
      await open('experiment', name);
      await page.keyboard.type('12345');
      await eventually(async () => assert.match(await vscode.editorText(), /12345/));
    }
  });

  it('stops showing the data loss of a context on request, until that is undone', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS' });
      await nc.jetstream().publish('ORDERS', 'order');
      await createBackup(url, 'local', temp('workspace', 'jetstream-backups'));
      await jsm.streams.delete('ORDERS');
      await jsm.streams.add({ name: 'ORDERS' });
    });
    const vscode = cleanUp(await openWithContexts(temp(), { local: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.expandTreeRow('Contexts', /^local/);
    await vscode.treeRow('Contexts', /^ORDERS.*data loss/);
    await vscode.waitForNotification(/1 stream lost data/);
    await vscode.screenshot('loss-alarm');
    await vscode.clickNotification(/1 stream lost data/, 'Accept Data Loss…');
    await vscode.answerDialog('Stop Reporting');
    await vscode.waitForTreeRowRemoval('Contexts', /data loss|lost data/);
    await vscode.screenshot('loss-hidden');
    await vscode.runContextMenuEntry('Contexts', /^local/, 'Back Up Account');
    assert.doesNotMatch(await (await vscode.waitForNotification(/Backed up/)).innerText(), /lost/);
    await vscode.clickNotification(/no longer shown/, 'Undo');
    await vscode.treeRow('Contexts', /^ORDERS.*data loss/);
  });
});
