import assert from 'node:assert/strict';
import { basename } from 'node:path';
import type { BackupListing, BackupResult, CopyBackupResult } from '../../../src/engine';
import { parseSetFolderTime } from '../../../src/engine/backupSet/layout/layout';
import { eventually } from '../../support/eventually';
import { natsServerPath } from '../../support/servers/tools';
import { useArchiveMock } from '../../support/storage/archiveMock';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore, type S3Server } from '../../support/storage/s3Server';
import { useS3Tool } from '../../support/storage/useS3Tool';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';

const prune = ['prune', '--keep-last', '1', '--yes'];
const restore = ['restore', '--yes'];

describe('the command-line tool with sets in an archive storage class', () => {
  const s3 = useObjectStore(startMinio);
  const mock = useArchiveMock(s3);
  const tool = useS3Tool(Object.create(s3, { endpoint: { get: () => mock.proxy.endpoint } }) as S3Server);
  let location = '';
  beforeEach(async () => void (location = await s3.newLocation()));
  afterEach(() => deleteStream(tool.url(), 'KV_settings').catch(() => undefined));

  async function backUp(count = 1, ...flags: string[]) {
    await withClient(tool.url(), async (nc) => {
      const bucket = await nc.jetstream().views.kv('settings');
      for (let index = 0; index < count; index++) await bucket.put(`key${index}`, 'value');
    });
    const { directory = '', streams } = await tool.succeed<BackupResult>(location, ['backup', ...flags]);
    return { ...streams[0], set: directory };
  }

  /** Runs a command that must explain how to thaw, and must report no damage. */
  async function assertAsksToThaw(args: string[], expectedCode: number): Promise<void> {
    const { code, out, log } = await tool.run(location, args, { isLogged: true });
    assert.match(out, /aws s3api restore-object/);
    assert.doesNotMatch(out + log, /damaged/);
    assert.equal(code, expectedCode, out);
  }

  async function assertRestores(...source: string[]): Promise<void> {
    const state = await readStream(tool.url(), 'KV_settings');
    await deleteStream(tool.url(), 'KV_settings');
    await tool.succeed(location, [...restore, ...source]);
    assert.deepEqual(await readStream(tool.url(), 'KV_settings'), state);
  }

  async function listConditions(): Promise<string[]> {
    const { sets, unreadableSets } = await tool.succeed<BackupListing>(location, ['list']);
    const unreadable = unreadableSets.map((set) => [set.directory, set.isArchived ? 'archived' : 'damaged']);
    return [...sets.map((set) => [set.directory, set.condition]), ...unreadable].sort().map(([, state = '']) => state);
  }

  it("warns if the target's copy of an older set that a stream needs is archived, and fails if it is incomplete", async () => {
    await withClient(tool.url(), (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
    try {
      const { set: old } = await backUp();
      const target = await s3.newLocation();
      const { directory } = await tool.succeed<CopyBackupResult>(location, ['copy', basename(old), target]);
      mock.archive(directory);
      await backUp(1, '--stream', 'KV_settings');
      await assertAsksToThaw(['copy', 'latest', target], 0);

      await s3.delete(`${directory}/${(await s3.keys(directory)).findLast((key) => key.endsWith('.s2'))}`);
      assert.equal((await tool.run(location, ['copy', 'latest', target])).code, 1);
    } finally {
      await deleteStream(tool.url(), 'OTHER');
    }
  });

  it('is complete without an archived set whose streams have later backups or are excluded', async () => {
    await withClient(tool.url(), (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
    try {
      const { set: old } = await backUp();
      // The name of an archived set shows its time only to the second.
      await eventually(() => assert.ok(Date.now() >= parseSetFolderTime(basename(old)) + 1000));
      await backUp(1, '--stream', 'KV_settings');
      mock.archive(old);
      const { out } = await tool.run(location, ['copy', 'latest', await s3.newLocation()]);
      const { extraSets } = (JSON.parse(out) as { result: CopyBackupResult }).result;
      assert.deepEqual(
        extraSets?.map(({ source, streams, error }) => [source, streams, error?.code]),
        [[old, ['OTHER'], 'archived']],
      );
      await tool.succeed(location, ['copy', 'latest', await s3.newLocation(), '--exclude', 'OTHER']);
    } finally {
      await deleteStream(tool.url(), 'OTHER');
    }
  });

  it('only warns if the target already has the needed set whose manifest is archived', async () => {
    await withClient(tool.url(), (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
    try {
      const { set: old } = await backUp();
      await backUp(1, '--stream', 'KV_settings');
      const line = ['copy', 'latest', await s3.newLocation()];
      await tool.succeed(location, line);
      mock.archive(old);
      await assertAsksToThaw(line, 0);
    } finally {
      await deleteStream(tool.url(), 'OTHER');
    }
  });

  it('is incomplete if a set that was copied for one stream needs an archived base for another', async () => {
    const publish = (count: number) =>
      withClient(tool.url(), async (nc) => {
        for (let index = 0; index < count; index++) await nc.jetstream().publish('OTHER', crypto.randomUUID());
      });
    await withClient(tool.url(), (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
    try {
      await publish(40);
      const { directory: base = '' } = await tool.succeed<BackupResult>(location, ['backup', '--incremental']);
      await publish(1);
      await backUp(40, '--incremental');
      assert.ok((await backUp(1, '--incremental', '--stream', 'KV_settings')).increment);
      mock.archive(base);
      const line = ['copy', 'latest', await s3.newLocation()];
      await assertAsksToThaw(line, 3);
      await assertAsksToThaw(line, 3);
    } finally {
      await deleteStream(tool.url(), 'OTHER');
    }
  });

  const extents = {
    'every object': (set: string) => set,
    'only the archives': (set: string) => new RegExp(`/${basename(set)}/.*\\.s2$`),
  };
  for (const [title, objectsOf] of Object.entries(extents)) {
    describe(`if that applies to ${title}`, () => {
      it('works with the other sets of the location', async () => {
        const { set: old } = await backUp();
        mock.archive(objectsOf(old));
        const { set: replaced } = await backUp();
        await backUp();
        assert.deepEqual(await listConditions(), ['archived', 'good', 'good']);
        await assertAsksToThaw(['list'], 0);
        await assertAsksToThaw(['verify', old], 1);
        await tool.succeed(location, ['status']);
        await assertRestores();
        await tool.succeed(location, prune);
        assert.deepEqual(await s3.keys(replaced), []);
      });

      it('reports it if copy latest cannot copy an older set that a stream needs', async () => {
        await withClient(tool.url(), (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
        try {
          const { set: old } = await backUp();
          const { set: newest } = await backUp(1, '--stream', 'KV_settings');
          await tool.succeed(location, ['list']);
          mock.archive(objectsOf(old));
          const target = await s3.newLocation();
          await assertAsksToThaw(['copy', 'latest', target], 3);
          assert.deepEqual(
            (await tool.intactSets(target)).map((set) => basename(set)),
            [basename(newest)],
          );
        } finally {
          await deleteStream(tool.url(), 'OTHER');
        }
      });

      it('gives the same results if the index has the archived sets', async () => {
        const sets: string[] = [];
        for (let count = 0; count < 8; count++) sets.push((await backUp()).set);
        await tool.succeed(location, ['list']);
        assert.ok((await s3.keys(location)).includes('prod/.catalog/index.gz'));
        for (const set of [sets[0]!, sets[7]!]) mock.archive(objectsOf(set));
        const restoreIndex = await tool.snapshot(location);
        await assertAsksToThaw(['status'], 3);
        await restoreIndex();
        await tool.succeed(location, prune);
        assert.deepEqual((await tool.intactSets(location)).slice(-2), sets.slice(-2));
      });

      it('keeps the last ready set while newer ones are archived', async () => {
        const sets = [(await backUp()).set, (await backUp()).set, (await backUp()).set];
        mock.archive(objectsOf(sets[2]!));
        await assertAsksToThaw(['status'], 3);
        await assertAsksToThaw(['status', '--max-age', '1s'], 6);
        await tool.succeed(location, [...prune, '--rehash']);
        await tool.succeed(location, prune);
        assert.deepEqual(await tool.intactSets(location), sets.slice(1));
        mock.thaw(sets[2]!);
        await tool.succeed(location, prune);
        assert.deepEqual(await tool.intactSets(location), sets.slice(2));
      });

      it('neither restores nor continues a chain whose base is archived', async () => {
        const { set: base } = await backUp(40, '--incremental');
        const { set: latest, increment: saved } = await backUp(1, '--incremental');
        assert.ok(saved);
        mock.archive(objectsOf(base));
        await assertAsksToThaw(['verify'], 1);
        await assertAsksToThaw(['drill', '--server-binary', natsServerPath(tool.version)], 1);
        await assertAsksToThaw(['copy', basename(latest), await s3.newLocation()], 1);
        assert.deepEqual(await listConditions(), ['archived', 'archived']);
        await assertAsksToThaw(['list'], 0);
        await assertAsksToThaw(['status'], 3);
        await assertAsksToThaw([...restore, '--stream', 'KV_settings', '--rename-to', 'KV_other'], 1);
        const { increment, fullBecause } = await backUp(1, '--incremental');
        assert.equal(increment, undefined);
        assert.match(fullBecause ?? '', /archive storage class/);
        mock.thaw(base);
        assert.deepEqual(await listConditions(), ['good', 'good', 'good']);
        await tool.succeed(location, ['verify', latest]);
      });

      it('reads a location whose sets are all archived after a thaw, even if listings hide it', async () => {
        const { set } = await backUp();
        mock.archive(objectsOf(set));
        await assertAsksToThaw(['status'], 3);
        await assertAsksToThaw([...restore, '--stream', 'KV_settings', '--rename-to', 'KV_other'], 1);
        mock.thaw(set);
        await tool.succeed(location, ['status']);
        assert.deepEqual(await listConditions(), ['good']);
        mock.restoreStatus = 'ignored';
        await tool.succeed(location, ['verify']);
        await assertRestores();
        await assertRestores(set);
        await tool.succeed(location, ['copy', basename(set), await s3.newLocation()]);
      });
    });
  }

  it('works if a lifecycle rule has archived the whole location, with or without its catalog and index', async () => {
    for (let count = 0; count < 10; count++) await backUp();
    const keys = await s3.keys(location);
    assert.ok(
      keys.some((key) => /index/.test(key)),
      keys.join(),
    );
    for (const isCatalog of [false, true]) {
      for (const key of keys) if (key.includes('.catalog/') === isCatalog) mock.archive(`${location}/${key}`);
      await assertAsksToThaw(['status'], 3);
      await assertAsksToThaw([...restore, '--stream', 'KV_settings', '--rename-to', 'KV_other'], 1);
      assert.deepEqual(await listConditions(), Array(10).fill('archived'));
    }
    await backUp();
    await tool.succeed(location, ['status']);
    await tool.succeed(location, prune);
    await assertRestores();
  });
});
