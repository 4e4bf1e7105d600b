import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { CancellationTokenSource, workspace } from 'vscode';
import { isSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import type { SalvageResult, VerifyResult } from '../../../src/extension/api';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { addAccount, damageOrder, writeEncryptedStore } from '../../support/salvage/sampleStore';
import { useStoreSite } from '../../support/salvage/storeSite';
import { streamFolderOf } from '../../support/servers/streamFolderOf';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { runCommand, setUserSetting } from '../../support/vscode/remoteLocation';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const version = natsServerVersions.at(-1) ?? '';

describe('a salvage in VS Code', () => {
  const folder = useTempDir();
  const { writeStore, newFolder } = useStoreSite(version);
  const prompts = useScriptedPrompts();
  const salvage = (options: object) =>
    runCommand<SalvageResult>('salvageStore', { source: folder('volume'), ...options });
  const listSets = (name: string) => readdirSync(folder('backups', name)).filter(isSetFolderName);
  let store: string;
  let encrypted: string;

  before(async () => {
    store = await writeStore(createSampleStreams);
    await writeEncryptedStore(version, (encrypted = newFolder()), 'the store key');
  });
  beforeEach(async () => {
    cpSync(store, folder('volume'), { recursive: true });
    writeFileSync(folder('store.key'), 'the store key');
    await setUserSetting('backupFolder', folder('backups'));
  });
  after(() => setUserSetting('backupFolder', undefined));

  it('resolves with the findings and a set that verifies when called with options', async () => {
    damageOrder(folder('volume'), 250);
    const { directory = '', streams } = await salvage({ name: 'old', streams: ['O*', 'E*'], exclude: 'EVENTS' });
    assert.deepEqual(
      streams.map(({ name, messages, lostSequences }) => [name, messages, lostSequences]),
      [['ORDERS', 499, [{ first: '250', last: '250' }]]],
    );
    assert.equal(dirname(directory), folder('backups', 'old'));
    assert.equal((await runCommand<VerifyResult>('verifyBackup', { source: directory })).whole, true);
  });

  it('writes nothing in a dry run or after a cancellation', async () => {
    const { streams } = await salvage({ source: encrypted, storeKeyFile: folder('store.key'), dryRun: true });
    assert.deepEqual(new Set(streams.map(({ outcome }) => outcome)), new Set(['inspected']));
    const cancellation = new CancellationTokenSource();
    cancellation.cancel();
    await assert.rejects(salvage({ token: cancellation.token }), { code: 'cancelled' });
    assert.ok(!existsSync(folder('backups')));
  });

  it('names the option that is missing or invalid', async () => {
    addAccount(folder('volume'), 'APP');
    const calls = { account: {}, source: { source: 's3://bucket/store' }, name: { name: 'a/b' }, key: { key: 'x' } };
    for (const [option, options] of Object.entries(calls))
      await assert.rejects(salvage(options), { code: 'invalidOption', option });
  });

  it('prompts for the source and the name, and reports the findings', async () => {
    damageOrder(folder('volume'), 250);
    execFileSync('tar', ['-czf', folder('volume.tgz'), '-C', folder(), 'volume']);
    const command = prompts.run('salvageStore');
    await prompts.pick('Choose a Tar File…');
    await prompts.chooseFolder(folder('volume.tgz'));
    await prompts.typeInvalid(/Name of the backups/, 'a/b', /^The name /);
    await prompts.type(/Name of the backups/, 'packed');
    await prompts.notification(
      /^Salvaged 3 streams .* ORDERS: Lost 1 sequence: 250 \(and 1 more problem\)\./,
      'Show Details',
    );
    await prompts.answerDialog(/^Salvaged 3 streams/, 'Show Report');
    await command;
    await eventually(() => {
      const report = workspace.textDocuments.find(({ uri }) => basename(uri.path) === 'Salvage.md');
      assert.match(report?.getText() ?? '', /Lost 1 sequence[^]*\| ORDERS \| 499 \| 1 \| 500 \| 2 \|/);
    });
  });

  it('prompts for the account if the store has several', async () => {
    addAccount(folder('volume'), 'APP');
    const command = prompts.run('salvageStore', { source: folder('volume') });
    await prompts.type(/Name of the backups/, 'app');
    await prompts.pick('APP');
    await prompts.notification(/^Salvaged 1 stream \(500 messages\)/);
    await command;
    assert.equal(listSets('app').length, 1);
  });

  it('prompts for the key file until it decrypts the store', async () => {
    writeFileSync(folder('wrong.key'), 'another key');
    const command = prompts.run('salvageStore', { source: encrypted });
    await prompts.type(/Name of the backups/, 'secret');
    await prompts.typeInvalid(/The store is encrypted/, 'the store key', /not the key itself/);
    await prompts.type(/The store is encrypted/, folder('wrong.key'));
    await prompts.answerDialog(/unencrypted backup.*The store in .* is encrypted/s, 'Back Up Unencrypted');
    await prompts.type(/The key does not decrypt/, folder('store.key'));
    await prompts.answerDialog(/unencrypted backup.*The store in .* is encrypted/s, 'Back Up Unencrypted');
    await prompts.notification(/^Salvaged 3 streams/);
    await command;
    assert.equal(listSets('secret').length, 1);
  });

  it("prompts for the account of an encrypted stream's folder outside a store", async () => {
    cpSync(streamFolderOf(encrypted, 'ORDERS'), folder('ORDERS'), { recursive: true });
    const command = prompts.run('salvageStore', { source: folder('ORDERS') });
    await prompts.type(/Name of the backups/, 'lone');
    await prompts.type(/The store is encrypted/, folder('store.key'));
    await prompts.type(/name of the stream's account/, '$G');
    await prompts.answerDialog(/unencrypted backup.*The store in .* is encrypted/s, 'Back Up Unencrypted');
    await prompts.notification(/^Salvaged 1 stream \(500 messages\)/);
    await command;
  });
});
