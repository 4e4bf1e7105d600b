import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { commands } from 'vscode';
import type { BackupResult, ExportTgzResult } from '../../../src/extension/api';
import { useTempDir } from '../../support/disk/tempDir';
import { testKey } from '../../support/encryption/testKeys';
import { readStream } from '../../support/streams/sampleStreams';
import { writeContext } from '../../support/vscode/hostContext';
import { runCommand, setUserSetting } from '../../support/vscode/remoteLocation';
import { useSampleContext } from '../../support/vscode/sampleContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';
import { runTaskForExitCode } from '../../support/vscode/runTaskForExitCode';

const context = 'stays-encrypted';
const refusal = { code: 'confirmationRequired', option: 'allowUnencrypted' };

describe('a stream whose latest backup is encrypted, in a VS Code without keys', () => {
  const sample = useSampleContext(context);
  const prompts = useScriptedPrompts();
  const temp = useTempDir();
  let source: string;

  const backUp = (options: object = {}) =>
    runCommand<Required<BackupResult>>('backupStream', { context, streams: 'ORDERS', ...options });
  const countPlainArchives = (folder = sample.path()) =>
    readdirSync(folder, { recursive: true }).filter((path) => String(path).endsWith('.s2')).length;

  beforeEach(async () => {
    await setUserSetting('encryptionRecipients', [testKey.recipient]);
    source = (await backUp()).directory;
    await setUserSetting('encryptionRecipients', undefined);
  });
  afterEach(async () => {
    for (const setting of ['schedules', 'encryptionKeyFile']) await setUserSetting(setting, undefined);
  });

  it('is backed up only after a confirmation, which offers to set up encryption', async () => {
    const question = /^Create an unencrypted backup\?.*Stream ORDERS has an encrypted backup/s;
    // The two commands differ, because a quick repetition counts as a double click.
    const declined = prompts.run('backupAccount', { context });
    await prompts.answerDialog(question, 'Set Up Encryption…');
    await prompts.itemsIncluding('Create a new key…');
    prompts.escape();
    await declined;
    assert.equal(countPlainArchives(), 0);
    const confirmed = prompts.run('backupStream', { context, stream: 'ORDERS' });
    await prompts.answerDialog(question, 'Back Up Unencrypted');
    await prompts.notification(/^Backed up and verified/);
    await confirmed;
    assert.equal(countPlainArchives(), 1);
  });

  it('needs allowUnencrypted in the API, even for another location', async () => {
    await assert.rejects(backUp({ directory: temp() }), refusal);
    await assert.rejects(backUp({ allowUnencrypted: 'yes' }), { code: 'invalidOption', option: 'allowUnencrypted' });
    await backUp({ directory: temp(), allowUnencrypted: true });
    assert.equal(countPlainArchives(temp()), 1);
  });

  it('prevents a deletion, a purge and a copy before they change any stream', async () => {
    const streams = ['EVENTS', 'ORDERS'];
    const read = () => Promise.all(streams.map((name) => readStream(sample.url(), name)));
    const before = await read();
    const deletion = { context, streams, confirm: streams };
    await assert.rejects(runCommand('deleteStream', deletion), refusal);
    await assert.rejects(runCommand('purgeStream', deletion), refusal);
    const copy = { from: context, to: context, streams: 'ORDERS', renameTo: 'COPY', config: { subjects: ['copy'] } };
    await assert.rejects(runCommand('copyStream', copy), refusal);
    assert.deepEqual([await read(), countPlainArchives()], [before, 0]);
    await runCommand('deleteStream', { ...deletion, allowUnencrypted: true });
    assert.equal(countPlainArchives(), 2);
  });

  it('is read for an interactive copy only after a confirmation', async () => {
    writeContext('copy-target', { url: sample.url() });
    await commands.executeCommand('jetstream.refresh', {});
    const declined = prompts.run('copyStream', { context, stream: 'ORDERS' });
    await prompts.pick('copy-target');
    await prompts.answerDialog(/^Continue with an unencrypted backup\?/);
    await declined;
    assert.equal(countPlainArchives(), 0);
  });

  it('needs a confirmation in a task, whatever the workspace defines', async () => {
    const declined = runTaskForExitCode({ action: 'backup', context, allowUnencrypted: true });
    await prompts.answerDialog(/^Create an unencrypted backup\?/);
    assert.deepEqual([await declined, countPlainArchives()], [130, 0]);
  });

  it('fails a scheduled backup with a notification instead of a dialog', async () => {
    await runCommand('scheduleBackups', { context, hours: 24, directory: temp() });
    const failure = await prompts.readDetails(/did not succeed/);
    assert.match(failure, /Stream ORDERS has an encrypted backup.*Set Up Encryption/);
    assert.equal(countPlainArchives(temp()), 0);
  });

  it('is exported as JSON Lines only after a confirmation @quick', async () => {
    writeFileSync(temp('key.txt'), testKey.identity);
    await setUserSetting('encryptionKeyFile', temp('key.txt'));
    for (const button of [undefined, 'Export Unencrypted']) {
      const command = prompts.run('exportMessages', { source, stream: 'ORDERS' });
      await prompts.saveAs(temp('orders.jsonl'));
      await prompts.answerDialog(/^Export unencrypted messages\?/, button);
      await command;
      assert.equal(existsSync(temp('orders.jsonl')), button !== undefined);
    }
  });

  it('is exported as .tgz only after a confirmation or with allowUnencrypted', async () => {
    writeFileSync(temp('key.txt'), testKey.identity);
    await setUserSetting('encryptionKeyFile', temp('key.txt'));
    const listExports = () => readdirSync(temp('out')).filter((name) => name.endsWith('.tgz'));
    mkdirSync(temp('out'));
    for (const button of [undefined, 'Export Unencrypted']) {
      assert.deepEqual(listExports(), []);
      const command = prompts.run('exportTgz', { source, stream: 'ORDERS' });
      await prompts.chooseFolder(temp('out'));
      await prompts.answerDialog(/^Export unencrypted messages\?/, button);
      await command;
    }
    assert.deepEqual(listExports(), ['stream_ORDERS.tgz']);
    const options = { source, target: temp('api') };
    await assert.rejects(runCommand('exportTgz', options), refusal);
    const { files } = await runCommand<ExportTgzResult>('exportTgz', { ...options, allowUnencrypted: true });
    assert.equal(files.length, 1);
  });
});
