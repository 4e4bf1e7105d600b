import assert from 'node:assert/strict';
import { useKeepingSite } from '../../support/cli/useKeepingSite';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eventually } from '../../support/eventually';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('a stream that was deleted while its mirror survived', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const site = useKeepingSite();

  it('gets the later messages of that mirror from "Only in backups"', async () => {
    site.env['JETSTREAM_BACKUP_DIRECTORY'] = site.folder('workspace', 'jetstream-backups');
    for (const name of ['OTHER', 'PAY']) await site.create(name);
    await site.create('COPY', { mirror: { name: 'PAY' } });
    await site.publish('pay.a', 100);
    await site.backUp();
    await site.publish('pay.a', 25);
    await eventually(async () => assert.deepEqual(await site.count('COPY'), { 'pay.a': 125 }));
    await site.delete('PAY');
    const vscode = cleanUp(await openWithContexts(site.folder(), { prod: { url: site.url() } }), (each) =>
      each.close(),
    );
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Assess Recovery…');
    await vscode.view('Backups').locator('.pane-header').click();
    await vscode.view('Contexts').locator('.pane-header').click();
    await vscode.expandTreeRow('Recovery', /^prod/);
    await vscode.clickRowButton('Recovery', /^PAY/, 'Restore Lost Streams…');
    await vscode.review.waitFor(/PAY will be restored: 125 messages/);
    await vscode.screenshot('deleted-stream-review');
    await vscode.review.press('Restore');
    await vscode.typeInput('prod');
    await vscode.waitForNotification(/125 messages/);
    assert.deepEqual(await site.count('PAY'), { 'pay.a': 125 });
  });
});
