import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import type { SalvageResult } from '../../../src/engine';
import { runOrThrow } from '../../support/cli/installTool';
import { testKey } from '../../support/encryption/testKeys';
import { toolFile, useTool } from '../../support/engine/useTool';
import { addAccount, damageOrder, writeEncryptedStore } from '../../support/salvage/sampleStore';
import { useStoreSite } from '../../support/salvage/storeSite';
import { withNatsServer } from '../../support/servers/natsServer';
import { streamFolderOf } from '../../support/servers/streamFolderOf';
import { natsServerVersions } from '../../support/servers/tools';
import { useS3Server } from '../../support/storage/s3Server';
import { createSampleStreams, readStream, type RestorableStreamState } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const version = natsServerVersions.at(-1) ?? '';

describe('the salvage command', () => {
  const { folder, env, run, runWithJson } = useTool();
  const { writeStore } = useStoreSite(version);
  let store: string;
  let original: RestorableStreamState;
  before(async () => {
    store = await writeStore(async (url) => {
      await createSampleStreams(url);
      original = await readStream(url, 'ORDERS');
    });
  });
  beforeEach(() => cpSync(store, folder('volume'), { recursive: true }));

  /** Runs the command line in the tool's output with a shell, and returns the stream that it restores. */
  async function restoreAsPrinted(out: string, fill = (line: string) => line): Promise<RestorableStreamState> {
    const line = /^To restore it, run:\n {2}(.*)\n$/m.exec(out)?.[1] ?? assert.fail(out);
    mkdirSync(folder('bin'));
    symlinkSync(toolFile, folder('bin', 'jetstream-backup'));
    const PATH = [folder('bin'), dirname(process.execPath)].join(delimiter);
    return await withNatsServer({ version }, async ({ url }) => {
      writeContextFiles(folder(), { prod: { url } });
      await runOrThrow('/bin/sh', ['-c', `${fill(line)} --yes`], folder('bin'), { ...env, PATH });
      return await readStream(url, 'ORDERS');
    });
  }

  it('prints a command that restores the set, even if its path needs quotes', async () => {
    const { out } = await run(0, 'salvage', 'volume', '--context', 'prod', '--directory', "it's $a location");
    assert.match(out, /^Salvaged 3 streams .* location\/prod\//);
    assert.deepEqual(await restoreAsPrinted(out), original);
  });

  it('names the backups after --name, the context or "salvaged", in that order', async () => {
    const findName = async (...args: string[]) => {
      const { result } = await runWithJson<Required<SalvageResult>>(0, 'salvage', 'volume', ...args);
      return basename(dirname(result.directory));
    };
    assert.equal(await findName(), 'salvaged');
    env['NATS_CONTEXT'] = 'prod';
    assert.equal(await findName(), 'prod');
    assert.equal(await findName('--name', 'old'), 'old');
  });

  it('does not suggest the selected context for backups of another name', async () => {
    env['NATS_CONTEXT'] = 'prod';
    assert.match((await run(0, 'salvage', 'volume', '--name', 'old')).out, / --name old <CONNECTION OPTIONS>\n$/);
  });

  it('exits with 3 and names the lost sequence of a damaged tar file', async () => {
    damageOrder(folder('volume'), 250);
    execFileSync('tar', ['-czf', folder('volume.tgz'), '-C', folder(), 'volume']);
    const { out } = await run(3, 'salvage', 'volume.tgz', '--stream', 'O*', '--stream', 'E*', '--exclude', 'EVENTS');
    assert.match(out, /^ORDERS: Lost 1 sequence: 250\.$[^]*^Salvaged 1 stream \(499 messages\)/m);
  });

  it('lists every account in a dry run, and writes nothing', async () => {
    addAccount(folder('volume'), 'APP');
    damageOrder(folder('volume'), 250);
    const { out } = await run(3, 'salvage', 'volume', '--dry-run');
    assert.match(out, /^ACCOUNT +STREAM +MESSAGES +FIRST +LAST +CONSUMERS +DAMAGE$/m);
    assert.match(out, /^\$G +ORDERS +499 +1 +500 +2 +1 lost sequence, 1 damaged file/m);
    assert.match(out, /^APP +ORDERS +500 +1 +500 +2 +none$/m);
    assert.doesNotMatch(out, /To restore/);
    assert.deepEqual(readdirSync(folder()), ['volume']);
  });

  it('needs --account if the store has several', async () => {
    addAccount(folder('volume'), 'APP');
    assert.match((await run(2, 'salvage', 'volume')).log, /accounts \$G and APP\. .* --account\./);
    assert.match((await run(0, 'salvage', 'volume', '--account', 'APP')).out, /^Salvaged 1 stream /);
  });

  it('needs --store-key-file for an encrypted store, and a recipient or --no-encryption', async () => {
    const encrypted = folder('encrypted');
    await writeEncryptedStore(version, encrypted, 'the store key');
    assert.match((await run(1, 'salvage', encrypted)).out, /ORDERS is encrypted\. .* --store-key-file\./);
    const withKey = ['salvage', encrypted, '--store-key-file', 'store.key'];
    assert.match((await run(2, ...withKey)).log, /--store-key-file does not exist/);
    writeFileSync(folder('store.key'), 'the store key\n');
    assert.match((await run(1, ...withKey)).log, /would be unencrypted\. The store in .* is encrypted\. .*--recipient/);
    await run(0, ...withKey, '--dry-run');
    await run(0, ...withKey, '--recipient', testKey.recipient);
    await run(0, ...withKey, '--no-encryption');
    await run(0, 'salvage', 'volume', '--store-key-file', 'store.key', '--directory', 'plain');
  });

  it('refuses to add unencrypted messages to the encrypted backups of a stream', async () => {
    await run(0, 'salvage', 'volume', '--stream', 'ORDERS', '--recipient', testKey.recipient, '--name', 'prod');
    for (const name of [[], ['--name', 'prod']])
      assert.match((await run(1, 'salvage', 'volume', ...name)).log, /Stream ORDERS has an encrypted backup/);
  });

  it('takes an unreadable configuration from --config', async () => {
    writeFileSync(join(streamFolderOf(folder('volume'), 'ORDERS'), 'meta.inf'), '');
    writeFileSync(
      folder('orders.json'),
      JSON.stringify({ name: 'ORDERS', subjects: ['orders.>'], retention: 'limits' }),
    );
    const args = ['salvage', 'volume', '--stream', 'ORDERS', '--config', 'orders.json'];
    assert.equal((await runWithJson<SalvageResult>(3, ...args)).result.streams[0]?.configurationFrom, 'file');
  });

  it('does not look for a missing source among the sets', async () => {
    const { result } = await runWithJson<Required<SalvageResult>>(0, 'salvage', 'volume', '--name', 'prod');
    const name = basename(result.directory);
    const { log } = await run(1, 'salvage', name, '--name', 'prod');
    assert.ok(log.includes(folder(name)), log);
  });

  describe('with object storage', () => {
    const s3 = useS3Server();
    beforeEach(() => Object.assign(env, s3.env));

    it('rejects a source in a bucket', async () => {
      const { error } = await runWithJson(2, 'salvage', `${await s3.newLocation()}/volume.tgz`);
      assert.match(error?.message ?? '', /is in object storage\. Download it/);
    });

    it('writes an encrypted set to a bucket, which the printed command restores', async () => {
      const target = ['--context', 'prod', '--directory', await s3.newLocation(), '--recipient', testKey.recipient];
      const { out } = await run(0, 'salvage', 'volume', ...target);
      assert.ok(!existsSync(folder('jetstream-backups')));
      writeFileSync(folder('key.txt'), testKey.identity);
      assert.deepEqual(await restoreAsPrinted(out, (line) => line.replace('<KEY FILE>', folder('key.txt'))), original);
    });
  });
});
