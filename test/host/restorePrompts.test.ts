import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { commands, Range, window, workspace } from 'vscode';
import { useCleanUp } from '../support/disk/cleanUp';
import { eventually } from '../support/eventually';
import { startNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { deleteStream, readStream, withClient } from '../support/streams/sampleStreams';
import { createTwoDaysOfBackups } from '../support/streams/twoDaysOfBackups';
import { writeContext } from '../support/vscode/hostContext';
import { clickLens, useScriptedPrompts } from '../support/vscode/scriptedPrompts';

const [, olderVersion = '', newestVersion = ''] = natsServerVersions;

describe('the prompts of a restore', () => {
  const backups = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');
  const prompts = useScriptedPrompts();
  const cleanUp = useCleanUp();
  /** URLs of the server that was backed up and of an empty server. */
  let origin: string, spare: string;
  /** Paths of the sets of 2026-11-23 and 2026-11-24. */
  let older: string, newer: string;

  beforeEach(async () => {
    origin = cleanUp(await startNatsServer({ version: olderVersion }), (each) => each.stop()).url;
    spare = cleanUp(await startNatsServer({ version: newestVersion }), (each) => each.stop()).url;
    [older, newer] = await createTwoDaysOfBackups(origin, 'origin', backups);
    writeContext('origin', { url: origin });
    writeContext('spare', { url: spare });
    await commands.executeCommand('jetstream.refresh', {});
  });
  afterEach(() => rmSync(join(backups, 'origin'), { recursive: true, force: true }));

  const streamRow = (source: string, stream: string) => ({ source, stream, path: join(source, 'data', stream) });
  const streamInfo = (url: string, stream: string) => withClient(url, (_, jsm) => jsm.streams.info(stream));
  const tabLabels = () => window.tabGroups.all.flatMap(({ tabs }) => tabs.map(({ label }) => label)).join('\n');

  it('restore a deleted stream from its row', async () => {
    const backedUp = await readStream(origin, 'CACHE');
    await deleteStream(origin, 'CACHE');
    const command = prompts.run('restoreStream', streamRow(newer, 'CACHE'));
    await prompts.pick('origin');
    await prompts.answerDialog(/Restore CACHE into origin\?/, 'Restore');
    await prompts.notification(/The restored state was read back and matches the backup/);
    await command;
    assert.deepEqual(await readStream(origin, 'CACHE'), backedUp);
  });

  it('restore an existing stream under a new name', async () => {
    const command = prompts.run('restoreStream', streamRow(newer, 'CACHE'));
    await prompts.pick('origin');
    await prompts.pick('Restore under a new name…');
    await prompts.type(/New name for CACHE in origin/, 'BEFORE');
    await prompts.pick('Prefix with the new name');
    await prompts.answerDialog(/Restore CACHE as BEFORE into origin\?/, 'Restore');
    await prompts.notification(/Restored BEFORE into origin.* The restored state was read back and matches the backup/);
    await command;
    assert.deepEqual(await readStream(origin, 'BEFORE'), await readStream(origin, 'CACHE'));
  });

  for (const shouldKeepOutputs of [false, true]) {
    it(`${shouldKeepOutputs ? 'keep' : 'disable'} the push consumer of a copy ${shouldKeepOutputs ? 'on request' : 'by default'}`, async () => {
      await withClient(origin, async (_, jsm) => {
        await jsm.consumers.add('CACHE', { durable_name: 'PUSH', deliver_subject: 'work', ack_policy: AckPolicy.All });
      });
      const saved = await commands.executeCommand<{ directory: string }>('jetstream.backupStream', {
        context: 'origin',
        streams: 'CACHE',
      });
      const command = prompts.run('restoreStream', streamRow(saved.directory, 'CACHE'));
      await prompts.pick('origin');
      await prompts.pick('Restore under a new name…');
      await prompts.type(/New name for CACHE in origin/, 'COPY');
      await prompts.pick('Prefix with the new name');
      await prompts.answerDialog(
        /COPY is restored as an inactive stream/,
        shouldKeepOutputs ? 'Keep Outputs Active…' : 'Restore',
      );
      if (shouldKeepOutputs) await prompts.answerDialog(/PUSH of COPY still delivers to work/, 'Restore');
      await prompts.notification(/Restored COPY into origin/);
      await command;
      const { config } = await withClient(origin, (_, jsm) => jsm.consumers.info('COPY', 'PUSH'));
      assert.equal(config.deliver_subject, shouldKeepOutputs ? 'work' : '_INACTIVE.COPY.work');
    });
  }

  it('restore a stream with a configuration that the user edited, then close the editor', async () => {
    const command = prompts.run('restoreStream', streamRow(newer, 'CACHE'));
    await prompts.pick('spare');
    await prompts.answerDialog(/Restore CACHE into spare\?/, 'Change…');
    await prompts.pick('Edit configuration…');
    await command;
    const unlimited = '"max_msgs": -1';
    const editor = await eventually(() => {
      assert.match(tabLabels(), /to be restored into spare/);
      const active = window.activeTextEditor;
      assert.ok(active !== undefined && active.document.getText().includes(unlimited), 'the draft is not active');
      return active;
    });
    const { document } = editor;
    const start = document.getText().indexOf(unlimited);
    const range = new Range(document.positionAt(start), document.positionAt(start + unlimited.length));
    assert.ok(await editor.edit((edit) => edit.replace(range, '"max_msgs": 1000')), 'the draft is read-only');
    await prompts.notification(/Edit the configuration of CACHE on the right/, 'Preview Restore');
    await prompts.answerDialog(/Restore CACHE into spare\?/, 'Restore');
    await prompts.notification(/Restored CACHE into spare/);
    await eventually(() => assert.doesNotMatch(tabLabels(), /to be restored into spare/));
    assert.equal((await streamInfo(spare, 'CACHE')).config.max_msgs, 1000);
  });

  it('restore each selected stream from the backup that contains its row', async () => {
    const command = prompts.run('restoreStream', streamRow(newer, 'KV_CONF'), streamRow(older, 'CACHE'));
    await prompts.pick('spare');
    const text = await prompts.answerDialog(/Restore 2 streams into spare\?/, 'Restore');
    assert.match(text, /backup of origin taken at 2026-11-23 \d\d:00:00:\s+✓ CACHE: 2 messages/);
    assert.match(text, /backup of origin taken at 2026-11-24 \d\d:00:00:\s+✓ KV_CONF: 2 messages/);
    await prompts.notification(/The restored state was read back and matches the backup/);
    await command;
    for (const stream of ['CACHE', 'KV_CONF']) assert.equal((await streamInfo(spare, stream)).state.messages, 2);
  });

  it('open and focus a single plan when the configuration of streams from two backups is restored', async () => {
    const command = prompts.run('restoreConfiguration', streamRow(newer, 'KV_CONF'), streamRow(older, 'CACHE'));
    await prompts.pick('spare');
    // Wait until the diffs have opened next to the plan and the plan has regained the focus.
    const text = await eventually(() => {
      assert.match(tabLabels(), /live ↔ after Apply/);
      assert.equal(window.tabGroups.activeTabGroup.activeTab?.label, 'Plan for spare');
      const document = window.activeTextEditor?.document;
      assert.equal(document?.languageId, 'jetstream-plan');
      return document.getText().replace(/\s+/g, ' ');
    });
    assert.match(
      text,
      /From the backup of origin taken at 2026-11-24 \d\d:00:00 \(KV_CONF\); the backup of origin taken at 2026-11-23 \d\d:00:00 \(CACHE\)/,
    );
    assert.match(text, /2 to create\. Nothing has been sent/);
    await clickLens('Cancel');
    await command;
  });

  it('reject a stream that is selected in two backups, and name both backups in the error', async () => {
    const command = prompts.run('restoreStream', streamRow(newer, 'CACHE'), streamRow(older, 'CACHE'));
    await prompts.notification(
      /CACHE is selected in both the backup of origin taken at 2026-11-24 \d\d:00:00 and the backup of origin taken at 2026-11-23/,
    );
    await command;
  });

  it('reject a backup that lacks the selected live stream', async () => {
    await withClient(origin, (_, jsm) => jsm.streams.add({ name: 'YOUNG', subjects: ['young'] }));
    const command = prompts.run('restoreStream', { context: 'origin', stream: 'YOUNG' });
    await prompts.pick(/^2026-11-24/);
    await prompts.notification(
      /There is no data for YOUNG in the backup of origin taken at .*\. Choose another backup\./,
    );
    await command;
  });
});
