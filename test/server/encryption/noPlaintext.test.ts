import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { copyStreams, planPointInTime } from '../../../src/engine';
import { findHeader } from '../../../src/engine/archive/age/ageHeader';
import { useTempDir } from '../../support/disk/tempDir';
import { setKeys, testKey, useKeys } from '../../support/encryption/testKeys';
import { backUpWithPauses } from '../../support/engine/backUpWithPauses';
import { backupRequest, finishRun, plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { backUpStream } from '../../support/engine/replaceRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { eachServer } from '../../support/servers/eachServer';
import { withNatsServer } from '../../support/servers/natsServer';
import { hasArchiveV2 } from '../../support/servers/tools';
import { createBigStream } from '../../support/streams/bigStream';
import { readStream, withClient } from '../../support/streams/sampleStreams';
import { archivePathOf, createSecretBody, createSecretStream, usePlaintextSpy } from './secretStreams';

eachServer('plaintext on disk', (server, version) => {
  const folder = useTempDir();
  const wrotePlaintext = usePlaintextSpy();
  const buckets = useBuckets(() => server().url);
  const runOptions = () => ({ safetyFolder: folder(), toolVersion: '0.0.0', parallel: 2 });
  useKeys([testKey], []);
  before(async () => {
    await createSecretStream(server().url, 'LARGE', 220_000);
    await createSecretStream(server().url, 'SMALL');
  });

  async function restoreFiltered(set: string, stream: string, count = 7): Promise<void> {
    await withNatsServer({ version }, async ({ url }) => {
      await runRestore(restoreRequest(plainSettings(url), set, { filter: { until: { seq: BigInt(count) } } }));
      assert.equal((await withClient(url, (_, jsm) => jsm.streams.info(stream))).state.messages, count);
    });
  }

  for (const stream of ['LARGE', 'SMALL']) {
    it(`is detected in an unencrypted backup of ${stream}`, async () => {
      setKeys([], []);
      await backUpStream(server().url, stream, folder());
      assert.ok(wrotePlaintext(folder()));
    });

    it(`is not written by a backup of ${stream}, or by its filtered restore without recipients`, async () => {
      const set = await backUpStream(server().url, stream, folder());
      setKeys([], [testKey]);
      await restoreFiltered(set, stream);
      assert.ok(!wrotePlaintext(folder()));
    });

    it(`is not written by a copy of ${stream}, which needs no private key`, async () => {
      await withNatsServer({ version }, async ({ url }) => {
        const request = { from: plainSettings(server().url), settings: plainSettings(url, 'target'), ...runOptions() };
        const options = { streams: [stream], existing: 'fail' as const, overrides: {}, confirmedDeletions: [] };
        await finishRun((ctx) => copyStreams({ ...request, ...options }, ctx));
        assert.deepEqual(await readStream(url, stream), await readStream(server().url, stream));
      });
      assert.ok(!wrotePlaintext(folder()));
    });
  }

  it('is not written by the preview of a rollback, which needs no private key', async () => {
    const request = { settings: plainSettings(server().url), stream: 'LARGE', until: { seq: 5n }, ...runOptions() };
    const { kept, dropped } = (await finishRun((ctx) => planPointInTime(request, ctx))).result;
    assert.deepEqual([kept, dropped, wrotePlaintext(folder())], [5, 15, false]);
  });

  it('is not written by a restore of a key, which saves the overwritten value', async () => {
    setKeys([testKey], [testKey]);
    const bucket = await buckets.create('kv');
    await buckets.nats('kv', 'put', bucket.name, 'key', 'old');
    const set = await buckets.backUp(bucket);
    await buckets.nats('kv', 'put', bucket.name, 'key', 'new');
    const { savedIn = '' } = await buckets.restore(await buckets.plan(set, bucket, ['key']));
    assert.equal(await buckets.getKey(bucket, 'key'), 'old');
    assert.equal((await buckets.read({ source: savedIn, bucket }, 'key')).toString(), 'new');
    assert.ok(!wrotePlaintext(buckets.folder()));
  });

  if (!hasArchiveV2(version)) return;

  it('is not written by a backup and a filtered restore that are large enough to use more threads', async () => {
    await createBigStream(server().url, { name: 'HUGE', megabytes: 260, messageSize: 512 * 1024 });
    const set = await backUpStream(server().url, 'HUGE', folder());
    setKeys([], [testKey]);
    await restoreFiltered(set, 'HUGE', 50);
    assert.ok(!wrotePlaintext(folder()));
  });

  it('is not written when a snapshot is extended without a private key, and the new archive has a new key', () =>
    withNatsServer({ version, threads: 2 }, ({ url }) =>
      withClient(url, async (nc) => {
        const kv = await nc.jetstream().views.kv('B', { history: 1 });
        for (let id = 0; id < 24; id++) await kv.put(`filler.${id}`, createSecretBody(400_000));
        const overwrite = () => kv.put('hot', createSecretBody(100_000));
        await overwrite();
        const readHeader = (set: string) => findHeader(readFileSync(archivePathOf(set, 'KV_B')));
        let firstHeader: Buffer | undefined;
        const beforeTail = async () => {
          const [partialSet = ''] = await readdir(folder('test'));
          firstHeader = readHeader(join(folder('test'), partialSet));
        };
        const request = backupRequest(plainSettings(url), folder());
        const { result } = await backUpWithPauses(request, { duringSnapshot: overwrite, beforeTail });
        assert.match(result.streams[0]?.differsBecause ?? '', /extended to sequence/);
        assert.notDeepEqual(readHeader(result.directory ?? ''), firstHeader ?? assert.fail());
        assert.ok(!wrotePlaintext(folder()));
        setKeys([], [testKey]);
        await withNatsServer({ version }, async (target) => {
          await runRestore(restoreRequest(plainSettings(target.url), result.directory ?? ''));
          assert.deepEqual(await readStream(target.url, 'KV_B'), await readStream(url, 'KV_B'));
        });
      }),
    ));
});
