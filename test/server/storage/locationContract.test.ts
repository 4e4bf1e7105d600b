import assert from 'node:assert/strict';
import { basename, dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { checkFiles } from '../../../src/engine/backupSet/check/checkFiles';
import { detectSetChanges } from '../../../src/engine/backupSet/check/detectSetChanges';
import type { Leftover } from '../../../src/engine/backupSet/location/location';
import { locationOf } from '../../../src/engine/backupSet/location/locationOf';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { findBackups } from '../../../src/engine/backupSet/read/findBackups';
import { sha256Of } from '../../../src/engine/disk/privateFile';
import { toBackupError } from '../../../src/engine/errors';
import { copySet } from '../../../src/engine/jobs/sets/copySet/copySet';
import { joinPath, traitsOf } from '../../../src/engine/storage/address';
import { storageOf } from '../../../src/engine/storage/storageOf';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun } from '../../support/engine/engineRun';
import { startGarage } from '../../support/storage/garage';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore, useS3Server } from '../../support/storage/s3Server';
import { buildManifestContent, startedAt, writeStreamData } from '../../unit/backupSet/sampleSet';

describe('a location in a folder', () => {
  const folder = useTempDir();
  itBehavesAsLocation(() => Promise.resolve(folder('location')));
});

describe('a location in a bucket', () => {
  const s3 = useS3Server();
  itBehavesAsLocation(() => s3.newLocation());
});

describe('a location on MinIO with versioning @full', () => {
  const s3 = useObjectStore(startMinio);
  itBehavesAsLocation(async () => s3.newLocation(await s3.store.createBucket({ isVersioned: true })));
});

describe('a location on Garage @full', () => {
  const s3 = useObjectStore(startGarage);
  itBehavesAsLocation(() => s3.newLocation());
});

function itBehavesAsLocation(newLocation: () => Promise<string>): void {
  const archive = 'data/ORDERS/stream.tar.s2';
  let root = '';
  const location = () => locationOf(root);
  const contextFolder = () => joinPath(root, 'local');
  beforeEach(async () => void (root = await newLocation()));

  async function startSet() {
    const options = { backupFolder: root, context: 'local', startedAt, streams: ['ORDERS'] };
    const writer = await location().createSet(options, neverAborted);
    await writer.writeConfiguration('ORDERS', { name: 'ORDERS' }, []);
    await writeStreamData(writer, 'ORDERS');
    await writer.uploadStream?.('ORDERS', () => undefined);
    return writer;
  }
  const writeSet = async () => await (await startSet()).finish(buildManifestContent(['ORDERS']));
  const listFiles = async () => (await storageOf(root).list(root, { recursive: true })).files.map(({ name }) => name);

  async function listSets(): Promise<string[]> {
    const sets: string[] = [];
    for await (const { kind, path } of findBackups(root)) if (kind !== 'partial') sets.push(`${kind} ${path}`);
    return sets;
  }

  async function removeLeftovers(): Promise<Leftover[]> {
    const removed: Leftover[] = [];
    for await (const each of location().removeLeftovers(contextFolder(), {})) removed.push(each);
    return removed;
  }

  it('lists a set only after it is finished @quick', async () => {
    const writer = await startSet();
    const [unfinished = ''] = (await storageOf(root).list(contextFolder())).folders;
    assert.deepEqual(await listSets(), []);
    assert.equal(await location().isBeingWritten(joinPath(contextFolder(), unfinished)), true);
    const set = await writer.finish(buildManifestContent(['ORDERS']));
    assert.deepEqual(await listSets(), [`set ${set}`]);
    assert.deepEqual([await location().hasSet(set), await location().isBeingWritten(set)], [true, false]);
    assert.deepEqual([dirname(set), basename(set).slice(0, 20)], [contextFolder(), '2026-11-23T12-00-00Z']);
  });

  it('gives two sets of the same second different names', async () => {
    const sets = await Promise.all([writeSet(), writeSet()]);
    assert.deepEqual((await listSets()).sort(), sets.map((set) => `set ${set}`).sort());
    assert.notEqual(sets[0], sets[1]);
  });

  it('leaves no file of a discarded set', async () => {
    await (await startSet()).discard();
    assert.deepEqual(await listFiles(), []);
  });

  it('does not take a finished set or one in progress for a leftover', async () => {
    await writeSet();
    const writer = await startSet();
    const before = await listFiles();
    assert.deepEqual([await removeLeftovers(), await listFiles()], [[], before]);
    await writer.discard();
  });

  it('reports the size of every file that the manifest lists, and none as modified', async () => {
    const set = await writeSet();
    const states = await location().readFileStates(set);
    const { isModified } = await location().readWriteRecord(set, states);
    const { files } = await readManifest(set);
    assert.equal(files.length, 3);
    for (const file of files) {
      assert.deepEqual([states.get(file.path)?.size, isModified(file.path)], [file.size, false], file.path);
      await location().checkFile(set, file, {});
    }
  });

  it('detects a file that was later replaced with one of the same size', async () => {
    const set = await writeSet();
    const file = (await readManifest(set)).files.find(({ path }) => path === archive)!;
    // A folder tolerates two seconds between a file and its manifest.
    await delay(2100);
    await storageOf(set).write(joinPath(set, archive), 'x'.repeat(file.size));
    const { isModified } = await location().readWriteRecord(set, await location().readFileStates(set));
    assert.equal(isModified(archive), true);
    await assert.rejects(location().checkFile(set, file, {}), { code: 'archiveMismatch' });
  });

  it('distinguishes a truncated file from a missing one', async () => {
    const set = await writeSet();
    const file = (await readManifest(set)).files.find(({ path }) => path === archive)!;
    await storageOf(set).write(joinPath(set, archive), 'x');
    await assert.rejects(location().checkFile(set, file, {}), { code: 'archiveTruncated' });
    await storageOf(set).remove(joinPath(set, archive));
    await assert.rejects(location().checkFile(set, file, {}), { code: 'fileAccess' });
  });

  it('reports that a finished set has lost its manifest', async () => {
    const set = await writeSet();
    await storageOf(set).remove(joinPath(set, 'manifest.json'));
    assert.deepEqual([await location().hasLostManifest(set), await location().isChangeableSet(set)], [true, false]);
  });

  it('deletes every file of a set, and no other set @quick', async () => {
    const kept = await writeSet();
    const keptFiles = await listFiles();
    const set = await writeSet();
    await storageOf(set).write(joinPath(set, 'notes.txt'), 'added later');
    assert.equal(await location().isChangeableSet(set), true);
    await location().deleteSet(set, startedAt);
    assert.deepEqual([await location().hasSet(set), await listFiles()], [false, keptFiles]);
    assert.deepEqual([await listSets(), (await detectSetChanges(kept)).problems], [[`set ${kept}`], []]);
  });

  const localFolder = useTempDir();
  const copy = async (source: string, target: string, acceptsExistingCopy = false) =>
    await finishRun((ctx) => copySet({ source, target, acceptsExistingCopy }, ctx));

  async function damageArchive(set: string): Promise<void> {
    const { size } = (await storageOf(set).stat(joinPath(set, archive)))!;
    await storageOf(set).write(joinPath(set, archive), 'x'.repeat(size));
  }

  it('copies a set with an added file to a folder, back, and within its own kind', async () => {
    let set = await writeSet();
    await storageOf(set).write(joinPath(set, 'notes.txt'), 'added later');
    for (const target of [localFolder('export'), joinPath(root, 'import'), joinPath(root, 'sibling')]) {
      const directory = joinPath(target, 'local', basename(set));
      assert.equal(await locationOf(target).isTaken(directory), false);
      await copy(set, target);
      assert.deepEqual(await checkFiles(directory, await readManifest(directory)), []);
      const hash = await locationOf(target).hashFile(directory, { path: 'notes.txt', size: 11 }, neverAborted);
      assert.equal(hash, sha256Of(Buffer.from('added later')));
      await assert.rejects(copy(set, target), /already exists and was not replaced/);
      assert.equal((await copy(set, target, true)).result.wasAlreadyCopied, true);
      set = directory;
    }
  });

  it('leaves the path of a copy free if the source turns out to be damaged', async () => {
    const set = await writeSet();
    await damageArchive(set);
    for (const target of [localFolder('export'), joinPath(root, 'sibling')]) {
      await assert.rejects(copy(set, target), { code: 'archiveMismatch' });
      assert.equal(await locationOf(target).isTaken(joinPath(target, 'local', basename(set))), false);
    }
  });

  it('rejects an added name with a backslash unless it comes from this file system', () => {
    const check = () => location().assertCopyable(root, ['..\\notes.txt']);
    if (traitsOf(root).isOnDisk) assert.doesNotThrow(check);
    else assert.throws(check, /has a backslash in its name/);
  });

  it('excludes a second prune until the first has ended, if it has locks', async () => {
    await writeSet();
    const release = await location().lockForPruning(contextFolder(), {
      signal: neverAborted,
      onWait: () => assert.fail(),
    });
    assert.equal((await location().lockForPruning(contextFolder())) === undefined, traitsOf(root).hasLocks);
    await release!();
    await ((await location().lockForPruning(contextFolder())) ?? assert.fail('The lock was not released.'))();
  });

  it('hides the folder of the catalog from Git if it is on disk', async () => {
    await location().createCatalogFolder(contextFolder());
    assert.deepEqual(await listFiles(), traitsOf(root).isOnDisk ? ['local/.catalog/.gitignore'] : []);
  });

  it('reports a damaged file once when it rehashes a set, and never as intact', async () => {
    const set = await writeSet();
    await damageArchive(set);
    const manifest = await readManifest(set);
    const { files } = manifest;
    const check = async (some: typeof files) =>
      (await checkFiles(set, { files: some })).map(({ path, problem }) => ({ path, error: problem }));
    const rehash = { manifest, files, check, checkInWorker: () => check(files), signal: neverAborted };
    const { problems, intact } = await location().rehashFiles(set, rehash);
    assert.deepEqual(
      problems.map(({ path }) => path),
      [archive],
    );
    for (const { path } of files)
      assert.equal(intact?.has(path), traitsOf(root).hasLocks ? undefined : path !== archive);
  });

  it('either prevents the deletion of a set that is being read, or reports it to the reader', async () => {
    const set = await writeSet();
    const release = await location().lockForReading(joinPath(set, archive));
    await location().assertNotDeleted(set);
    const refusal = await location()
      .isChangeableSet(set)
      .then(() => undefined, toBackupError);
    if (refusal === undefined) {
      await location().deleteSet(set, startedAt);
      await assert.rejects(location().assertNotDeleted(set), { code: 'changedMeanwhile' });
    } else assert.match(refusal.message, /is being read/);
    await release();
    assert.equal(await location().isChangeableSet(set), refusal !== undefined);
  });
}
