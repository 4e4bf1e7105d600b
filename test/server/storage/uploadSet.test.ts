import assert from 'node:assert/strict';
import { readdirSync, readFileSync, renameSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { copySet, verifyBackup, type BackupRequest } from '../../../src/engine';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { removeLeftovers } from '../../../src/engine/jobs/sets/removeLeftovers';
import { flipBit } from '../../support/disk/flipBit';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, createContext, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { refuseDeletes, useFaultyProxy, type FaultHook } from '../../support/storage/faultyProxy';
import { useS3Server } from '../../support/storage/s3Server';
import { withClient } from '../../support/streams/sampleStreams';

describe('writing a set to a bucket', () => {
  const folder = useTempDir();
  const s3 = useS3Server();
  const proxy = useFaultyProxy(s3);
  const never = new AbortController().signal;
  let server: NatsServer;
  let location: string;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await withClient(server.url, async (connection, jsm) => {
      for (const name of ['A', 'B']) {
        await jsm.streams.add({ name });
        await connection.jetstream().publish(name, Buffer.from(`message of ${name}`));
      }
    });
  });
  after(() => server.stop());
  beforeEach(async () => {
    location = await s3.newLocation();
    s3.useSettings({ endpoint: proxy().endpoint });
  });

  const backUp = async (target = location, extra: Partial<BackupRequest> = {}, signal = never) =>
    (await runBackup(backupRequest(plainSettings(server.url), target, extra), signal)).result;
  const backUpSet = async (target = location) => (await backUp(target)).directory ?? assert.fail('no set was kept');
  const copy = async (source: string, target: string) =>
    (await finishRun((ctx) => copySet({ source, target, acceptsExistingCopy: true }, ctx))).result;
  const isIntact = async (source: string) =>
    (await finishRun((ctx) => verifyBackup({ source, parallel: 1 }, ctx))).result.whole;
  const manifests = async () => (await s3.keys(location)).filter((key) => key.endsWith('/manifest.json'));
  const onPut =
    (pattern: RegExp, hook: FaultHook): FaultHook =>
    (request) =>
      request.method === 'PUT' && pattern.test(request.key) ? hook(request) : undefined;
  const readFiles = (set: string) =>
    readdirSync(set, { recursive: true, encoding: 'utf8' })
      .filter((path) => statSync(join(set, path)).isFile())
      .sort()
      .map((path) => [path, readFileSync(join(set, path))]);

  describe('with a backup', () => {
    it('stores the marker first and the manifest after every file, and deletes nothing @quick', async () => {
      const set = await backUpSet();
      assert.match(basename(set), /^[\dT-]+Z-\d{9}$/);
      const writes = proxy().requests.filter(({ method }) => method === 'PUT' || method === 'DELETE');
      const names = writes.map(({ method, key }) => `${method} ${basename(key)}`);
      assert.deepEqual([names[0], ...names.slice(-2)], ['PUT .upload.json', 'PUT manifest.json', 'PUT .upload.json']);
      assert.ok(names.every((name) => name.startsWith('PUT')));
      assert.ok(await isIntact(set));
    });

    it('frees the temporary file of an archive before the set is finished', async () => {
      const previous = process.env['TMPDIR'];
      process.env['TMPDIR'] = folder();
      try {
        const listArchives = () => readdirSync(folder(), { recursive: true }).filter((path) => path.includes('.s2'));
        const counts: number[] = [];
        proxy().inject(onPut(/\.s2$|manifest/, () => void counts.push(listArchives().length)));
        await backUpSet();
        assert.deepEqual([counts[0] !== 0, counts.at(-1), readdirSync(folder())], [true, 0, []]);
      } finally {
        if (previous === undefined) delete process.env['TMPDIR'];
        else process.env['TMPDIR'] = previous;
      }
    });

    it('keeps the other streams, and no object of a stream whose upload failed @quick', async () => {
      let resolve: () => void;
      const isFirstStored = new Promise<void>((each) => (resolve = each));
      let filesOfA = 0;
      proxy().inject(async ({ method, key }) => {
        if (method !== 'PUT') return undefined;
        if (key.includes('data/A/') && ++filesOfA === 2) resolve();
        return key.endsWith('data/B/backup.json') ? await isFirstStored.then(() => 'denied' as const) : undefined;
      });
      const { directory = '', streams } = await backUp();
      assert.deepEqual(
        streams.map(({ outcome, error }) => [outcome, error?.code]),
        [
          ['backedUp', undefined],
          ['failed', 'storageDenied'],
        ],
      );
      assert.deepEqual(await s3.keys(`${directory}/data/B`), []);
      assert.ok(await isIntact(directory));
    });

    for (const trigger of ['.gitattributes', 'manifest.json']) {
      it(`fails and leaves no set if an object disappears while ${trigger} is stored`, async () => {
        const deleteObject: FaultHook = async ({ key }) =>
          void (await s3.delete(`s3://backups/${key.replace(trigger, 'data/A/backup.json')}`));
        proxy().inject(onPut(new RegExp(`/${trigger}$`), deleteObject));
        await assert.rejects(backUp(), { code: 'changedMeanwhile', message: /data\/A\/backup.json is missing/ });
        assert.deepEqual(await s3.keys(location), []);
      });
    }

    it('removes its objects after a cancellation @quick', async () => {
      const controller = new AbortController();
      proxy().inject(onPut(/\.s2$/, () => (controller.abort(), 'stall')));
      const { directory, streams } = await backUp(location, { keepPartial: false }, controller.signal);
      assert.deepEqual([directory, streams.map(({ outcome }) => outcome)], [undefined, ['cancelled', 'cancelled']]);
      assert.deepEqual(await s3.keys(location), []);
    });

    it('reports a cancellation during the last step as canceled streams', async () => {
      const controller = new AbortController();
      proxy().inject(onPut(/\.gitignore$/, () => (controller.abort(), 'stall')));
      const { directory, streams } = await backUp(location, { keepPartial: false }, controller.signal);
      assert.deepEqual([directory, streams.map(({ outcome }) => outcome)], [undefined, ['cancelled', 'cancelled']]);
      assert.deepEqual(await manifests(), []);
    });

    it('keeps the uploaded streams after a cancellation during the last step with keepPartial', async () => {
      const controller = new AbortController();
      proxy().inject(onPut(/\.gitattributes$/, () => void controller.abort()));
      const { directory } = await backUp(location, { keepPartial: true }, controller.signal);
      assert.ok(await isIntact(directory ?? assert.fail('no set was kept')));
    });

    it('keeps the other streams if the objects of a failed stream cannot be deleted', async () => {
      let resolve: () => void;
      const isFirstStored = new Promise<void>((each) => (resolve = each));
      const fileCounts = { A: 0, B: 0 };
      proxy().inject(async ({ method, key }) => {
        if (method !== 'PUT') return method === 'DELETE' ? 'denied' : undefined;
        if (key.includes('data/A/') && ++fileCounts.A === 2) resolve();
        if (key.includes('data/B/') && ++fileCounts.B >= 2) return await isFirstStored.then(() => 'denied' as const);
        return undefined;
      });
      const { directory, streams } = await backUp();
      assert.deepEqual(
        streams.map(({ outcome }) => outcome),
        ['backedUp', 'failed'],
      );
      assert.equal((await s3.keys(`${directory}/data/B`)).length, 1);
      assert.ok(await isIntact(`${directory}/data/A`));
      assert.equal((await readCatalog(location, 'test')).histories.get('A')?.latest?.set.directory, directory);
    });
  });

  describe('with a copy', () => {
    it('keeps every byte from a folder through two buckets to a folder', async () => {
      const original = await backUpSet(folder('first'));
      const second = await copy((await copy(original, location)).directory, await s3.newLocation());
      const { directory } = await copy(second.directory, folder('last'));
      assert.equal(directory, folder('last', 'test', basename(original)));
      assert.deepEqual(readFiles(directory), readFiles(original));
    });

    it('completes an interrupted copy, and then verifies it instead of replacing it', async () => {
      const original = await backUpSet(folder());
      proxy().inject(onPut(/data\/B\//, () => 'denied'));
      await assert.rejects(copy(original, location), { code: 'storageDenied' });
      assert.deepEqual(await manifests(), []);
      proxy().inject(refuseDeletes);
      const { directory } = await copy(original, location);
      assert.equal((await copy(original, location)).wasAlreadyCopied, true);
      await s3.put(`${directory}/data/A/backup.json`, '{}');
      await assert.rejects(copy(original, location), /not an intact copy/);
    });

    it('copies a set again after its first copy was deleted', async () => {
      const original = await backUpSet(folder());
      const { directory } = await copy(original, location);
      for (const key of await s3.keys(directory)) await s3.delete(`${directory}/${key}`);
      assert.ok(await isIntact((await copy(original, location)).directory));
    });

    it('does not complete the copy of a damaged set', async () => {
      const original = await backUpSet(folder());
      flipBit(original, 'A');
      await assert.rejects(copy(original, location), { code: 'archiveMismatch' });
      assert.deepEqual(await manifests(), []);
    });

    it('rejects an added object whose name would lead out of the copy on Windows', async () => {
      const original = await backUpSet();
      await s3.put(`${original}/note.txt`, 'text');
      // SeaweedFS replaces backslashes in keys, but Amazon S3 keeps them.
      const rename = (body: Buffer) => Buffer.from(String(body).replace('note.txt', 'x%5C..%5C..%5Cnote.txt'));
      proxy().inject(({ key }) => (key === '' ? (reply) => ({ ...reply, body: rename(reply.body) }) : undefined));
      await assert.rejects(copy(original, folder('copies')), /has a backslash in its name/);
    });

    it('accepts a configuration file with converted line endings between two buckets', async () => {
      const original = await backUpSet();
      const path = `${original}/${(await s3.keys(original)).find((key) => key.startsWith('config/'))}`;
      await s3.put(path, String(await s3.get(path)).replaceAll('\n', '\r\n'));
      assert.ok(await isIntact((await copy(original, await s3.newLocation())).directory));
    });

    for (const [step, pattern] of Object.entries({
      'first write': /./,
      'first archive': /\.s2$/,
      manifest: /manifest/,
    })) {
      it(`keeps one set intact if another of the same name is copied before its ${step}`, async () => {
        const first = await backUpSet(folder('first'));
        const other = await backUpSet(folder('second'));
        const second = join(dirname(other), basename(first));
        renameSync(other, second);
        const tryToCopy = (set: string) =>
          copy(set, location).then(
            () => [set],
            () => [],
          );
        let concurrent: Promise<string[]> | undefined;
        proxy().inject(
          onPut(pattern, async () => void (concurrent === undefined && (await (concurrent = tryToCopy(second))))),
        );
        const copied = [...(await tryToCopy(first)), ...((await concurrent) ?? [])];
        assert.equal(copied.length, 1);
        const { directory } = await copy(`${location}/test/${basename(first)}`, folder('back'));
        assert.deepEqual(readFiles(directory), readFiles(copied[0] ?? ''));
      });
    }

    it('does not write into a prefix that another tool is filling', async () => {
      const original = await backUpSet(folder());
      await s3.put(`${location}/test/${basename(original)}/data/A/backup.json`, 'theirs');
      await assert.rejects(copy(original, location), /another tool may be copying/);
      assert.equal((await s3.keys(location)).length, 1);
    });
  });

  it('keeps an abandoned upload that was completed while another one was removed', async () => {
    const sets = [await backUpSet(folder()), await backUpSet(folder())];
    proxy().inject(onPut(/manifest/, () => 'denied'));
    for (const set of sets) await assert.rejects(copy(set, location), { code: 'storageDenied' });
    let resumed: ReturnType<typeof copy> | undefined;
    proxy().inject(async ({ method }) => {
      if (method === 'DELETE' && resumed === undefined) await (resumed = copy(sets[1] ?? '', location));
      return undefined;
    });
    proxy().dateShiftMs = 25 * 3_600_000;
    await removeLeftovers(`${location}/test`, createContext());
    assert.deepEqual(await manifests(), [`test/${basename((await resumed)?.directory ?? '')}/manifest.json`]);
  });

  it('removes the claim of a copy that failed before it wrote its marker, after 24 hours', async () => {
    const set = await backUpSet(folder());
    proxy().inject(onPut(/\.upload\.json$/, () => 'denied'));
    await assert.rejects(copy(set, location), { code: 'storageDenied' });
    proxy().inject();
    for (const [hours, objectCount] of [
      [23.9, 1],
      [24.1, 0],
    ] as const) {
      proxy().dateShiftMs = hours * 3_600_000;
      await removeLeftovers(`${location}/test`, createContext());
      assert.equal((await s3.keys(location)).length, objectCount);
    }
  });

  it('cleans up only its own unfinished uploads, after 24 hours by the clock of the store @quick', async () => {
    const complete = await backUpSet();
    const lostManifest = await backUpSet();
    await s3.delete(`${lostManifest}/manifest.json`);
    // Another tool has copied the marker of an unfinished set.
    const foreign = `${location}/test/2026-01-01T00-00-00Z`;
    const marker = String(await s3.get(`${complete}/.upload.json`));
    await s3.put(`${foreign}/.upload.json`, marker.replace('"complete"', '"incomplete"'));
    await s3.put(`${location}/test/2026-01-02T00-00-00Z/data/A/backup.json`, '{}');
    const kept = await s3.keys(location);
    proxy().inject(({ method, key }) => (method === 'DELETE' || key.endsWith('manifest.json') ? 'denied' : undefined));
    assert.equal((await backUp()).directory, undefined);
    proxy().inject();
    const withLeftover = await s3.keys(location);
    assert.ok(withLeftover.length > kept.length);
    for (const [hours, expected] of [
      [23.9, withLeftover],
      [24.1, kept],
    ] as const) {
      proxy().dateShiftMs = hours * 3_600_000;
      await removeLeftovers(`${location}/test`, createContext());
      assert.deepEqual(await s3.keys(location), expected);
    }
  });
});
