import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { PutBucketVersioningCommand } from '@aws-sdk/client-s3';
import { sha256Of } from '../../../src/engine/disk/privateFile';
import { parseS3Address, withAsOf } from '../../../src/engine/storage/address';
import type { S3Settings } from '../../../src/engine/storage/s3Settings';
import { configureStorage, storageOf } from '../../../src/engine/storage/storageOf';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { useTempDir } from '../../support/disk/tempDir';
import { workerFile } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { useFaultyProxy } from '../../support/storage/faultyProxy';
import { startGarage } from '../../support/storage/garage';
import { readManualPolicy } from '../../support/storage/manualExamples';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore } from '../../support/storage/s3Server';
import { testRegion } from '../../support/storage/storeProcess';

const storage = () => storageOf('s3://any');

/** Returns a time after all earlier writes and before all later ones. */
async function markTime(): Promise<string> {
  const time = Date.now() + 1;
  await eventually(() => assert.ok(Date.now() > time));
  return new Date(time).toISOString();
}

describe('reading a versioned MinIO bucket as of a time', () => {
  const s3 = useObjectStore(startMinio);
  const proxy = useFaultyProxy(s3);
  const local = useTempDir();
  let bucket = '';
  let root = '';
  /** The address that the engine reads, which `open` sets. */
  let opened = '';
  const read = async (name: string) => String(await storage().read(`${opened}/${name}`, 100));
  const listNames = async () => (await storage().list(opened, { recursive: true })).files.map(({ name }) => name);

  /** Opens the location as of a time, or in its current state. */
  function open(asOf?: string, changes: S3Settings = {}): void {
    const settings = { endpoint: proxy().endpoint, region: testRegion, credentials: s3.credentials, ...changes };
    const access = { workerFile, settingsOf: () => Promise.resolve(settings), approveProgram: () => assert.fail() };
    configureStorage(access);
    opened = withAsOf(root, asOf === undefined ? undefined : Date.parse(asOf));
    proxy().inject();
  }

  beforeEach(async () => {
    bucket = await s3.store.createBucket({ isVersioned: true });
    root = `s3://${bucket}/nats`;
    open();
  });

  const attacks = { deleted: (path: string) => s3.delete(path), overwritten: (path: string) => s3.put(path, 'ransom') };
  for (const [title, attack] of Object.entries(attacks)) {
    it(`shows the earlier objects after all were ${title}`, async () => {
      const large = randomBytes(9 * 1024 * 1024);
      writeFileSync(local('large'), large);
      const uploaded = await storage().upload(local('large'), `${root}/set/data/large`);
      for (const name of ['top', 'set/a b+%é', 'set-2/c']) await storage().write(`${root}/${name}`, name);
      const observe = async () => {
        const listings = [opened, `${opened}/set`].flatMap((path) =>
          [false, true].map((recursive) => ({ path, recursive })),
        );
        const listed = await Promise.all(listings.map((each) => storage().list(each.path, each)));
        const stats = await Promise.all(
          ['top', 'set', 'to', 'new/file'].map((name) => storage().stat(`${opened}/${name}`)),
        );
        return [listed.map(({ files, folders }) => ({ files, folders })), stats, await read('set/a b+%é')];
      };
      const before = await observe();
      const time = await markTime();
      for (const key of await s3.keys(root)) await attack(`${root}/${key}`);
      await s3.put(`${root}/new/file`, 'new');
      open(time);
      assert.deepEqual(await observe(), before);
      assert.equal((await storage().list(opened)).time <= Date.parse(time), true);
      await assert.rejects(read('new/file'), { code: 'fileAccess' });
      proxy().inject(({ number }) => (number === 1 ? 'truncateReply' : undefined));
      assert.deepEqual(await storage().download(`${opened}/set/data/large`, local('copy')), uploaded);
      assert.equal(uploaded.sha256, sha256Of(large));
    });
  }

  it('follows an object through its versions and delete markers', async () => {
    const states: [string, string | undefined][] = [[await markTime(), undefined]];
    for (const content of ['one', 'two', undefined, 'three', undefined]) {
      await (content === undefined ? s3.delete(`${root}/dir/file`) : s3.put(`${root}/dir/file`, content));
      states.push([await markTime(), content]);
    }
    for (const [time, content] of states) {
      open(time);
      assert.deepEqual((await storage().list(opened)).folders, content === undefined ? [] : ['dir']);
      if (content !== undefined) assert.equal(await read('dir/file'), content);
    }
  });

  it('lists the versions once, in pages that end within the versions of a key', async () => {
    const names = Array.from({ length: 370 }, (_, index) => `n +%${index}/file`).sort();
    await inParallel(names, 16, (name) => s3.put(`${root}/${name}`, 'older'));
    await inParallel(names, 16, (name, index) =>
      index % 3 === 0 ? s3.delete(`${root}/${name}`) : s3.put(`${root}/${name}`, 'old'),
    );
    const time = await markTime();
    await inParallel(names, 16, (name) => s3.put(`${root}/${name}`, 'newest'));
    open(time);
    await listNames();
    const sizes = await inParallel(names, 16, async (name) => (await storage().stat(`${opened}/${name}`))?.size);
    assert.deepEqual(
      sizes,
      names.map((_, index) => (index % 3 === 0 ? undefined : 3)),
    );
    assert.deepEqual(
      await listNames(),
      names.filter((_, index) => index % 3 !== 0),
    );
    // Without TLS, each of the two pages is read twice.
    assert.equal(proxy().requests.length, 4);
  });

  it('rejects every change without a request, and leaves other prefixes current and writable', async () => {
    writeFileSync(local('file'), 'local');
    await s3.put(`${root}/file`, 'old');
    open(await markTime());
    const path = `${opened}/file`;
    const changes = [
      () => storage().write(path, 'new'),
      () => storage().upload(local('file'), path),
      () => storage().remove(path),
      () => storage().removeAll(opened, ['file']),
      () => storage().removeFolder(opened),
    ];
    for (const change of changes)
      await assert.rejects(change, { code: 'storageDenied', message: /as of .* read-only/ });
    assert.equal(proxy().requests.length, 0);
    await storage().write(`${root}-copy/file`, await read('file'));
    assert.equal(String(await storage().read(`${root}-copy/file`, 9)), 'old');
  });

  it('serves a call whose shared listing another call has canceled', async () => {
    await s3.put(`${root}/file`, 'old');
    open(await markTime());
    const abort = new AbortController();
    proxy().inject(({ number }) => (number === 1 ? (abort.abort(), 'stall') : undefined));
    const canceled = assert.rejects(storage().list(opened, { signal: abort.signal }), { code: 'cancelled' });
    await eventually(() => assert.ok(abort.signal.aborted));
    assert.deepEqual(await Promise.all([canceled, listNames()]), [undefined, ['file']]);
  });

  it('explains a bucket that never had versioning, and reads objects from before it was enabled', async () => {
    root = `s3://${await s3.store.createBucket()}/nats`;
    const Bucket = parseS3Address(root).bucket;
    await s3.put(`${root}/file`, 'old');
    const time = await markTime();
    open(time, { credentials: await s3.store.createUser(readManualPolicy(Bucket)) });
    await assert.rejects(listNames(), { code: 'storageUnavailable', message: /s3:GetBucketVersioning/ });
    open(time);
    await assert.rejects(listNames(), { code: 'storageUnavailable', message: /has never had versioning/ });
    await s3.client.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }));
    assert.deepEqual(await listNames(), ['file']);
    await s3.put(`${root}/file`, 'new');
    open(time);
    assert.equal(await read('file'), 'old');
  });

  it("needs only the manual's policy, and names a missing permission", async () => {
    await s3.put(`${root}/file`, 'old');
    const time = await markTime();
    await s3.delete(`${root}/file`);
    const policy = readManualPolicy(bucket, 'Earlier versions');
    open(time, { credentials: await s3.store.createUser(policy) });
    assert.equal(await read('file'), 'old');
    // MinIO accepts the permissions for current objects instead.
    for (const [needed, substitute] of [
      ['s3:ListBucketVersions', 's3:ListBucket'],
      ['s3:GetObjectVersion', 's3:GetObject'],
    ]) {
      const Statement = [
        ...policy.Statement,
        { Effect: 'Deny', Action: [needed, substitute], Resource: 'arn:aws:s3:::*' },
      ];
      open(time, { credentials: await s3.store.createUser({ ...policy, Statement }) });
      await assert.rejects(read('file'), { code: 'storageDenied', message: new RegExp(`permission ${needed}\\.`) });
    }
  });

  it('rejects a time that it cannot parse', async () => {
    await assert.rejects(storage().list(`s3://${bucket}~2026-13-01T00-00-00Z/nats`), { code: 'invalidOption' });
  });
});

describe('reading Garage as of a time', () => {
  const s3 = useObjectStore(startGarage);

  it('explains that the service keeps no versions', async () => {
    const expected = { code: 'storageUnavailable', message: /the service does not keep versions/ };
    await assert.rejects(storage().list(withAsOf(await s3.newLocation(), Date.now())), expected);
  });
});
