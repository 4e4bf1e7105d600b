import assert from 'node:assert/strict';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { openWithContexts } from '../../support/vscode/openWithContexts';
import { HistoryPage } from '../../support/vscode/pages/historyPage';

const minuteMs = 60_000;

/** Returns the local time of day after a number of minutes, such as `02:30`. */
function formatTimeIn(minutes: number): string {
  return new Date(Date.now() + minutes * minuteMs).toTimeString().slice(0, 5);
}

describe('a new schedule', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('announces a next run that keeps the minimum gap to its first one', async () => {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createSampleStreams(url);
    const vscode = cleanUp(await openWithContexts(temp(), { prod: { url } }), (each) => each.close());
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Schedule Backups…');
    await vscode.pickQuickPick('Every 24 hours');
    await vscode.waitForInputPrompt(/^Local time/);
    await vscode.typeInput(formatTimeIn(5));
    await vscode.pickQuickPick('Configuration and data');
    await vscode.pickQuickPick('Keep all backups');
    await vscode.pickQuickPick('Local backup folder');
    const announcement = await vscode.waitForNotification(/with a run now and the next at/);
    // The minute can change during the test.
    const afterGap = new RegExp([14, 15, 16].map(formatTimeIn).join('|'));
    assert.match(await announcement.innerText(), afterGap);
    await vscode.screenshot('schedule-minimum-gap');
    await vscode.treeRow('Backups', /^prod1 backup/);
    await eventually(async () => {
      const tooltip = await vscode.readRowTooltip('Contexts', /^prod/);
      assert.match(/Next backup: .*?\d\d:\d\d/.exec(tooltip)?.[0] ?? tooltip, afterGap);
    });
  });
});

describe('a failed scheduled backup', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('shows a warning icon and a badge, also after a reload, until a backup succeeds', async () => {
    // Leave the server empty, because the backup of an account without streams fails.
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const vscode = cleanUp(await openWithContexts(temp(), { prod: { url } }), (each) => each.close());
    const badge = vscode.page
      .locator('.activitybar')
      .getByRole('tab', { name: 'JetStream' })
      .locator('.badge-content')
      .getByText('1', { exact: true });
    const icon = vscode.view('Contexts').locator('.monaco-list-row .codicon-warning');
    await vscode.openContainer('JetStream');
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Schedule Backups…');
    await vscode.pickQuickPick('Every 24 hours');
    await vscode.waitForInputPrompt(/^Local time/);
    // A time within the minimum gap would be postponed.
    const time = formatTimeIn(12 * 60);
    await vscode.typeInput(time);
    await vscode.pickQuickPick('Configuration and data');
    await vscode.quickPickRow('Keep all backups').waitFor();
    await vscode.screenshot('schedule-retention');
    await vscode.pickQuickPick('Delete old backups using a retention rule…');
    await vscode.pickQuickPick('The last 10');
    await vscode.quickPickRow('Choose a Folder…').waitFor();
    await vscode.screenshot('schedule-location');
    await vscode.pickQuickPick('Local backup folder');
    await vscode.waitForNotification(new RegExp(`with a run now and the next at .*${time}\\. They are not encrypted`));
    await vscode.waitForNotification(/scheduled backup of prod did not succeed/);
    await Promise.all([icon.waitFor(), badge.waitFor()]);
    await vscode.screenshot('schedule-notifications');
    await vscode.clickNotification(/are scheduled/, 'Show Details');
    await vscode.waitForDialog(/are saved in .*workspace.jetstream-backups.*"last 10"/s);
    await vscode.screenshot('notification-details');

    await vscode.open();
    await badge.waitFor();
    await vscode.openContainer('JetStream');
    await vscode.treeRow('Contexts', /^prod.*backup failed/);
    await icon.waitFor();
    await vscode.readRowTooltip('Contexts', /^prod/, 'schedule-failed');

    await createSampleStreams(url);
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Back Up Account');
    await vscode.treeRow('Contexts', /^prod.*scheduled/);
    assert.match(await vscode.readRowTooltip('Contexts', /^prod/), new RegExp(`Next backup: .*${time}`));
    await Promise.all([icon.waitFor({ state: 'hidden' }), badge.waitFor({ state: 'hidden' })]);

    await vscode.runCommand('NATS JetStream: Show Backup History');
    await new HistoryPage(vscode.page).frame
      .getByRole('button', { name: new RegExp(`Next run.*${time} · unencrypted`) })
      .waitFor();
    await vscode.screenshot('schedule-history');
  });
});
