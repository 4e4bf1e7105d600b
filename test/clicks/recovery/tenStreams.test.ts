import assert from 'node:assert/strict';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { consume, createConsumer, createNumberedStream } from '../../support/streams/consumerClients';
import { deleteStream } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { HistoryPage } from '../../support/vscode/pages/historyPage';
import { RecoveryMapPage } from '../../support/vscode/pages/recoveryMapPage';

const names = 'AUDIT BILLING CARTS EVENTS INVOICES MAIL ORDERS PAYMENTS RESERVATIONS STOCK'.split(' ');

describe('The screens after a standalone server lost ten streams', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  for (const theme of ['dark', 'light', 'highContrast'] as const) {
    it(`lead through a replace in a window of 1440×900 in the ${theme} theme`, async () => {
      const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) =>
        each.stop(),
      );
      // Each stream has its own figures and names, so that no note is shared by coincidence.
      const createAndBackUp = async (count: number) => {
        for (const [index, name] of names.entries()) {
          await createNumberedStream(url, name, count + index);
          await createConsumer(url, name, `worker${index}`);
          await consume(url, name, `worker${index}`, count / 2);
        }
        await createBackup(url, 'shop', temp('workspace', 'jetstream-backups'));
      };
      await createAndBackUp(120);
      for (const name of names) await deleteStream(url, name);
      await createAndBackUp(2);
      const vscode = cleanUp(await openWithContexts(temp(), { shop: { url } }, { theme }), (each) => each.close());
      const { review, page } = vscode;
      await page.setViewportSize({ width: 1440, height: 900 });
      await vscode.openContainer('JetStream');

      await vscode.runContextMenuEntry('Contexts', /^shop/, 'Assess Recovery…');
      const map = new RecoveryMapPage(page);
      await map.button('AUDIT').click();
      await map.button('Restore…').waitFor();
      await vscode.screenshot(`ten-map-${theme}`);
      assert.deepEqual(await map.frame.getByRole('columnheader').allInnerTexts(), ['Stream', 'Last verified backup']);
      assert.doesNotMatch(await map.frame.locator('main').innerText(), /N[A-Z2-7]{55}|leader|quorum/i);

      const assertFits = async (action: string) => {
        await vscode.screenshot(`ten-${action}-${theme}`);
        const overflow = await review.frame
          .locator('main')
          .evaluate((main: { scrollHeight: number; clientHeight: number }) => main.scrollHeight - main.clientHeight);
        assert.equal(overflow, 0);
        const lineHeight = (await review.row('All streams').boundingBox())?.height ?? 0;
        for (const name of names) {
          const { height = Infinity } = (await review.row(name).boundingBox()) ?? {};
          assert.ok(height <= lineHeight + 1, `${name} is ${height} pixels high instead of ${lineHeight}`);
        }
      };
      await vscode.runCommand('Notifications: Clear All Notifications');
      await map.button('Restore Lost Streams…').click();
      await page.getByRole('tab', { name: /^Restore into/ }).waitFor();
      await review.button('Restore').waitFor();
      await assertFits('merge');
      // The shortcut must work before the user has clicked into the page.
      await page.keyboard.press('ControlOrMeta+Enter');
      await vscode.waitForInputPrompt(/Type the name of the context/);
      await page.keyboard.press('Escape');
      await review.choose('All streams', 'Replace existing streams');
      await review.waitFor(/Up to 65 messages will then exist only in a safety backup/);
      await assertFits('replace');
      await review.toggleDetails('AUDIT');
      await review.waitFor(/worker0 is reset from ack floor 1 to 60/);
      await vscode.screenshot(`ten-details-${theme}`);
      await page.keyboard.press('ControlOrMeta+Enter');
      await vscode.waitForInputPrompt(/and 7 more streams will be deleted.*Type the name of the context/);
      await vscode.typeInput('shop');
      await vscode.waitForNotification(/Restored 10 streams.*set aside up to 65 messages/);
      await eventually(async () => assert.match(await vscode.editorText(), /AUDIT, with up to 2 messages/));
      await vscode.treeRow('Backups', /^Safety backups1(?!\d)/);
      await vscode.screenshot(`ten-result-${theme}`);

      await vscode.runCommand('View: Close All Editors');
      await vscode.runCommand('Notifications: Clear All Notifications');
      await vscode.runContextMenuEntry('Contexts', /^shop/, 'Show Backup History');
      const history = new HistoryPage(page);
      await history.cell(/^AUDIT, .*, Restore$/).click();
      await history.waitForDetails(/Restored AUDIT with 120 messages/);
      await vscode.screenshot(`ten-history-${theme}`);
      assert.equal(await history.cell(/^AUDIT, .*Repaired data loss/).count(), 1);
    });
  }
});
