import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { TestApplication } from '../support/application/testApplication';
import { readSafetyBackups } from '../support/application/useApplicationTool';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { backUpStream } from '../support/engine/replaceRun';
import { startNatsServer } from '../support/servers/natsServer';
import { openWithContexts } from '../support/vscode/openWithContexts';

describe('a stream whose application is running', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('is replaced and rolled back with the default choices, and no reader misses a message', async () => {
    const { url } = cleanUp(await startNatsServer({ version: '2.14.9' }), (each) => each.stop());
    await TestApplication.run(url, {}, async (app) => {
      const sets = join(await backUpStream(url, 'ORDERS', temp('workspace', 'jetstream-backups')), '..');
      const vscode = cleanUp(await openWithContexts(temp(), { test: { url } }), (each) => each.close());
      const { review } = vscode;
      await vscode.openContainer('JetStream');
      await vscode.runContextMenuEntry('Backups', /(ORDERS| stream) ·/, 'Restore Streams…');
      await review.choose('ORDERS', 'Replace');
      await review.waitFor(/restart the clients.*worker on ORDERS.*New messages continue/s);
      await review.field('ORDERS', 'Next sequence').fill('5');
      await review.waitFor(/cannot continue at sequence 5/);
      await review.field('ORDERS', 'Next sequence').fill('auto');
      await review.waitFor(/New messages continue/);
      await vscode.screenshot('in-use-review');
      await review.press('Delete and Replace');
      await vscode.waitForInputPrompt(/ORDERS/);
      await vscode.typeInput('ORDERS');
      await vscode.waitForNotification(/Restored ORDERS into test.*restart the clients/);
      await vscode.screenshot('in-use-replaced');
      await app.work(10);

      await vscode.expandTreeRow('Contexts', /^test/);
      await vscode.runContextMenuEntry('Contexts', /^ORDERS/, 'Roll Back Stream…');
      await vscode.waitForInputPrompt(/Drop all messages after which time or sequence/);
      await vscode.typeInput('5');
      await vscode.waitForDialog(/The messages that arrive until it is paused are dropped too/);
      await vscode.screenshot('in-use-rollback');
      await vscode.answerDialog('Roll Back');
      await vscode.waitForInputPrompt(/ORDERS will lose at least/);
      await vscode.typeInput('ORDERS');
      await vscode.waitForNotification(/Rolled back ORDERS: kept 5 messages.*restart the clients/);
      await app.work(10);
      const saved = readdirSync(sets).filter((name) => /^\d[^.]*$/.test(name));
      await app.assertComplete(
        await readSafetyBackups(saved.map((name) => ({ replaced: { savedIn: join(sets, name) } }))),
      );
    });
  });
});
