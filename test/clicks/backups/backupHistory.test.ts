import assert from 'node:assert/strict';
import { recordFailedRun } from '../../../src/engine/catalog/jobs/failedRuns';
import { createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { runDrill } from '../../support/engine/drillRun';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';
import { HistoryPage } from '../../support/vscode/pages/historyPage';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { writeSet, type FakeStream } from '../../unit/catalog/catalogSets';
import { daysAgo, recordDrill, recordRun, truncateArchive } from '../../unit/jobs/history/historyFixtures';

const command = 'NATS JetStream: Show Backup History';

describe('the backup history screen', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const location = () => temp('workspace', 'jetstream-backups');

  async function open(
    ...[contexts, options]: Parameters<typeof openWithContexts> extends [string, ...infer Rest] ? Rest : never
  ) {
    const vscode = cleanUp(await openWithContexts(temp(), contexts, options), (each) => each.close());
    await vscode.openContainer('JetStream');
    return { vscode, history: new HistoryPage(vscode.page) };
  }

  it('follows new runs, shows HTML as text, and browses, compares and restores an older point', async () => {
    const version = natsServerVersions.at(-1) ?? '';
    const { url } = cleanUp(await startNatsServer({ version }), (each) => each.stop());
    const context = '<i>shop';
    const stream = '<img_src=x&amp;onerror="alert(1)"';
    const problem = '<b>No route</b> to the server.';
    const publish = (text: string) => withClient(url, (nc) => nc.jetstream().publish('orders', text));
    await withClient(url, (_, jsm) => jsm.streams.add({ name: stream, subjects: ['orders'] }));
    await publish('first order');
    await createBackup(url, context, location());
    const original = await readStream(url, stream);
    await publish('second order');
    await runDrill(await createBackup(url, context, location()), version);

    const { vscode, history } = await open({ [context]: { url } });
    const { page } = vscode;
    await vscode.runCommand(command);
    await history.waitForHeadline(/^The last backup succeeded/);
    await history.frame.getByRole('heading', { name: `Backup history of ${context}` }).waitFor();
    await history.frame.getByRole('button', { name: /^Last drill Drill passed/ }).waitFor();

    await recordFailedRun({ directory: location(), context }, { ended: Date.now(), problem });
    await history.waitForHeadline(/^The last backup failed/);
    await history.waitForDetails(problem);
    await history.frame.getByRole('rowheader', { name: stream }).waitFor();
    assert.equal(await history.frame.locator('img, b, i').count(), 0);
    await vscode.screenshot('history-names');

    await history.frame.getByRole('grid', { name: 'Timeline' }).press('Home');
    await page.keyboard.press('ArrowDown');
    await history
      .cell(/Good · 1 message$/)
      .and(history.frame.locator('[aria-selected]'))
      .waitFor();
    await history.waitForDetails(`${stream} · Good`);
    for (const key of ['Enter', 'Tab', 'Enter']) await page.keyboard.press(key);
    await eventually(async () => assert.match(await vscode.editorText(), /first order/));
    assert.doesNotMatch(await vscode.editorText(), /second order/);

    await vscode.runCommand(command);
    await history.press('Diff with Server');
    await vscode.waitForNotification(/No difference in configuration/);
    assert.equal(await page.getByRole('tab', { name: /^History of/ }).count(), 1);

    await deleteStream(url, stream);
    await history.press('Restore…');
    await page.getByRole('tab', { name: /^Restore into/ }).waitFor();
    await vscode.review.press('Restore');
    await vscode.waitForNotification(/Restored .* 1 message/);
    assert.deepEqual((await readStream(url, stream)).messages, original.messages);
  });

  /** Writes five weeks of nightly backups with every kind of event. */
  async function writeEventfulHistory(): Promise<void> {
    const context = 'shop';
    for (let day = 35; day > 0; day--) {
      const time = daysAgo(day - 0.7);
      const run = 36 - day;
      if (day === 9)
        await recordRun(location(), time, 1, 'Could not connect to the server: connection refused.', context);
      if (day === 9 || day === 15) continue;
      const streams: Record<string, FakeStream> = {
        EVENTS: { first: 1, last: 52_000 * run, isPartial: day === 12 },
        ORDERS: day > 3 ? { first: 1, last: 900 * run } : { first: 1, last: 2000 * (4 - day), created: daysAgo(3) },
        ...(day < 14 && { KV_sessions: { first: 1, last: 400, messages: 250 + ((run * 37) % 150) } }),
      };
      const set = await writeSet(location(), time, streams, { context });
      if (day === 7) truncateArchive(set, 'ORDERS');
      if (day === 5)
        await writeSet(location(), time + 60_000, { EVENTS: streams['EVENTS']! }, { context, safety: 'purge' });
      if (day === 11) await recordDrill(set, time + 60_000, { EVENTS: 'The server rejected the archive.' });
      if (day === 2) await recordDrill(set, time + 60_000);
    }
  }

  for (const theme of ['dark', 'light', 'highContrast'] as const) {
    it(`shows a context that has only backups without horizontal scrolling in the ${theme} theme`, async () => {
      await writeEventfulHistory();
      await writeSet(location(), daysAgo(1), { A: { first: 1, last: 1 } }, { context: 'other' });
      const { vscode, history } = await open({}, { theme });
      await vscode.runCommand(command);
      await vscode.pickQuickPick('shop');
      await history.waitForHeadline('The last backup succeeded 7 h ago, but ORDERS lost data.');
      await history.cell(/^ORDERS, .*, Damaged/).waitFor();
      await history.cell(/^ORDERS, .*, Data loss$/).click();
      await history.waitForDetails(/Last good backup before the loss: 28,800 messages/);
      for (const width of [1280, 720]) {
        await vscode.page.setViewportSize({ width, height: 800 });
        await eventually(async () => {
          const columnCount = await history.cell(/^ORDERS/).count();
          assert.ok(width > 1000 ? columnCount > 20 : columnCount < 20, `${columnCount} columns`);
          assert.equal(await history.readOverflow(), 0);
        });
        await vscode.screenshot(`history-${theme}-${width}`);
      }
      await history.frame.getByRole('listbox', { name: 'Events' }).press('End');
      await history.waitForDetails(/2 streams · 52,900 messages/);
      await vscode.screenshot(`history-${theme}-events`);
    });
  }
});
