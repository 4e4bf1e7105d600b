import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { gzipSync } from 'node:zlib';
import { verifyBackup } from '../../../src/engine';
import { readConfigurationSource } from '../../../src/engine/jobs/configuration/read/readSource';
import { useAgeCommand } from '../../support/encryption/ageCommand';
import { setKeys, testKey, useKeys } from '../../support/encryption/testKeys';
import { createContext, finishRun, plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { backUpStream } from '../../support/engine/replaceRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { useTool } from '../../support/engine/useTool';
import { eachServer } from '../../support/servers/eachServer';
import { withNatsServer } from '../../support/servers/natsServer';
import { readDecompressedTar } from '../../support/disk/readDecompressedTar';
import { hasArchiveV2 } from '../../support/servers/tools';
import { readStream } from '../../support/streams/sampleStreams';
import { archivePathOf, createSecretBody, createSecretStream, usePlaintextSpy } from './secretStreams';

eachServer('an encrypted source', (server, version) => {
  const buckets = useBuckets(() => server().url);
  const age = useAgeCommand();
  const wrotePlaintext = usePlaintextSpy();
  const { folder, run } = useTool();
  useKeys([testKey], [testKey]);
  before(() => createSecretStream(server().url, 'ORDERS', 100_000));

  it('restores an object, and saves the overwritten one encrypted', async () => {
    const bucket = await buckets.create('object');
    const good = createSecretBody(300_000);
    const bad = createSecretBody(600_000);
    await buckets.putObject(bucket, 'report', good);
    const set = await buckets.backUp(bucket);
    await buckets.putObject(bucket, 'report', bad);
    const { savedIn = '' } = await buckets.restore(await buckets.plan(set, bucket, ['report']));
    assert.ok(good.equals(await buckets.getObject(bucket, 'report')));
    assert.ok(bad.equals(await buckets.read({ source: savedIn, bucket }, 'report')));
    assert.ok(!wrotePlaintext(buckets.folder('backups')));
  });

  it('provides an object to the get command only with --identity', async () => {
    const bucket = await buckets.create('object');
    const content = randomBytes(3_000_000);
    await buckets.putObject(bucket, 'report', content);
    const get = ['get', await buckets.backUp(bucket), bucket.name, 'report', '--output', 'saved'];
    assert.match((await run(1, ...get)).log, /--identity.*\[keyRequired\]/);
    writeFileSync(folder('key.txt'), testKey.identity);
    await run(0, ...get, '--identity', 'key.txt');
    assert.ok(content.equals(readFileSync(folder('saved'))));
  });

  it('needs the private key only for configurations that are read from an archive', async () => {
    const set = await backUpStream(server().url, 'ORDERS', folder());
    const streamFolder = folder('ORDERS');
    cpSync(dirname(archivePathOf(set, 'ORDERS')), streamFolder, { recursive: true });
    const read = async (source: string) => {
      const found = await readConfigurationSource({ source }, createContext());
      return [...found.configurations.map(({ kind }) => kind), ...found.problems.map(({ error }) => error.code)].sort();
    };
    assert.deepEqual(await read(streamFolder), ['consumer', 'stream']);
    setKeys([], []);
    assert.deepEqual(await read(streamFolder), ['keyRequired', 'stream']);
    assert.deepEqual(await read(set), ['consumer', 'stream']);
  });

  if (hasArchiveV2(version)) return;

  it('is restored if it contains gzip, unless it is truncated', async () => {
    setKeys([], [testKey]);
    const tar = readDecompressedTar(archivePathOf(await backUpStream(server().url, 'ORDERS', folder()), 'ORDERS'));
    const source = folder('stream_ORDERS.tgz.age');
    const encrypted = age.encrypt(gzipSync(tar));
    writeFileSync(source, encrypted);
    await withNatsServer({ version }, async ({ url }) => {
      await runRestore(restoreRequest(plainSettings(url), source));
      assert.deepEqual(await readStream(url, 'ORDERS'), await readStream(server().url, 'ORDERS'));
    });
    writeFileSync(source, encrypted.subarray(0, -1));
    const { archives } = (await finishRun((ctx) => verifyBackup({ source, parallel: 1 }, ctx))).result;
    assert.match(archives[0]?.problems[0]?.message ?? '', /was changed or cut off/);
  });
});
