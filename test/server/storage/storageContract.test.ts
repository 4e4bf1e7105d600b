import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { listPrefixes } from '../../../src/engine/backupSet/location/s3/listPrefixes';
import { sha256Of } from '../../../src/engine/disk/privateFile';
import { testLocation } from '../../../src/engine/jobs/sets/testLocation';
import { isRemote, joinPath } from '../../../src/engine/storage/address';
import { storageOf } from '../../../src/engine/storage/storageOf';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { useTempDir } from '../../support/disk/tempDir';
import { startGarage } from '../../support/storage/garage';
import { minioKmsKey, startMinio } from '../../support/storage/minio';
import { useObjectStore, useS3Server } from '../../support/storage/s3Server';

const mebibyte = 1024 * 1024;
const awkwardNames = ['a b', 'a+b', '100%', '%2F', '%zz', 'é 日本 🙂', 'a&b=c;d', "#1 'x'", ' lead', '~$@,!()[]{}^`'];
if (process.platform !== 'win32') awkwardNames.push('<a>"?*|:', 'tab\there', 'line\nbreak', 'bell\u0007', 'trail ');

describe('local storage', () => {
  const folder = useTempDir();
  itBehavesAsStorage(() => Promise.resolve(folder('location')));
});

describe('S3 storage', () => {
  const s3 = useS3Server();
  itBehavesAsStorage(() => s3.newLocation());
});

describe('S3 storage on MinIO @full', () => {
  const s3 = useObjectStore(startMinio);
  itBehavesAsStorage(() => s3.newLocation());
});

describe('S3 storage on MinIO with versioning @full', () => {
  const s3 = useObjectStore(startMinio);
  itBehavesAsStorage(async () => s3.newLocation(await s3.store.createBucket({ isVersioned: true })));
});

describe('S3 storage on MinIO with SSE-KMS @full', () => {
  const s3 = useObjectStore(startMinio);
  beforeEach(() => s3.useSettings({ kmsKeyId: minioKmsKey }));
  itBehavesAsStorage(() => s3.newLocation());
});

describe('S3 storage on Garage @full', () => {
  const s3 = useObjectStore(startGarage);
  itBehavesAsStorage(() => s3.newLocation());
});

function itBehavesAsStorage(newLocation: () => Promise<string>): void {
  const local = useTempDir();
  let root = '';
  const at = (...names: string[]) => joinPath(root, ...names);
  const storage = () => storageOf(root);
  const writeAll = (names: string[]) => inParallel(names, 16, (name) => storage().write(at(name), name));
  const namesIn = async (folder: string, recursive = false) => {
    const { files, folders } = await storage().list(folder, { recursive });
    return { files: files.map(({ name }) => name), folders };
  };
  beforeEach(async () => void (root = await newLocation()));

  it('lists a missing folder as empty, with the current time', async () => {
    const { time, ...entries } = await storage().list(root);
    assert.deepEqual(entries, { files: [], folders: [] });
    assert.ok(Math.abs(time - Date.now()) < 600_000);
  });

  it('lists the files and folders of one folder, or all files below it', async () => {
    await writeAll(['set/b', 'set/a', 'set/data/x/y', 'set/config/z', 'set-2/c', 'set.txt']);
    assert.deepEqual(await namesIn(at('set')), { files: ['a', 'b'], folders: ['config', 'data'] });
    assert.deepEqual(await namesIn(at('set'), true), { files: ['a', 'b', 'config/z', 'data/x/y'], folders: [] });
  });

  it('replaces a file, and changes its version', async () => {
    await storage().write(at('file'), 'first');
    const before = await storage().stat(at('file'));
    await storage().write(at('file'), 'other');
    const after = await storage().stat(at('file'));
    assert.equal((await storage().read(at('file'), 5)).toString(), 'other');
    assert.notEqual(after?.version, before?.version);
    assert.deepEqual([after], (await storage().list(root)).files);
  });

  it('finds no file at a missing path, a folder or the start of a name', async () => {
    await writeAll(['folder/file']);
    for (const name of ['missing', 'folder', 'folder/fi']) {
      assert.equal(await storage().stat(at(name)), undefined);
      await assert.rejects(storage().read(at(name), 100), { code: 'fileAccess' });
    }
  });

  it('rejects a file that is larger than the limit', async () => {
    await writeAll(['12345']);
    await assert.rejects(storage().read(at('12345'), 4), { code: 'limitExceeded' });
  });

  for (const size of [0, 1, 8 * mebibyte, 8 * mebibyte + 1, 48 * mebibyte]) {
    it(`uploads and downloads ${size} bytes`, async () => {
      const content = randomBytes(size);
      writeFileSync(local('source'), content);
      const progress = [0];
      const uploaded = await storage().upload(local('source'), at('a', 'file'), {
        onProgress: (n) => progress.push(n),
      });
      const version = (await storage().stat(at('a', 'file')))?.version;
      assert.deepEqual(uploaded, { size, version, sha256: sha256Of(content) });
      assert.equal(progress.at(-1), size);
      const downloaded = await storage().download(at('a', 'file'), local('copy'));
      assert.deepEqual([downloaded.size, downloaded.sha256], [size, uploaded.sha256]);
      assert.ok(readFileSync(local('copy')).equals(content));
      if (process.platform !== 'win32') assert.equal(statSync(local('copy')).mode & 0o777, 0o600);
    });
  }

  it('leaves nothing behind after a failed or canceled transfer', async () => {
    await writeAll(['file']);
    mkdirSync(local('target'));
    writeFileSync(local('source'), 'content');
    const signal = AbortSignal.abort();
    await assert.rejects(storage().download(at('missing'), local('target', 'a')), { code: 'fileAccess' });
    await assert.rejects(storage().download(at('file'), local('target', 'b'), { signal }), { code: 'cancelled' });
    await assert.rejects(storage().upload(local('missing'), at('c')), { code: 'fileAccess' });
    await assert.rejects(storage().upload(local('source'), at('d'), { signal }), { code: 'cancelled' });
    assert.deepEqual([readdirSync(local('target')), (await namesIn(root)).files], [[], ['file']]);
  });

  it('removes only the named file or folder, and accepts a missing one @quick', async () => {
    await writeAll(['set/a', 'set/data/x/b', 'set-2/c', 'set.txt', 'file', 'file2']);
    for (let round = 0; round < 2; round++) {
      await storage().remove(at('file'));
      await storage().removeFolder(at('set'));
    }
    assert.deepEqual((await namesIn(root, true)).files, ['file2', 'set-2/c', 'set.txt']);
    // SeaweedFS keeps listing an emptied prefix for a while.
    if (!isRemote(root)) assert.deepEqual((await namesIn(root)).folders, ['set-2']);
  });

  it('keeps awkward names of files and folders', async () => {
    const paths = awkwardNames.map((name) => `${name}/${name}`);
    await writeAll(paths);
    assert.deepEqual((await namesIn(root)).folders, [...awkwardNames].sort());
    assert.deepEqual((await namesIn(root, true)).files, [...paths].sort());
    for (const name of awkwardNames) {
      assert.deepEqual((await namesIn(at(name))).files, [name]);
      assert.equal((await storage().stat(at(name, name)))?.name, name);
      assert.equal((await storage().read(at(name, name), 100)).toString(), `${name}/${name}`);
      await storage().removeFolder(at(name));
    }
    assert.deepEqual((await namesIn(root, true)).files, []);
  });

  it('lists and removes more than 1,000 files and folders', async () => {
    const names = Array.from({ length: 1100 }, (_, index) => `n +%${index}`).sort();
    const paths = names.flatMap((name) => [`${name}.json`, `${name}/file`]).sort();
    await writeAll(paths);
    assert.deepEqual(await namesIn(root), { files: names.map((name) => `${name}.json`).sort(), folders: names });
    assert.deepEqual((await namesIn(root, true)).files, paths);
    await storage().removeFolder(root);
    assert.deepEqual((await namesIn(root, true)).files, []);
  });

  it('removes only the named files, whatever their names, and accepts missing ones', async () => {
    const names = [...awkwardNames, 'a&amp;b', '&#65;', 'data/x/y'];
    await writeAll([...names, 'a&b', 'A', 'data/x/z'].map((name) => `set/${name}`));
    for (const removed of [[], [...names, 'missing'], names]) await storage().removeAll(at('set'), removed);
    assert.deepEqual((await namesIn(root, true)).files, ['set/A', 'set/a&b', 'set/data/x/z']);
  });

  it('continues a limited listing after any name, and removes more than 1,000 named files', async () => {
    const names = Array.from({ length: 1100 }, (_, index) => `n+%&${index}/file`).sort();
    await writeAll(names);
    const listAfter = async (after: string) => {
      const { files, continuesAfter } = await storage().list(root, { recursive: true, after, maxFiles: 10 });
      return { names: files.map(({ name }) => name), continuesAfter };
    };
    // A folder is always listed completely.
    const expect = (from: number, to?: number) =>
      isRemote(root)
        ? { names: names.slice(from, to), continuesAfter: to && names[to - 1] }
        : { names, continuesAfter: undefined };
    assert.deepEqual(await listAfter(''), expect(0, 1000));
    assert.deepEqual(await listAfter(names[999]!), expect(1000));
    assert.deepEqual(await listAfter(`${names[49]}~`), expect(50, 1050));
    assert.deepEqual(await listAfter('z'), expect(1100));
    await storage().removeAll(root, names.slice(1));
    assert.deepEqual((await namesIn(root, true)).files, names.slice(0, 1));
  });

  it('reports all files of each prefix that a scan covers, even if its name starts another name', async () => {
    const names = Array.from({ length: 180 }, (_, index) => [`s${100 + index}`, `s${100 + index}-1`]).flat();
    const files = ['a', 'data/b', 'z'];
    await writeAll(names.flatMap((name) => files.map((file) => `${name}/${file}`)));
    for (const requested of [names, ['s100'], ['s101'], ['s101-1', 's101', 's102']]) {
      const reported = new Set<string>();
      for await (const { filesByName } of listPrefixes(root, requested, {})) {
        for (const [name, found] of filesByName) assert.deepEqual([...found.keys()], files, name);
        for (const name of filesByName.keys()) reported.add(name);
      }
      assert.ok(reported.size >= Math.max(1, requested.length - 4), `${reported.size} prefixes`);
    }
  });

  it('passes the connection test, which leaves no file behind', async () => {
    assert.deepEqual(await testLocation(root), { canWrite: true, canDelete: true });
    assert.deepEqual((await namesIn(root, true)).files, []);
  });
}
