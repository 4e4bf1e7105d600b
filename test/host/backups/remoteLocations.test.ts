import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { LanguageModelTextPart, lm, window, workspace } from 'vscode';
import { findNewestSet } from '../../../src/engine';
import { generateKey } from '../../../src/engine/jobs/safety/keys';
import type {
  BackupResult,
  CompareWithLiveResult,
  CopyBackupResult,
  DeleteBackupResult,
  PruneBackupsResult,
  RecoveryReport,
  RestoreResult,
  VerifyResult,
} from '../../../src/extension/api';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { runtime } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startRelay } from '../../support/servers/network/relay';
import { startFaultyProxy } from '../../support/storage/faultyProxy';
import { useS3Server } from '../../support/storage/s3Server';
import { deleteStream, readStream } from '../../support/streams/sampleStreams';
import {
  addLocation,
  enterAccessKeys,
  readUserSetting,
  runCommand,
  setUserSetting,
} from '../../support/vscode/remoteLocation';
import { runTaskForExitCode } from '../../support/vscode/runTaskForExitCode';
import { useSampleContext } from '../../support/vscode/sampleContext';
import { useScriptedPrompts } from '../../support/vscode/scriptedPrompts';

const context = 'remote-host';

describe('a remote backup location', () => {
  const root = workspace.workspaceFolders?.[0]?.uri.fsPath ?? '';
  const s3 = useS3Server();
  const sample = useSampleContext(context);
  const prompts = useScriptedPrompts();
  const temp = useTempDir();
  const cleanUp = useCleanUp();
  let url: string;

  const backUp = async (directory?: string) =>
    (await runCommand<BackupResult>('backupStream', { context, streams: 'ORDERS', directory })).directory ?? '';
  const hasManifest = async (set: string) => (await s3.keys(set)).includes('manifest.json');
  const startBucketRelay = async () => {
    const relay = cleanUp(await startRelay({ target: new URL(s3.endpoint).host }), (each) => each.cut());
    return { relay, endpoint: `http://${new URL(relay.url).host}` };
  };

  beforeEach(async () => (url = await s3.newLocation()));
  afterEach(async () => {
    await setUserSetting('backupLocations', undefined);
    assert.ok(!existsSync(join(root, 's3:')), 'an address was used as a local path');
  });

  it('loses a set only to a deletion or prune that is confirmed as permanent @quick', async () => {
    await addLocation(prompts, url, s3);
    const first = await backUp(url);
    const second = await backUp(url);
    const newest = await backUp(url);
    const kept = await runCommand<DeleteBackupResult>('deleteBackup', { source: first, confirm: first });
    assert.equal(kept.sets[0]?.error?.code, 'confirmationRequired');
    assert.ok(await hasManifest(first));
    await runCommand('deleteBackup', { source: first, confirm: first, forGood: true });
    const options = { folder: url, keepLast: 1, rehash: true, confirm: [second, newest], forGood: true };
    const { sets } = await runCommand<PruneBackupsResult>('pruneBackups', options);
    assert.equal(sets.find(({ directory }) => directory === second)?.outcome, 'deleted');
    assert.deepEqual(await Promise.all([first, second, newest].map(hasManifest)), [false, false, true]);
  });

  it('receives a backup although the service is unavailable for more attempts than a view makes', async () => {
    const proxy = cleanUp(await startFaultyProxy(s3.endpoint), (each) => each.stop());
    await addLocation(prompts, url, { endpoint: proxy.endpoint, credentials: s3.credentials });
    let attempts = 0;
    proxy.inject(({ method, key }) =>
      method === 'PUT' && key.endsWith('/manifest.json') && ++attempts <= 8 ? 'unavailable' : undefined,
    );
    const set = await backUp(url);
    assert.equal(attempts, 9);
    assert.ok(await hasManifest(set));
  });

  describe('in the settings', () => {
    it('is saved only after a passed test, without its access keys', async () => {
      const command = prompts.run('addBackupLocation');
      await prompts.pick('Bucket…');
      await prompts.typeInvalid(/Address of the bucket/, 'https://bucket', /must start with s3:\/\//);
      await prompts.type(/Address of the bucket/, `${url}/`);
      await prompts.typeInvalid(/URL of the S3/, s3.endpoint.replace('//', '//joe:pw@'), /Remove the credentials/);
      await prompts.type(/URL of the S3/, s3.endpoint);
      await enterAccessKeys(prompts, { ...s3.credentials, secretAccessKey: 'mistyped-secret-key' });
      await prompts.waitFor('dialog', /The connection test of .* failed/);
      assert.equal(readUserSetting('backupLocations'), undefined);
      await prompts.answerDialog(/The connection test/, 'Change Settings…');
      await prompts.type(/Address of the bucket/, url);
      await prompts.type(/URL of the S3/, s3.endpoint);
      await prompts.type(/Region/, '');
      await prompts.pick('Automatic');
      await enterAccessKeys(prompts, s3.credentials);
      await prompts.notification(/Connected to/);
      await command;
      assert.deepEqual(readUserSetting('backupLocations'), [{ url, endpoint: s3.endpoint }]);
    });

    it('is saved with a warning if its credentials cannot delete, and receives backups', async () => {
      const command = prompts.run('addBackupLocation');
      await prompts.pick('Bucket…');
      await prompts.type(/Address of the bucket/, url);
      await prompts.type(/URL of the S3/, s3.endpoint);
      await enterAccessKeys(prompts, s3.credentialsWithoutDelete);
      await prompts.notification(/the delete test failed, so pruning will fail/);
      await command;
      assert.ok(await hasManifest(await backUp(url)));
    });

    it('runs the credential program of a profile only after the user allows it', async () => {
      const { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey } = s3.credentials;
      writeFileSync(temp('keys.json'), JSON.stringify({ Version: 1, AccessKeyId, SecretAccessKey }));
      const program = `touch ${temp('ran')} && cat ${temp('keys.json')}`;
      writeFileSync(process.env['AWS_CONFIG_FILE'] ?? '', `[profile backups]\ncredential_process = ${program}\n`);
      await setUserSetting('backupLocations', [{ url, endpoint: s3.endpoint, profile: 'backups' }]);
      await assert.rejects(backUp(url), { code: 'storageDenied', message: /program that you have not allowed/ });
      const command = prompts.run('updateLocationCredentials');
      await prompts.pick('AWS profile');
      await prompts.type(/Name of the AWS profile/, 'backups');
      await prompts.waitFor('dialog', /run a program/);
      assert.ok(!existsSync(temp('ran')));
      await prompts.answerDialog(/run a program/, 'Allow');
      await command;
      assert.ok(await hasManifest(await backUp(url)));
    });

    it('does not send its access keys to a changed endpoint until they are entered again', async () => {
      await addLocation(prompts, url, s3);
      const source = await backUp(url);
      const { relay, endpoint } = await startBucketRelay();
      await setUserSetting('backupLocations', [{ url, endpoint }]);
      await assert.rejects(backUp(url), { code: 'storageDenied', message: /endpoint has changed/ });
      await prompts.run('verifyBackup', { source, path: source });
      assert.equal(relay.sent, 0);
      await prompts.notification(/endpoint has changed/, 'Update Credentials…');
      await enterAccessKeys(prompts, s3.credentials);
      await prompts.notification(/Connected to/);
      assert.ok(await hasManifest(await backUp(url)));
    });

    it('requests its server-side encryption, and keeps it when the credentials are updated', async () => {
      const proxy = cleanUp(await startFaultyProxy(s3.endpoint), (each) => each.stop());
      proxy.inject(({ method }) => (method === 'PUT' ? 'denied' : undefined));
      const location = { url, endpoint: proxy.endpoint, serverSideEncryption: 'aws:kms', kmsKeyId: 'alias/backups' };
      await setUserSetting('backupLocations', [location]);
      const command = prompts.run('updateLocationCredentials');
      await enterAccessKeys(prompts, s3.credentials);
      await prompts.notification(/the write test failed/);
      await command;
      assert.deepEqual(readUserSetting('backupLocations'), [location]);
      const { headers } = proxy.requests.find(({ method }) => method === 'PUT') ?? assert.fail();
      assert.equal(headers['x-amz-server-side-encryption'], 'aws:kms');
      assert.equal(headers['x-amz-server-side-encryption-aws-kms-key-id'], 'alias/backups');
    });

    it('keeps its backups when it is removed, and can then no longer be reached', async () => {
      await addLocation(prompts, url, s3);
      const source = await backUp(url);
      const command = prompts.run('removeBackupLocation', { path: url });
      await prompts.answerDialog(/No backups are deleted/, 'Remove');
      await command;
      assert.ok(await hasManifest(source));
      await assert.rejects(runCommand('verifyBackup', { source }), { code: 'invalidOption', option: 'source' });
    });

    it('does not give access to a prefix that only starts with its name', async () => {
      await addLocation(prompts, url, s3);
      await assert.rejects(backUp(`${url}-other`), { option: 'directory', message: /Add Backup Location/ });
      await assert.rejects(backUp(`${url}/../other`), { code: 'invalidOption' });
    });

    it('cannot be added by a workspace, and neither can a recipient', async () => {
      const { relay, endpoint } = await startBucketRelay();
      const file = join(root, '.vscode', 'settings.json');
      const original = existsSync(file) ? readFileSync(file) : undefined;
      const hasRemoteFolder = () => workspace.getConfiguration('jetstream').get('backupFolder') === url;
      mkdirSync(dirname(file), { recursive: true });
      const settings = {
        'jetstream.backupFolder': url,
        'jetstream.backupLocations': [{ url, endpoint }],
        'jetstream.encryptionRecipients': [(await generateKey(runtime.threads)).recipient],
      };
      writeFileSync(file, JSON.stringify(settings));
      try {
        await eventually(() => assert.ok(hasRemoteFolder()));
        await prompts.notification(/not encrypted to the keys in \.vscode.settings\.json/);
        await prompts.notification(/backup locations in \.vscode.settings\.json are ignored/);
        await assert.rejects(backUp(url), /is not in one of your backup locations/);
        assert.doesNotMatch(readFileSync(join(await backUp(temp()), 'manifest.json'), 'utf8'), /age1/);
        await addLocation(prompts, url, s3);
        await assert.rejects(backUp(), /"jetstream.backupFolder" must be a local folder/);
        await runCommand('deleteStream', { context, streams: 'EVENTS', confirm: 'EVENTS' });
        assert.deepEqual(await s3.keys(url), []);
        assert.equal(relay.sent, 0);
      } finally {
        if (original === undefined) rmSync(file);
        else writeFileSync(file, original);
        await eventually(() => assert.ok(!hasRemoteFolder()));
      }
    });
  });

  describe('with backups', () => {
    beforeEach(() => addLocation(prompts, url, s3));

    it('is offered as the destination of a backup and as the source of a restore', async () => {
      const before = await readStream(sample.url(), 'ORDERS');
      const backup = prompts.run('backupStream', { context, stream: 'ORDERS' });
      await prompts.pick(url);
      await prompts.notification(/Backed up and verified .* Written to s3:\/\//);
      await backup;
      await deleteStream(sample.url(), 'ORDERS');
      const restore = prompts.run('restoreStream', { context });
      const items = await prompts.readQuickPickItems(/from which backup/);
      await prompts.pick(items.find(({ detail }) => detail?.startsWith(url))?.label ?? 'a remote set');
      await (await prompts.review(`Restore ORDERS into ${context}`)).press('Restore');
      await restore;
      assert.deepEqual(await readStream(sample.url(), 'ORDERS'), before);
    });

    it('keeps the safety backup of a replace in the local folder', async () => {
      const options = { context, source: await backUp(url), existing: 'replace', confirm: 'ORDERS' };
      const { streams } = await runCommand<RestoreResult>('restoreStream', options);
      assert.equal(streams[0]?.outcome, 'restored');
      assert.ok(streams[0].replaced?.savedIn?.startsWith(sample.path()), JSON.stringify(streams));
    });

    it('is the target and the source of a copy', async () => {
      const uploaded = await runCommand<CopyBackupResult>('copyBackup', { source: await backUp(), target: url });
      assert.ok(await hasManifest(uploaded.directory));
      const { directory } = await runCommand<CopyBackupResult>('copyBackup', {
        source: uploaded.directory,
        target: temp(),
      });
      assert.equal((await runCommand<VerifyResult>('verifyBackup', { source: directory })).whole, true);
    });

    it('shows the configuration, messages and keys of a set', async () => {
      const { directory: source = '' } = await runCommand<BackupResult>('backupAccount', {
        context,
        data: true,
        directory: url,
      });
      const activeText = () => window.activeTextEditor?.document.getText() ?? '';
      await prompts.run('openBackupConfiguration', { source, stream: 'ORDERS' });
      await eventually(() => assert.match(activeText(), /"name": "ORDERS"/));
      await runCommand('showMessages', { source, stream: 'ORDERS' });
      await eventually(() => assert.match(activeText(), /order 500/));
      const { entries } = await runCommand<{ entries: unknown[] }>('listEntries', { source, stream: 'KV_settings' });
      assert.ok(entries.length > 0);
      await sample.updateOrders({ description: 'changed' });
      const { compared } = await runCommand<CompareWithLiveResult>('compareWithLive', { context, source });
      assert.equal(compared.filter(({ state }) => state !== 'same').length, 1);
      const remoteSides = () => workspace.textDocuments.filter(({ uri }) => uri.query.startsWith(source));
      await eventually(() => assert.match(remoteSides()[0]?.getText() ?? '', /"name": "ORDERS"/));
    });

    it('receives the backups of a schedule', async () => {
      await runCommand('scheduleBackups', { context, hours: 6, directory: url });
      cleanUp(context, () => runCommand('scheduleBackups', { context, hours: 0 }));
      await eventually(() => findNewestSet(url, context));
    });

    it('is the directory of tasks, unlike any other bucket', async () => {
      const runTask = (action: string, options: object) =>
        runTaskForExitCode({ action, context, directory: url, ...options });
      assert.deepEqual([await runTask('backup', {}), await runTask('backup', {})], [0, 0]);
      assert.equal(await runTask('prune', { keepLast: 1, rehash: true, yes: true }), 0);
      assert.equal((await s3.keys(url)).filter((key) => key.endsWith('/manifest.json')).length, 1);
      assert.deepEqual([await runTask('verify', {}), await runTask('status', {})], [0, 0]);
      const directory = await s3.newLocation();
      assert.notEqual(await runTask('backup', { directory }), 0);
      assert.deepEqual(await s3.keys(directory), []);
    });

    it('is available to the chat tools, unlike any other bucket', async () => {
      const invoke = async (tool: string, input: object) => {
        const { content } = await lm.invokeTool(`jetstream_${tool}`, { input, toolInvocationToken: undefined });
        return content[0] instanceof LanguageModelTextPart ? content[0].value : '';
      };
      const source = await backUp(url);
      assert.ok((await invoke('backups', { context })).includes(source));
      assert.match(await invoke('verify', { source }), /"whole": ?true/);
      await assert.rejects(invoke('verify', { source: await s3.newLocation() }), /not in one of your backup locations/);
    });
  });

  it('is reported by Recovery and the restore picker if it is unreachable, next to the local backups', async () => {
    const { relay, endpoint } = await startBucketRelay();
    await addLocation(prompts, url, { endpoint, credentials: s3.credentials });
    const local = await backUp();
    const remote = await backUp(url);
    const assess = async () => {
      const { streams, unreadLocations = [] } = await runCommand<RecoveryReport>('assessRecovery', { context });
      const orders = streams.find(({ name }) => name === 'ORDERS');
      return [orders?.lastVerifiedBackup?.directory, unreadLocations.map(({ location }) => location)];
    };
    await eventually(async () => assert.deepEqual(await assess(), [remote, []]));
    await relay.cut();
    assert.deepEqual(await assess(), [local, [url]]);
    const restore = prompts.run('restoreStream', { context });
    const items = await prompts.itemsIncluding(`Backups in ${url} may be missing from this list`);
    assert.ok(items.some(({ detail }) => detail === local));
    prompts.escape();
    await restore;
  });
});
