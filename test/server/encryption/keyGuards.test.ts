import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import {
  planRestore,
  removeFromStreams,
  restore,
  rollBackToPoint,
  temporaryBackupOptions,
  type PlainError,
  type Removal,
} from '../../../src/engine';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { useTempDir } from '../../support/disk/tempDir';
import { useAgeCommand } from '../../support/encryption/ageCommand';
import {
  createKeyring,
  otherTestKey,
  setKeyring,
  setKeys,
  testKey,
  testKeyHint,
  useKeys,
} from '../../support/encryption/testKeys';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../support/engine/engineRun';
import { backUpStream, buildDeleteStreamRequest, planReplace, runReplace } from '../../support/engine/replaceRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withNatsServer } from '../../support/servers/natsServer';
import { readStream, withClient } from '../../support/streams/sampleStreams';
import { archivePathOf, createSecretStream } from './secretStreams';

eachServerTiered('a destructive operation with encryption', (server, version) => {
  const folder = useTempDir();
  let stream = '';
  let streamCount = 0;
  useKeys([], []);
  beforeEach(() => createSecretStream(server().url, (stream = `S${++streamCount}`)));

  const target = () => buildDeleteStreamRequest(server().url, stream, folder('safety'));
  const remove = async (removal: Removal) =>
    (await finishRun((ctx) => removeFromStreams({ ...target(), removal }, ctx))).result.streams[0];
  const operations: Record<string, (source: string) => Promise<{ error?: PlainError } | undefined>> = {
    delete: () => remove({ kind: 'stream' }),
    purge: () => remove({ kind: 'messages' }),
    'message deletion': () => remove({ kind: 'message', seq: 3n }),
    replace: async (source) =>
      runReplace(await planReplace(server().url, stream, { source, safetyFolder: folder('safety') })),
    rollback: async () => {
      const request = { ...target(), stream, until: { seq: 5n }, confirmed: [stream] };
      return (await finishRun((ctx) => rollBackToPoint(request, ctx))).result.streams[0];
    },
  };
  const readState = async () => ({
    created: (await withClient(server().url, (_, jsm) => jsm.streams.info(stream))).created,
    contents: await readStream(server().url, stream),
  });

  it('encrypts only the safety backup if there is a private key but no recipient @quick', async () => {
    setKeys([], [testKey]);
    const source = await backUpStream(server().url, stream, folder('sets'));
    const safetyBackup = (await remove({ kind: 'stream' }))?.savedIn ?? '';
    const recipients = [source, safetyBackup].map(async (set) => (await readManifest(set)).encryption?.recipients);
    assert.deepEqual(await Promise.all(recipients), [undefined, [testKey.recipient]]);
  });

  for (const [name, run] of Object.entries(operations)) {
    /** Runs the operation with an unencrypted source and the keys that `configure` sets. */
    async function assertStops(configure: () => void): Promise<void> {
      const source = await backUpStream(server().url, stream, folder('sets'));
      const before = await readState();
      configure();
      const { error } = (await run(source)) ?? {};
      assert.equal(error?.code, 'keyRequired', error?.message);
      assert.match(error.message, new RegExp(`Nothing was changed.*${testKeyHint}`));
      assert.deepEqual(await readState(), before);
    }

    it(`stops a ${name} before its safety backup if there is no private key @quick`, async () => {
      await assertStops(() => setKeys([testKey], []));
      assert.ok(!existsSync(folder('safety', 'test')));
    });

    it(`stops a ${name} if the private key belongs to another recipient`, () =>
      assertStops(() => setKeys([testKey], [otherTestKey])));

    it(`stops a ${name} if the key decrypts a sample but not the safety backup`, () =>
      assertStops(() => {
        let reads = 0;
        setKeyring({
          ...createKeyring(),
          recipients: () => Promise.resolve([(++reads === 1 ? testKey : otherTestKey).recipient]),
          identities: () => Promise.resolve([testKey.identity]),
        });
      }));

    it(`runs a ${name} with the private key`, async () => {
      setKeys([testKey], [testKey]);
      const result = await run(await backUpStream(server().url, stream, folder('sets')));
      assert.deepEqual([result === undefined, result?.error], [false, undefined]);
    });
  }

  describe('on a bucket', () => {
    const buckets = useBuckets(() => server().url);

    for (const [title, identities] of [
      ['without a private key', []],
      ['with another key @full', [otherTestKey]],
    ] as const) {
      it(`does not overwrite a key ${title} @quick`, async () => {
        const bucket = await buckets.create('kv');
        await buckets.nats('kv', 'put', bucket.name, 'key', 'old');
        const set = await buckets.backUp(bucket);
        await buckets.nats('kv', 'put', bucket.name, 'key', 'new');
        setKeys([testKey], identities);
        const { entries, savedIn } = await buckets.restore(await buckets.plan(set, bucket, ['key']));
        assert.deepEqual([entries[0]?.error?.code, savedIn], ['keyRequired', undefined]);
        assert.match(entries[0]?.error?.message ?? '', /^Nothing was written/);
        assert.equal(await buckets.getKey(bucket, 'key'), 'new');
      });
    }
  });

  const age = useAgeCommand();

  it("leaves a temporary backup that opens with the user's key", async () => {
    setKeys([testKey], []);
    const options = { streams: [stream], ...temporaryBackupOptions };
    const { directory = '' } = (await runBackup(backupRequest(plainSettings(server().url), folder(), options))).result;
    assert.ok(age.decrypt(archivePathOf(directory, stream)).includes('S2sTwO'));
  });

  it('creates no stream if decryption fails during the upload', async () => {
    setKeys([testKey], [testKey]);
    // The archive must exceed the read-ahead buffer, so that the upload has started when the damage is found.
    await createSecretStream(server().url, 'LARGE', 900_000);
    const set = await backUpStream(server().url, 'LARGE', folder());
    const path = archivePathOf(set, 'LARGE');
    utimesSync(path, 1, 1);
    await withNatsServer({ version }, async ({ url }) => {
      const request = {
        ...restoreRequest(plainSettings(url), set, { confirmedDeletions: ['LARGE'] }),
        safetyFolder: folder(),
        toolVersion: '0.0.0',
      };
      const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
      const contents = readFileSync(path);
      writeFileSync(path, contents.fill(0, statSync(path).size - 100));
      utimesSync(path, 1, 1);
      const [result] = (await finishRun((ctx) => restore(request, plan, ctx))).result.streams;
      assert.deepEqual([result?.outcome, result?.error?.code], ['failed', 'archiveDamaged'], result?.error?.message);
      assert.deepEqual(await withClient(url, (_, jsm) => jsm.streams.names().next()), []);
    });
  });
});
