import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { delimiter, dirname } from 'node:path';
import { useCleanUp } from '../support/disk/cleanUp';
import { useTempDir } from '../support/disk/tempDir';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerPath, natsServerVersions } from '../support/servers/tools';
import { useS3Server } from '../support/storage/s3Server';
import { createSampleStreams, readStream } from '../support/streams/sampleStreams';
import { HistoryPage } from '../support/vscode/pages/historyPage';
import { RecoveryMapPage } from '../support/vscode/pages/recoveryMapPage';
import { openVscode } from '../support/vscode/servedVscode';
import type { VscodePage } from '../support/vscode/vscodePage';

const streams = ['EVENTS', 'KV_settings', 'ORDERS'];
const readStreams = (url: string) => Promise.all(streams.map((stream) => readStream(url, stream)));

describe('the steps of the README in a new profile', () => {
  // Register cleanup first. Hooks run in registration order, so VS Code closes before its folder is removed.
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const s3 = useS3Server();
  const version = natsServerVersions.at(-1) ?? '';
  const startServer = async () => cleanUp(await startNatsServer({ version }), (each) => each.stop());
  let vscode: VscodePage;

  it('recover a lost server from a scheduled, encrypted backup in a bucket', async () => {
    const original = await startServer();
    const location = await s3.newLocation();
    await createSampleStreams(original.url);
    const expected = await readStreams(original.url);

    await openNewProfile();
    await addContext(original.url);
    await setUpEncryption();
    await addLocation(location);
    await scheduleNightlyBackups(location);
    await checkHistory();
    const archives = (await s3.keys(location)).filter((key) => key.endsWith('.age'));
    assert.equal(archives.length, streams.length);
    await runDrill();

    await original.stop();
    await checkLossReport();
    const replacement = await startServer();
    await recoverInto(replacement.url);
    assert.deepEqual(await readStreams(replacement.url), expected);
  });

  async function openNewProfile(): Promise<void> {
    for (const folder of ['workspace', 'home']) mkdirSync(temp(folder));
    const env = {
      // Provide no keys, so that only the credentials that the user enters give access to the bucket.
      ...s3.envWith({ credentials: { accessKeyId: '', secretAccessKey: '' } }),
      HOME: temp('home'),
      // The drill uses this server instead of downloading one.
      PATH: [dirname(natsServerPath(version)), process.env['PATH']].join(delimiter),
    };
    vscode = cleanUp(await openVscode({ workspace: temp('workspace'), env, theme: 'dark' }), (each) => each.close());
    await vscode.openContainer('JetStream');
  }

  async function answer(prompt: RegExp, text: string): Promise<void> {
    await vscode.waitForInputPrompt(prompt);
    await vscode.typeInput(text);
  }

  async function addContext(url: string): Promise<void> {
    await vscode.view('Contexts').getByRole('button', { name: 'Add Context', exact: true }).click();
    await answer(/^Server URLs/, url);
    await vscode.pickQuickPick('None');
    await answer(/^Context name/, 'prod');
    await vscode.waitForNotification(/Context "prod" was saved and works.*3 streams/);
    await vscode.screenshot('first-walk-context');
  }

  async function setUpEncryption(): Promise<void> {
    const keyFile = temp('home', 'jetstream-backup-key.txt');
    await vscode.runCommand('NATS JetStream: Set Up Encryption…');
    await vscode.pickQuickPick('Create a new key…');
    await eventually(async () => assert.equal(await vscode.quickInput.locator('input.input').inputValue(), keyFile));
    await vscode.quickInput.getByRole('button', { name: 'OK' }).click();
    await vscode.waitForNotification(/New backups are encrypted/);
    assert.match(readFileSync(keyFile, 'utf8'), /^AGE-SECRET-KEY-/m);
    await vscode.screenshot('first-walk-encryption');
  }

  async function addLocation(location: string): Promise<void> {
    await vscode.runCommand('NATS JetStream: Add Backup Location…');
    await vscode.pickQuickPick('Bucket…');
    await answer(/Address of the bucket/, location);
    await answer(/URL of the S3-compatible service/, s3.endpoint);
    await vscode.pickQuickPick('Access keys');
    await answer(/Access key ID/, s3.credentials.accessKeyId);
    await answer(/Secret access key/, s3.credentials.secretAccessKey);
    await vscode.waitForNotification(/Connected to s3:/);
    await vscode.screenshot('first-walk-location');
  }

  /** Creates the schedule, and waits for its first backup, which starts immediately. */
  async function scheduleNightlyBackups(location: string): Promise<void> {
    // Choose a time that cannot start a second backup during the test.
    const time = `${String((new Date().getHours() + 12) % 24).padStart(2, '0')}:30`;
    await vscode.runCommand('NATS JetStream: Schedule Backups…');
    await vscode.pickQuickPick('Every 24 hours');
    await answer(/^Local time/, time);
    await vscode.pickQuickPick('Configuration and data');
    await vscode.pickQuickPick('Delete old backups using a retention rule…');
    await vscode.pickQuickPick('Daily for a week, weekly for a month, monthly for a year');
    await vscode.pickQuickPick(location);
    await vscode.waitForNotification(
      /Backups of prod are scheduled, with a run now .* They are encrypted and saved in s3:/,
    );
    await vscode.treeRow('Backups', { name: /encrypted, .*3 streams/ });
    await vscode.treeRow('Contexts', /^prod.*scheduled/);
    assert.match(await vscode.readRowTooltip('Contexts', /^prod/), new RegExp(`Next backup: .*${time}`));
    await vscode.screenshot('first-walk-schedule');
  }

  async function checkHistory(): Promise<void> {
    const history = new HistoryPage(vscode.page);
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Show Backup History');
    await history.waitForHeadline(/The last backup succeeded/);
    await history.waitForDetails(/561 messages.*encrypted · in a bucket/);
    await vscode.screenshot('first-walk-history');
  }

  async function runDrill(): Promise<void> {
    const report = vscode.page.frameLocator('iframe.webview.ready:visible').frameLocator('#active-frame');
    await vscode.runCommand('NATS JetStream: Run Restore Drill…');
    await vscode.pickNewestBackup();
    await vscode.pickQuickPick('The version that wrote the backup');
    await vscode.waitForNotification(/The drill passed.*561 messages compared/);
    await report.getByRole('row', { name: /^ORDERS passed .*500 of 500/ }).waitFor();
    await vscode.screenshot('first-walk-drill');
  }

  async function checkLossReport(): Promise<void> {
    const map = new RecoveryMapPage(vscode.page);
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Assess Recovery…');
    await map.waitFor(/Recovery could not be assessed/);
    await vscode.treeRow('Contexts', /^prod.*connection lost/);
    await vscode.screenshot('first-walk-loss');
    await map.button('Open Runbook').click();
    await eventually(async () => assert.match(await vscode.editorText(), /Restore EVENTS, KV_settings and ORDERS/));
    await vscode.screenshot('first-walk-runbook');
  }

  async function recoverInto(url: string): Promise<void> {
    // A full notification center renders only some of its notifications.
    await vscode.runCommand('Notifications: Clear All Notifications');
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Edit Context…');
    await answer(/^Server URLs/, url);
    await vscode.pickQuickPick('None');
    await vscode.waitForNotification(/Context "prod" was saved and works.* 0 streams/);
    await eventually(async () => assert.match(await vscode.editorText(), /Restore EVENTS.*ORDERS, or accept the loss/));
    await vscode.treeRow('Contexts', /^prod.*3 streams lost data/);
    await vscode.runContextMenuEntry('Contexts', /^prod/, 'Restore Lost Streams…');
    await vscode.review.waitFor(/3 streams will be restored: 561 messages/);
    await vscode.screenshot('first-walk-review');
    await vscode.review.repair('Restore', 'prod');
    await vscode.waitForNotification(/Restored .* into prod/);
    await vscode.screenshot('first-walk-restored');
  }
});
