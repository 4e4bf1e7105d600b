import assert from 'node:assert/strict';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTenants } from '../../support/servers/useTenants';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('the repair of a context whose credentials belong to another account', () => {
  const site = useTenants();
  const cleanUp = useCleanUp();

  it('names both accounts, and changes nothing until the user confirms that', async () => {
    await site.run(0, 'backup', '--context', 'accounts/billing.json', '--directory', 'workspace/jetstream-backups');
    const billing = { url: site.server().url, user: 'staging', password: 'secret' };
    const vscode = cleanUp(await openWithContexts(site.folder(), { billing }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.widenSideBar(480);
    await vscode.expandTreeRow('Contexts', /^billing/);
    await vscode.treeRow('Contexts', /^billing.*uses another account/);
    const alarm = await vscode.waitForNotification(/does not match its backups.*another account: STAGING/);
    await alarm.getByRole('button', { name: 'Edit Context' }).waitFor();
    await vscode.runContextMenuEntry('Contexts', /^billing/, 'Assess Recovery…');
    await vscode.treeRow('Recovery', /^LEDGERbackup mismatch/);
    await vscode.screenshot('other-account-tree');
    assert.doesNotMatch(await vscode.page.locator('.sidebar').innerText(), /lost data|data loss|Missing/);
    await vscode.clickRowButton('Contexts', /^billing/, 'Restore Lost Streams…');
    await vscode.review.waitFor(/another account: STAGING/);
    await vscode.review.press('Restore');
    await vscode.waitForDialog(/Restore into another account\?[^]*account BILLING/);
    await vscode.screenshot('other-account');
    await vscode.answerDialog('Cancel');
    assert.deepEqual(await site.listStreams('staging'), []);

    await vscode.review.press('Restore');
    await vscode.answerDialog('Restore into Other Account');
    await vscode.waitForInputPrompt(/Type the name of the context/);
    await vscode.typeInput('billing');
    await vscode.waitForNotification(/Restored/);
    assert.deepEqual(await site.listStreams('staging'), ['LEDGER']);
  });

  it('names both accounts in the notification of a backup', async () => {
    await site.run(0, 'backup', '--context', 'accounts/billing.json', '--directory', 'workspace/jetstream-backups');
    await site.addStream('staging', 'DRAFTS');
    const billing = { url: site.server().url, user: 'staging', password: 'secret' };
    const vscode = cleanUp(await openWithContexts(site.folder(), { billing }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.clickRowButton('Contexts', /^billing/, 'Back Up Account');
    const result = await vscode.waitForNotification(/The backup succeeded/);
    assert.match(await result.innerText(), /Edit Context[^]*does not match its earlier backups.*STAGING/);
    assert.doesNotMatch(await result.innerText(), /lost data|Accept Data Loss/);
  });
});
