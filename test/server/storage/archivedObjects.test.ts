import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { withAsOf } from '../../../src/engine/storage/address';
import { storageOf } from '../../../src/engine/storage/storageOf';
import { useTempDir } from '../../support/disk/tempDir';
import { useArchiveMock } from '../../support/storage/archiveMock';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore } from '../../support/storage/s3Server';

const storage = () => storageOf('s3://any');

describe('objects in archive storage classes', () => {
  const s3 = useObjectStore(startMinio);
  const mock = useArchiveMock(s3);
  const local = useTempDir();
  const names = ['deep', 'glacier', 'instant', 'standard', 'thawed', 'thawing', 'tiered'];
  let root = '';
  const listArchived = async () =>
    (await storage().list(root)).files.filter(({ archived }) => archived).map(({ name }) => name);
  const statArchived = async () => {
    const files = await Promise.all(names.map((name) => storage().stat(`${root}/${name}`)));
    return files.filter((file) => file?.archived).map((file) => file?.name);
  };

  beforeEach(async () => {
    // What the engine learns about a service belongs to the bucket.
    root = await s3.newLocation(await s3.store.createBucket({ isVersioned: true }));
    s3.useSettings({ endpoint: mock.proxy.endpoint });
    for (const name of names) await s3.put(`${root}/${name}`, name);
    mock.archive(/\/(glacier|thaw\w+)$/);
    mock.archive(`${root}/deep`, 'DEEP_ARCHIVE');
    mock.archive(`${root}/instant`, 'GLACIER_IR');
    mock.archive(`${root}/tiered`, 'INTELLIGENT_TIERING');
    mock.thaw(`${root}/thawed`);
    mock.thaw(`${root}/thawing`, 'inProgress');
  });

  it('are reported as archived until they have been thawed', async () => {
    assert.deepEqual(await listArchived(), ['deep', 'glacier', 'thawing']);
    assert.deepEqual(await statArchived(), ['deep', 'glacier', 'thawing']);
    for (const name of ['instant', 'thawed']) assert.equal(String(await storage().read(`${root}/${name}`, 9)), name);
  });

  for (const support of ['ignored', 'rejected'] as const) {
    it(`are listed by their class, and stat detects a thaw, if a request for the restore status is ${support}`, async () => {
      mock.restoreStatus = support;
      assert.deepEqual(await listArchived(), ['deep', 'glacier', 'thawed', 'thawing']);
      assert.deepEqual(await statArchived(), ['deep', 'glacier', 'thawing']);
    });
  }

  it('fail to be read with the command that thaws them', async () => {
    const [, , bucket, prefix] = root.split('/');
    for (const [name, request] of Object.entries({ deep: 'Days=7', thawing: 'Days=7', tiered: "'\\{\\}'" })) {
      const command = `aws s3api restore-object --bucket ${bucket} --key ${prefix}/${name} --restore-request ${request}$`;
      const expected = { code: 'archived', message: new RegExp(`^Could not read ${root}/${name}: .*${command}`) };
      await assert.rejects(storage().read(`${root}/${name}`, 9), expected);
      await assert.rejects(storage().download(`${root}/${name}`, local('copy')), expected);
    }
    assert.deepEqual(readdirSync(local()), []);
  });

  it('are reported with their version when they are read as of a time', async () => {
    root = withAsOf(root, Date.now());
    assert.deepEqual(await listArchived(), ['deep', 'glacier', 'thawing']);
    await assert.rejects(storage().read(`${root}/deep`, 9), { code: 'archived', message: /--version-id [\w-]{36} / });
  });
});
