import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { commands, window, workspace } from 'vscode';
import { backdateSet, createAbandonedSet, createBackup } from '../../support/disk/backupSetFixtures';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { startNatsServer, withNatsServer } from '../../support/servers/natsServer';
import { hasArchiveV2, natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams, readStream } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';
import { findPageButton } from '../../support/vscode/pages/pageButtons';
import { readLensTitles, useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const [, olderVersion = '', newestVersion = ''] = natsServerVersions;

describe('commands on the rows of the Backups view', () => {
  const backups = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'jetstream-backups');
  const prompts = useScriptedPrompts();
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  afterEach(() => {
    for (const name of ['rows', 'local']) rmSync(join(backups, name), { recursive: true, force: true });
  });

  const setRow = (source: string) => ({ source, path: source });
  const streamRow = (source: string, stream: string) => ({ source, stream, path: join(source, 'data', stream) });
  const refresh = () => commands.executeCommand('jetstream.refresh', {});

  /** Starts a server with the sample streams and backs it up as the context `rows`. */
  async function backUpSampleServer(version = newestVersion): Promise<{ url: string; set: string }> {
    const { url } = cleanUp(await startNatsServer({ version }), (each) => each.stop());
    await createSampleStreams(url);
    return { url, set: await createBackup(url, 'rows', backups) };
  }

  it('report that a NATS CLI backup is intact', async () => {
    const { url } = await backUpSampleServer();
    await runNatsCliOrThrow(['--server', url, 'stream', 'backup', 'ORDERS', temp('by-cli')]);
    await prompts.run('verifyBackup', setRow(temp('by-cli')));
    await prompts.notification(/by-cli is intact: 1 stream, 500 messages\./);
  });

  it('report which file is damaged when the user verifies a damaged backup set @quick', async () => {
    const set = backdateSet((await backUpSampleServer()).set, '2026-01-02');
    truncateSync(join(set, 'data', 'EVENTS', hasArchiveV2(newestVersion) ? 'stream.arc.s2' : 'stream.tar.s2'), 100);
    await refresh();
    const command = prompts.run('verifyBackup');
    await prompts.pick(/^2026-01-0/);
    await prompts.notification(
      /backup of rows taken at 2026-01-0.* failed verification(?: with \d problems)?(?:\. | \()data\/EVENTS\/stream\.\w+\.s2: /,
    );
    await command;
  });

  it('show the messages of a stream in a backup', async () => {
    const { set } = await backUpSampleServer();
    await prompts.run('showMessages', streamRow(set, 'EVENTS'));
    await eventually(() => {
      const document = window.activeTextEditor?.document;
      assert.ok(document, 'no editor is active');
      assert.match(document.getText(), /EVENTS in Backup \S+\n\D+^59 /m);
    });
    await findPageButton('Subject: All');
  });

  it('open the configuration of a stream with only the code lenses that compare and restore it', async () => {
    const { url, set } = await backUpSampleServer();
    writeContext('rows', { url });
    await refresh();
    await prompts.run('openBackupConfiguration', streamRow(set, 'ORDERS'));
    await eventually(async () => {
      const document = window.activeTextEditor?.document;
      assert.ok(document, 'no editor is active');
      assert.match(document.getText(), /"name": "ORDERS"/);
      assert.deepEqual(await readLensTitles(document.uri), ['Diff with Server', 'Apply Configuration…']);
    });
  });

  it('show why a prune would delete each set, and delete nothing if the user cancels @quick', async () => {
    const { url, set } = await backUpSampleServer();
    const sets = [backdateSet(set, '2026-01-02'), await createBackup(url, 'rows', backups)] as const;
    await refresh();
    const command = prompts.run('pruneBackups', setRow(sets[1]));
    await prompts.pick('Other…');
    await prompts.type(/^Enter the number of most recent, daily, weekly and monthly backups to keep/, 'last 1');
    const [removed] = await prompts.readQuickPickItems(/^Deselect the backups that you want to keep/);
    assert.match(removed?.label ?? '', /^2026-01-0/);
    assert.equal(removed?.detail, 'The rule does not keep it, and its streams have newer backups.');
    prompts.escape();
    await command;
    assert.ok(sets.every((each) => existsSync(each)));
  });

  it('remove an abandoned set only after confirmation @quick', async () => {
    const path = await createAbandonedSet(backups, temp());
    await refresh();
    for (const button of [undefined, 'Remove']) {
      assert.ok(existsSync(path));
      const command = prompts.run('removeAbandonedBackup', { path });
      await prompts.answerDialog(/^Remove this abandoned backup\?/, button);
      await command;
    }
    assert.ok(!existsSync(path));
  });

  it('export all streams of a set as .tgz files into a folder that is not empty', async () => {
    const { set } = await backUpSampleServer(olderVersion);
    mkdirSync(temp('files', 'other'), { recursive: true });
    const command = prompts.run('exportTgz', setRow(set));
    await prompts.acceptSelection(/^Which streams\?/);
    await prompts.chooseFolder(temp('files'));
    await prompts.notification(/3 streams were exported to .*files/);
    await command;
    const files = ['EVENTS', 'KV_settings', 'ORDERS'].map((name) => `stream_${name}.tgz`);
    assert.deepEqual(readdirSync(temp('files')).sort(), ['other', ...files]);
  });

  it('export a stream from a version 2 archive', async function () {
    if (!hasArchiveV2(newestVersion)) this.skip();
    const { set } = await backUpSampleServer();
    mkdirSync(temp('converted'));
    const command = prompts.run('exportTgz', streamRow(set, 'ORDERS'));
    await prompts.chooseFolder(temp('converted'));
    await prompts.notification(/ORDERS was exported to .*converted/);
    await command;
    assert.deepEqual(readdirSync(temp('converted')), ['stream_ORDERS.tgz']);
  });

  it('extract a stream into a data directory after the user confirms that its server is stopped @quick', async () => {
    const { url, set } = await backUpSampleServer(olderVersion);
    // A server without streams has no files open, so the extension cannot determine its data directory.
    cleanUp(await startNatsServer({ version: olderVersion }), (each) => each.stop());
    const storeDirectory = temp('store');
    mkdirSync(join(storeDirectory, 'jetstream'), { recursive: true });
    const command = prompts.run('extractToStore', streamRow(set, 'ORDERS'));
    await prompts.chooseFolder(storeDirectory);
    await prompts.type(/^Enter the account name .* or \$G if the server has no accounts/, '$G');
    const isLinux = process.platform === 'linux';
    await prompts.type(
      isLinux
        ? /^Could not determine the data directory of these running servers: .* type "stopped"/
        : /type "stopped"/,
      'stopped',
    );
    await prompts.notification(/ORDERS was extracted to .*\. Start the server to use it\./);
    await command;
    await withNatsServer({ version: olderVersion, storeDirectory }, async (started) => {
      assert.deepEqual(await readStream(started.url, 'ORDERS'), await readStream(url, 'ORDERS'));
    });
  });
});
