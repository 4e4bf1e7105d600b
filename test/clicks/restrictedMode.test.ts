import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { writeContextFiles } from '../support/vscode/contextFiles';
import { openWithContexts } from '../support/vscode/openWithContexts';
import type { VscodePage } from '../support/vscode/vscodePage';
import { buildManifestContent, startSampleSet, writeStreamData } from '../unit/backupSet/sampleSet';

describe('Restricted Mode', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const folder = useTempDir();
  const workspace = (...parts: string[]) => folder('workspace', ...parts);
  let url: string;
  let vscode: VscodePage;

  beforeEach(async () => {
    ({ url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop()));
    mkdirSync(workspace('.vscode'), { recursive: true });
    const settings = { 'jetstream.backupFolder': folder('planted') };
    writeFileSync(workspace('.vscode', 'settings.json'), JSON.stringify(settings));
    await createSet(folder('planted'), ['PLANTED']);
    await createSet(workspace('jetstream-backups'), ['ONE', 'TWO']);
    // A context file inside the workspace, which the extension must ignore.
    writeContextFiles(workspace(), { theirs: { url } });
    const config = (...parts: string[]) => workspace('jetstream-backups', 'mine', 'config', ...parts);
    mkdirSync(config(), { recursive: true });
    writeFileSync(config('stream_THEIRS.json'), JSON.stringify({ name: 'THEIRS', subjects: ['theirs'] }));
    vscode = cleanUp(await openWithContexts(folder(), { mine: { url } }, { trust: false }), (each) => each.close());
    await vscode.openContainer('JetStream');
  });

  it('does not let an untrusted workspace choose the context or the backup folder', async () => {
    await eventually(async () => assert.deepEqual(await vscode.treeRows('Contexts'), ['mine']));
    await vscode.treeRow('Backups', /:\d\d2 streams/);
    // The view has the set and the configuration folder of "mine", each in the group of its context.
    await eventually(async () => assert.equal((await vscode.treeRows('Backups')).length, 4));
    assert.ok(!(await vscode.readMenuEntries('Backups', /^mine/)).includes('Restore Streams…'));

    // The CodeLens must prompt for a context. In a trusted workspace, the folder name would make it "Apply to mine".
    await vscode.page.keyboard.press('F1');
    await vscode.quickInput.locator('input.input').fill('stream_THEIRS.json');
    await vscode.quickPickRow('stream_THEIRS.json').click();
    await vscode.page.locator('.codelens-decoration a').filter({ hasText: 'Apply to…' }).first().click();
    await vscode.quickPickRow('mine').waitFor();
    await vscode.screenshot('restricted-mode');
    await vscode.page.keyboard.press('Escape');

    await vscode.runCommand('Workspaces: Manage Workspace Trust');
    await vscode.page.locator('.workspace-trust-editor').getByRole('button', { name: 'Trust', exact: true }).click();
    await vscode.treeRow('Backups', /:\d\d[A-Z]/);
    await eventually(async () => assert.equal((await vscode.treeRows('Backups')).length, 2));
  });
});

async function createSet(backupFolder: string, streams: string[]): Promise<void> {
  const set = await startSampleSet(backupFolder, streams);
  for (const stream of streams) await writeStreamData(set, stream);
  await set.finish(buildManifestContent(streams));
}
