import assert from 'node:assert/strict';
import { mkdirSync, readdirSync } from 'node:fs';
import type { KV } from 'nats';
import { isSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import { useKeepingSite } from '../../support/cli/useKeepingSite';
import { useCleanUp } from '../../support/disk/cleanUp';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import type { VscodePage } from '../../support/vscode/vscodePage';

describe('the contents of backups, controlled in the Backups view', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const site = useKeepingSite();
  const location = 'workspace/jetstream-backups';
  const olderSet = /^(Today|Yesterday|\d{4}-).*3 streams/;
  const withBucket = (body: (kv: KV) => Promise<unknown>) =>
    site.withServer(async (nc) => await body(await nc.jetstream().views.kv('USERS')));
  let older: string;
  let vscode: VscodePage;

  beforeEach(async () => {
    site.env['JETSTREAM_BACKUP_DIRECTORY'] = site.folder(location);
    for (const name of ['OLD', 'PAY']) await site.create(name);
    for (const subject of ['old.a', 'pay.c8', 'pay.c9', 'pay.c7']) await site.publish(subject, 20);
    for (const key of ['c7', 'c8', 'c9']) await withBucket((kv) => kv.put(key, `address of ${key}`));
    older = await site.backUp();
    await site.purge('PAY', 'pay.c7');
    await withBucket((kv) => kv.purge('c7'));
    await site.delete('OLD');
    await site.backUp();
    vscode = cleanUp(await openWithContexts(site.folder(), {}), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.view('Contexts').locator('.pane-header').click();
    await vscode.expandTreeRow('Backups', olderSet);
  });

  it('lose the messages that the user forgets, also in an open list of keys', async () => {
    const readMessages = async () => (await site.run(0, 'messages', older, 'PAY')).out;
    await vscode.runContextMenuEntry('Backups', /^PAY60/, 'Forget Messages…');
    await vscode.typeInput('pay.c7');
    await vscode.waitForDialog(/PAY: forget 20 of 60 messages/);
    await vscode.screenshot('forget-dialog');
    await vscode.answerDialog('Forget');
    await vscode.waitForInputPrompt(/last copy of PAY/);
    await vscode.typeInput('PAY');
    await vscode.waitForNotification(/Recorded erasure/);
    await vscode.screenshot('forget-done');
    assert.doesNotMatch(await readMessages(), /pay\.c7/);

    await vscode.expandTreeRow('Backups', /^KV_USERS/);
    await vscode.runContextMenuEntry('Backups', /^c7/, 'Forget Messages…');
    await vscode.answerDialog('Forget');
    await vscode.waitForTreeRowRemoval('Backups', /^c7/);
    await vscode.treeRow('Backups', /^c8/);
    assert.equal((await site.list()).erasures?.length, 2);
  });

  it('are copied for one stream or as a whole, and reduced by a prune', async () => {
    const listSets = (name: string) => readdirSync(site.folder(name, 'prod')).filter(isSetFolderName);
    for (const name of ['held', 'new']) mkdirSync(site.folder(name, 'empty'), { recursive: true });
    assert.match(await vscode.readRowTooltip('Backups', /^PAY60/, 'stream-stored'), /in 2 sets/);
    await vscode.runContextMenuEntry('Backups', /^prod/, 'Copy All Backups to…');
    await vscode.chooseFolder(site.folder('new'));
    await vscode.waitForNotification(/Copied and verified 2 backups of prod/);
    assert.deepEqual(listSets('new'), listSets(location));

    await vscode.runContextMenuEntry('Backups', /^OLD20/, 'Copy Backup to…');
    await vscode.chooseFolder(site.folder('held'));
    await vscode.waitForNotification(/Copied and verified OLD/);
    await vscode.screenshot('copy-stream');
    assert.deepEqual(site.listContents('held'), ['OLD']);

    await site.run(0, 'status', '--accept-reset', 'PAY');
    await vscode.runContextMenuEntry('Backups', /^prod/, 'Prune Backups…');
    await vscode.pickQuickPick('Other…');
    await vscode.typeInput('last 1');
    await vscode.quickInput.getByText('only reduced').waitFor();
    await vscode.screenshot('prune-reduce');
    await vscode.quickInput.getByRole('button', { name: 'OK' }).click();
    await vscode.waitForInputPrompt(/cannot be moved to the trash/);
    await vscode.typeInput('delete');
    await vscode.waitForNotification(/reduced 1/);
    await vscode.screenshot('prune-reduced');
    assert.deepEqual(site.listContents(location), ['OLD', 'KV_USERS PAY']);
  });
});
