import assert from 'node:assert/strict';
import { describeTime } from '../../src/extension/ui/format';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { deleteStream } from '../support/streams/sampleStreams';
import { createTwoDaysOfBackups } from '../support/streams/twoDaysOfBackups';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('row selection in the workbench', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const backups = (...parts: string[]) => temp('workspace', 'jetstream-backups', ...parts);

  it('passes the selected rows to a menu command, or only the clicked row if it is not selected', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createTwoDaysOfBackups(url, 'local', backups());
    const vscode = cleanUp(await openWithContexts(temp(), { local: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    for (const day of ['2026-11-23', '2026-11-24']) {
      const minute = describeTime(Date.parse(`${day}T12:00:00Z`)).slice(0, -':00'.length);
      await vscode.expandTreeRow('Backups', `${minute}2 streams`);
    }

    // Refreshing the rows keeps them selected.
    await vscode.expandTreeRow('Contexts', /^local/);
    await vscode.selectTreeRows('Contexts', [/^CACHE/, /^KV_CONF/]);
    await vscode.runContextMenuEntry('Contexts', /^KV_CONF/, 'Refresh');
    await vscode.openContextMenu(await vscode.treeRow('Contexts', /^KV_CONF/));
    const selected = vscode.view('Contexts').locator('.monaco-list-row.selected .label-name');
    assert.deepEqual(await selected.allInnerTexts(), ['CACHE', 'KV_CONF']);
    await vscode.chooseMenuEntry('Back Up Streams…');
    await vscode.waitForNotification(/Backed up and verified 2 streams/);
    // VS Code forgets the rows of a view while it reloads them, so wait for the new set before selecting any.
    await vscode.treeRow('Backups', /^(?!2026-11-2).*\d2 streams/);

    for (const name of ['CACHE', 'KV_CONF']) await deleteStream(url, name);
    await vscode.selectTreeRows('Backups', [/^CACHE2 messages/, /^KV_CONF2 keys/]);
    await vscode.runContextMenuEntry('Backups', /^KV_CONF2 keys/, 'Restore Streams…');
    await vscode.review.waitFor(/Restore 2 streams into local/);
    await vscode.screenshot('selection-restore');
    await vscode.review.close();

    await vscode.runContextMenuEntry('Backups', /^CACHE4 messages/, 'Restore Streams…');
    await vscode.review.waitFor(/CACHE will be restored: 4 messages/);
    const text = await vscode.review.frame.locator('.subtitles').innerText();
    assert.match(text, /From the backup of local taken at 2026-11-24 \d\d:00:00\./);
    assert.ok(!text.includes('2026-11-23'), text);
  });
});
