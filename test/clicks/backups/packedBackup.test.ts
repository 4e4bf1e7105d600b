import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { backUpStream } from '../../support/engine/replaceRun';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams, deleteStream } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';

describe('a packed backup in the Explorer', () => {
  // Declared first, so that VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is verified and restored from its context menu', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(url);
    const set = await backUpStream(url, 'ORDERS', temp('backups'));
    await deleteStream(url, 'ORDERS');
    mkdirSync(temp('workspace'));
    execFileSync('tar', ['czf', temp('workspace', 'orders.tgz'), '-C', set, '.']);
    writeFileSync(join(set, 'manifest.json'), '{');
    execFileSync('tar', ['czf', temp('workspace', 'unchecked.tgz'), '-C', set, '.']);
    const vscode = cleanUp(await openWithContexts(temp(), { local: { url } }), (each) => each.close());
    const { page } = vscode;
    const runOnFile = async (name: string, entry: string) => {
      await vscode.openContextMenu(page.locator('.explorer-folders-view .monaco-list-row').filter({ hasText: name }));
      await page.locator('.monaco-menu .action-label').getByText('JetStream', { exact: true }).hover();
      // A menu ignores a button release during its first 100 ms.
      await page.locator('.monaco-submenu').getByText(entry).click({ delay: 200 });
    };

    await runOnFile('orders.tgz', 'Verify Backup…');
    await vscode.waitForNotification(/orders\.tgz is intact: 1 stream/);
    await runOnFile('unchecked.tgz', 'Restore Streams…');
    await vscode.review.waitFor(
      /Restore ORDERS into local.*workspace.unchecked\.tgz.*could not be checked against its manifest\./s,
    );
    await vscode.screenshot('packed-plan');
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restored ORDERS into local.*could not be checked against its manifest/);
    await vscode.screenshot('packed-result');
  });
});
