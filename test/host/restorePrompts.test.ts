import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { AckPolicy, RetentionPolicy, StorageType } from 'nats';
import { commands, window, workspace } from 'vscode';
import { openBackup, type RestoreResult } from '../../src/engine';
import { isSetFolderName } from '../../src/engine/backupSet/layout/layout';
import { createBackup } from '../support/disk/backupSetFixtures';
import { useCleanUp } from '../support/disk/cleanUp';
import { backUpStream } from '../support/engine/replaceRun';
import { eventually } from '../support/eventually';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { startRelay } from '../support/servers/network/relay';
import { natsServerVersions } from '../support/servers/tools';
import { createConsumer } from '../support/streams/consumerClients';
import { damageMessage } from '../support/streams/damageMessage';
import { deleteStream, readStream, withClient } from '../support/streams/sampleStreams';
import { createTwoDaysOfBackups } from '../support/streams/twoDaysOfBackups';
import { writeContext } from '../support/vscode/hostContext';
import { pressPageButton } from '../support/vscode/pages/pageButtons';
import { pressStepButton } from '../support/vscode/pressStepButton';
import { useScriptedPrompts } from '../support/vscode/scriptedPrompts';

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

  const restored = /The restored state was read back and matches the backup/;
  const textsOf = (parts: readonly { text: string }[]) => parts.map(({ text }) => text);

  /** Runs the restore command on rows of the Backups view, and returns the review screen and the running command. */
  async function openReview(context: string, ...rows: ReturnType<typeof streamRow>[]) {
    const command = prompts.run('restoreStream', ...rows);
    await prompts.pick(context);
    const streams = rows.length === 1 ? rows[0]?.stream : `${rows.length} streams`;
    return { command, review: await prompts.review(`Restore ${streams} into ${context}`) };
  }

  it('restore a deleted stream from its row @quick', async () => {
    const backedUp = await readStream(origin, 'CACHE');
    await deleteStream(origin, 'CACHE');
    const { command, review } = await openReview('origin', streamRow(newer, 'CACHE'));
    await review.press('Restore');
    await prompts.notification(restored);
    await command;
    assert.deepEqual(await readStream(origin, 'CACHE'), backedUp);
  });

  it('replace a stream only after the user has chosen to and has typed its name @quick', async () => {
    const backedUp = await readStream(origin, 'CACHE');
    const [subject = ''] = (await streamInfo(origin, 'CACHE')).config.subjects;
    await withClient(origin, (nc) => nc.jetstream().publish(subject.replace(/[*>]/, 'late')));
    const { command, review } = await openReview('origin', streamRow(newer, 'CACHE'));
    assert.deepEqual([review.row('CACHE').action.value, review.read().button.isEnabled], ['skip', false]);

    review.choose('CACHE', 'Replace');
    await review.press('Delete and Replace');
    assert.deepEqual(textsOf(review.row('CACHE').cells), ['5 messages', '4 messages', 'Up to 1', 'None']);
    const confirmation = /CACHE will be deleted and replaced/;
    await prompts.typeInvalid(confirmation, 'cache', /Type CACHE to confirm/);
    prompts.escape();
    await eventually(() => assert.ok(!review.read().isLocked));
    assert.equal((await streamInfo(origin, 'CACHE')).state.messages, 5);

    await withClient(origin, (nc) => nc.jetstream().publish(subject.replace(/[*>]/, 'later')));
    await createConsumer(origin, 'CACHE', 'late');
    await review.press('Delete and Replace');
    await prompts.type(
      /More messages will be lost than the review shows.* deleted too: CACHE\/late\. CACHE will be deleted/,
      'CACHE',
    );
    assert.match(
      await prompts.readDetails(/Restored CACHE into/),
      /CACHE, with up to 2 messages that the restored one lacks, was backed up/,
    );
    await command;
    assert.deepEqual(await readStream(origin, 'CACHE'), { ...backedUp, lastSeq: 6 });
  });

  it('use the time and the exclusions that a step advises', async () => {
    const { streams } = await openBackup(newer).inspect();
    const before = streams[0]?.manifestEntry?.takenAt ?? '';
    const command = pressStepButton(
      { kind: 'restore', streams: ['CACHE', 'KV_*'], exclude: ['KV_CONF'], before },
      'origin',
    );
    const review = await prompts.review('Restore CACHE into origin');
    assert.match(review.read().subtitles.join(), /taken at 2026-11-23/);
    review.dispose();
    await command;
  });

  it('replace a damaged stream only after a second warning, or with the option acceptDamaged', async () => {
    const server = cleanUp(await startNatsServer({ version: olderVersion }), (each) => each.stop());
    writeContext('damaged', { url: server.url });
    await commands.executeCommand('jetstream.refresh', {});
    const publish = (body: string) => withClient(server.url, (nc) => nc.jetstream().publish('jobs', body));
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'JOBS', subjects: ['jobs'] }));
    await publish('in the backup');
    cleanUp(join(backups, 'damaged'), (folder) => rm(folder, { recursive: true, force: true }));
    cleanUp(join(backups, '.unverified'), (folder) => rm(folder, { recursive: true, force: true }));
    const { directory: source } = await commands.executeCommand<{ directory: string }>('jetstream.backupStream', {
      context: 'damaged',
      streams: 'JOBS',
    });
    const publishAndDamage = async (running: NatsServer) => {
      for (const body of ['to be damaged', 'last']) await publish(body);
      return cleanUp(await damageMessage(running, 'JOBS', 'to be damaged'), (each) => each.stop());
    };

    const restarted = await publishAndDamage(server);
    const options = { context: 'damaged', source, existing: 'replace', confirm: 'JOBS', acceptDamaged: 'JOBS' };
    const { streams } = await commands.executeCommand<RestoreResult>('jetstream.restoreStream', options);
    assert.ok(streams[0]?.replaced?.unverifiedCopy);
    assert.equal((await streamInfo(server.url, 'JOBS')).state.messages, 1);

    await publishAndDamage(restarted);
    const { command, review } = await openReview('damaged', streamRow(source, 'JOBS'));
    review.choose('JOBS', 'Replace');
    await review.press('Delete and Replace');
    await prompts.type(/JOBS will be deleted and replaced/, 'JOBS');
    await prompts.answerDialog(/The safety backup of JOBS failed/, 'Replace Without Safety Backup');
    assert.match(
      await prompts.readDetails(/now restart the clients\. The damaged original stream JOBS was deleted/),
      /Its unverified copy is/,
    );
    await command;
    assert.equal((await streamInfo(server.url, 'JOBS')).state.messages, 1);
  });

  it('replace nothing if the screen is closed while the name is typed', async () => {
    const { created } = await streamInfo(origin, 'CACHE');
    const { command, review } = await openReview('origin', streamRow(older, 'CACHE'));
    review.choose('CACHE', 'Replace');
    await review.press('Delete and Replace');
    await prompts.typeInvalid(/CACHE will be deleted and replaced/, 'CA', /./);
    review.dispose();
    await prompts.type(/CACHE will be deleted and replaced/, 'CACHE');
    await command;
    const info = await streamInfo(origin, 'CACHE');
    assert.deepEqual([info.created, info.state.messages], [created, 4]);
  });

  it('open no configuration plan after the user has canceled the restore', async () => {
    const hold = (bytes: Buffer) =>
      bytes.includes('STREAM.RESTORE.CACHE') ? Promise.resolve(commands.executeCommand('jetstream.cancel')) : undefined;
    const relay = cleanUp(await startRelay({ target: new URL(origin).host, hold }), (each) => each.cut());
    writeContext('relayed', { url: relay.url });
    await commands.executeCommand('jetstream.refresh', {});
    await deleteStream(origin, 'CACHE');
    await withClient(origin, (_, jsm) => jsm.streams.update('KV_CONF', { description: 'Changed' }));
    const command = prompts.run('restoreStream', streamRow(newer, 'CACHE'), streamRow(newer, 'KV_CONF'));
    await prompts.pick('relayed');
    const review = await prompts.review('Restore CACHE into relayed');
    review.choose('KV_CONF', 'Update configuration only');
    await review.press('Restore');
    await prompts.notification(/The restore was canceled/);
    // An open plan would keep the command running.
    await command;
    assert.doesNotMatch(tabLabels(), /Plan for/);
  });

  it('report the streams that a set lacks in the results of the API', async () => {
    const config = { name: 'JOBS', storage: StorageType.Memory, retention: RetentionPolicy.Workqueue };
    await withClient(origin, async (nc, jsm) => {
      await jsm.streams.add(config);
      await nc.jetstream().publish('JOBS');
    });
    const source = await createBackup(origin, 'origin', backups);
    const readGaps = async (command: string, options: object) =>
      (await commands.executeCommand<RestoreResult>(`jetstream.${command}`, { source, ...options })).gaps;
    const gap = /^Stream JOBS is left out/;
    assert.equal(await readGaps('restoreStream', { context: 'spare', streams: 'CACHE' }), undefined);
    assert.match(String(await readGaps('restoreStream', { context: 'spare', existing: 'skip' })), gap);
    assert.match(String(await readGaps('exportTgz', { target: join(backups, 'origin', 'exported') })), gap);
  });

  it('restore an existing stream under a new name', async () => {
    const { command, review } = await openReview('origin', streamRow(newer, 'CACHE'));
    review.choose('CACHE', 'Restore under a new name');
    review.edit('CACHE', 'name', 'BEFORE');
    await review.press('Restore');
    await prompts.notification(/Restored BEFORE into origin.* The restored state was read back and matches the backup/);
    await command;
    assert.deepEqual(await readStream(origin, 'BEFORE'), await readStream(origin, 'CACHE'));
  });

  it('restore a bucket under a new name that a client can open', async () => {
    await withClient(origin, async (nc) => (await nc.jetstream().views.kv('FLAGS')).put('color', 'blue'));
    const saved = await commands.executeCommand<{ directory: string }>('jetstream.backupStream', {
      context: 'origin',
      streams: 'KV_FLAGS',
    });
    const { command, review } = await openReview('origin', streamRow(saved.directory, 'KV_FLAGS'));
    review.choose('KV_FLAGS', 'Restore under a new name');
    await review.press('Restore');
    await prompts.notification(/Restored KV_FLAGS_restored into origin/);
    await command;
    const entry = await withClient(origin, async (nc) =>
      (await nc.jetstream().views.kv('FLAGS_restored', { bindOnly: true })).get('color'),
    );
    assert.equal(entry?.string(), 'blue');
  });

  for (const outputs of ['inactive', 'active']) {
    it(`${outputs === 'active' ? 'keep the push consumer of a copy on request' : 'disable the push consumer of a copy by default'}`, async () => {
      await withClient(origin, async (_, jsm) => {
        await jsm.consumers.add('CACHE', { durable_name: 'PUSH', deliver_subject: 'work', ack_policy: AckPolicy.All });
      });
      const saved = await commands.executeCommand<{ directory: string }>('jetstream.backupStream', {
        context: 'origin',
        streams: 'CACHE',
      });
      const { command, review } = await openReview('origin', streamRow(saved.directory, 'CACHE'));
      const readNotes = async () => textsOf((await review.settled()).rows[0]?.notes ?? []).join();
      review.choose('CACHE', 'Restore under a new name');
      review.edit('CACHE', 'name', 'COPY');
      assert.match(await readNotes(), /COPY is restored as an inactive stream/);
      if (outputs === 'active') {
        review.edit('CACHE', 'outputs', outputs);
        assert.match(await readNotes(), /PUSH of COPY still delivers to work/);
      }
      await review.press('Restore');
      await prompts.notification(/Restored COPY into origin/);
      await command;
      const { config } = await withClient(origin, (_, jsm) => jsm.consumers.info('COPY', 'PUSH'));
      assert.equal(config.deliver_subject, outputs === 'active' ? 'work' : '_INACTIVE.COPY.work');
    });
  }

  it('restore a stream with other configuration fields, after showing an error at the field', async () => {
    const { command, review } = await openReview('spare', streamRow(newer, 'CACHE'));
    review.edit('CACHE', 'config', '{ "MAX_MSGS": 1000 }');
    assert.equal((await review.settled()).button.isEnabled, false);
    assert.match(review.row('CACHE').fields.find(({ name }) => name === 'config')?.error ?? '', /MAX_MSGS/);
    review.edit('CACHE', 'config', '{ "max_msgs": 1000 }');
    await review.press('Restore');
    await prompts.notification(/Restored CACHE into spare/);
    await command;
    assert.equal((await streamInfo(spare, 'CACHE')).config.max_msgs, 1000);
  });

  it('restore one stream up to a sequence, and another one completely', async () => {
    const { command, review } = await openReview('spare', streamRow(newer, 'CACHE'), streamRow(newer, 'KV_CONF'));
    await review.settled();
    review.edit('CACHE', 'until', '3');
    await review.press('Restore');
    assert.equal(review.row('CACHE').cells[1]?.text, '3 kept, 1 dropped');
    await prompts.notification(/Restored 2 streams into spare/);
    await command;
    const { messages } = await readStream(origin, 'CACHE');
    assert.deepEqual((await readStream(spare, 'CACHE')).messages, messages.slice(0, 3));
    assert.deepEqual(await readStream(spare, 'KV_CONF'), await readStream(origin, 'KV_CONF'));
  });

  it('restore each selected stream from the backup that contains its row', async () => {
    const { command, review } = await openReview('spare', streamRow(newer, 'KV_CONF'), streamRow(older, 'CACHE'));
    assert.match(review.row('CACHE').cells[1]?.tooltip ?? '', /backup of origin taken at 2026-11-23/);
    assert.match(review.row('KV_CONF').cells[1]?.tooltip ?? '', /backup of origin taken at 2026-11-24/);
    await review.press('Restore');
    await prompts.notification(restored);
    await command;
    for (const stream of ['CACHE', 'KV_CONF']) assert.equal((await streamInfo(spare, stream)).state.messages, 2);
  });

  it('compare the temporary backup of a copy with its target, and do not link to that backup', async () => {
    await withClient(origin, (_, jsm) => jsm.streams.add({ name: 'COPIED' }));
    await withClient(spare, (_, jsm) => jsm.streams.add({ name: 'COPIED', max_msgs: 200 }));
    const command = prompts.run('copyStream', { context: 'origin', stream: 'COPIED' });
    await prompts.pick('spare');
    const review = await prompts.review('Copy COPIED into spare');
    await eventually(() => assert.equal(review.row('COPIED').comparison?.text, '1 field differs'));
    assert.equal(review.row('COPIED').comparison?.linkLabel, undefined);
    review.dispose();
    await command;
  });

  it('copy the messages that arrive while the review is open, and keep no snapshot @quick', async () => {
    const command = prompts.run('copyStream', { context: 'origin', stream: 'CACHE' });
    await prompts.pick('spare');
    const review = await prompts.review('Copy CACHE into spare');
    const publish = () => withClient(origin, (nc) => nc.jetstream().publish('CACHE'));
    await review.settled();
    await publish();
    review.send({ kind: 'refresh' });
    await eventually(() => assert.match(review.read().status.text, /will be copied: 5 messages/));
    await publish();
    await review.press('Copy');
    await prompts.notification(/Restored CACHE into spare.* 6 messages/);
    await command;
    assert.deepEqual(await readStream(spare, 'CACHE'), await readStream(origin, 'CACHE'));
    assert.equal(readdirSync(join(backups, 'origin')).filter(isSetFolderName).length, 2);
  });

  it('count the messages that arrive after the snapshot of a copy, which is not listed as a backup', async () => {
    const publish = () => withClient(origin, (nc) => nc.jetstream().publish('CACHE'));
    // The upload starts after the last snapshot.
    const hold = (bytes: Buffer) => (bytes.includes('STREAM.RESTORE.CACHE') ? publish().then(publish) : undefined);
    const relay = cleanUp(await startRelay({ target: new URL(spare).host, hold }), (each) => each.cut());
    writeContext('spare', { url: relay.url });
    await commands.executeCommand('jetstream.refresh', {});
    const command = prompts.run('copyStream', { context: 'origin', stream: 'CACHE' });
    await prompts.pick('spare');
    const review = await prompts.review('Copy CACHE into spare');
    assert.equal(readdirSync(join(backups, 'origin')).filter(isSetFolderName).length, 3);
    const deletion = prompts.run('deleteBackup');
    const listed = await eventually(async () => {
      const paths = (await prompts.readQuickPickItems(/which backup/i)).flatMap(({ detail }) => detail ?? []);
      assert.ok(paths.includes(newer), paths.join());
      return paths.filter((path) => path.startsWith(join(backups, 'origin')));
    });
    assert.deepEqual(listed, [newer, older]);
    prompts.escape();
    await deletion;

    await review.press('Copy');
    assert.match(await prompts.readDetails(/Restored CACHE into spare/), /copy lacks 2 messages that CACHE received/);
    await command;
  });

  it('count the messages that an update removes, and the consumers that a replace deletes', async () => {
    const setLimit = (max_msgs: number) => withClient(origin, (_, jsm) => jsm.streams.update('CACHE', { max_msgs }));
    await setLimit(4);
    const source = await backUpStream(origin, 'CACHE', join(backups, 'origin'));
    await setLimit(-1);
    await withClient(origin, async (nc, jsm) => {
      for (let count = 0; count < 3; count += 1) await nc.jetstream().publish('CACHE');
      await jsm.consumers.add('CACHE', { durable_name: 'LATER', ack_policy: AckPolicy.Explicit });
    });
    const command = prompts.run('restoreStream', { context: 'origin', source });
    const review = await prompts.review('Restore CACHE into origin');
    review.choose('CACHE', 'Update configuration only');
    await eventually(() => assert.equal(review.row('CACHE').cells[2]?.text, '3'));
    review.choose('CACHE', 'Replace');
    await eventually(() => assert.equal(review.row('CACHE').cells[3]?.text, '1 deleted'));
    review.dispose();
    await command;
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
    await pressPageButton('Cancel');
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
