import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { checkFiles } from '../../../../src/engine/backupSet/check/checkFiles';
import { readManifest } from '../../../../src/engine/backupSet/manifest/manifestFile';
import { createSet } from '../../../../src/engine/backupSet/write/writeSet';
import { canMount, withFullDisk } from '../../../support/disk/fullDisk';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildManifestContent, startSampleSet, startedAt, writeStreamData } from '../sampleSet';

const finalName = '2026-11-23T12-00-00Z';

describe('createSet', () => {
  const temp = useTempDir();
  const finalPath = () => temp('backups', 'local', finalName);

  it('writes to a partial folder and gives it the final name when the set is finished', async () => {
    const set = await startSampleSet(temp('backups'), ['ORDERS', 'a:b']);
    await set.writeConfiguration('ORDERS', { name: 'ORDERS' }, [{ durable_name: 'NEW' }, { name: 'x|y' }]);
    await set.writeConfiguration('a:b', { name: 'a:b' }, []);
    await writeStreamData(set, 'ORDERS');
    await writeStreamData(set, 'a:b', 'v2');
    assert.deepEqual(readdirSync(temp('backups', 'local')), [relative(temp('backups', 'local'), set.path)]);
    assert.match(basename(set.path), /^2026-11-23T12-00-00Z\.partial-[0-9a-f]{8}$/);

    assert.equal(await set.finish(buildManifestContent(['ORDERS', 'a:b'])), finalPath());
    assert.deepEqual(readdirSync(temp('backups', 'local')), [finalName]);
    assert.deepEqual(listFiles(finalPath()), [
      '.gitattributes',
      '.gitignore',
      'config/stream_ORDERS.json',
      'config/stream_ORDERS_consumer_NEW.json',
      'config/stream_ORDERS_consumer_x%7Cy.json',
      'config/stream_a%3Ab.json',
      'data/ORDERS/backup.json',
      'data/ORDERS/stream.tar.s2',
      'data/a%3Ab/backup.json',
      'data/a%3Ab/stream.arc.s2',
      'manifest.json',
    ]);
    assert.equal(readFileSync(join(finalPath(), '.gitignore'), 'utf8'), '*\n');
  });

  it('lists every file in the manifest with its size and SHA-256', async () => {
    const set = await startSampleSet(temp('backups'), ['ORDERS']);
    await set.writeConfiguration('ORDERS', { name: 'ORDERS' }, [{ durable_name: 'NEW' }]);
    await writeStreamData(set, 'ORDERS');
    const { files, streams } = await readManifest(await set.finish(buildManifestContent(['ORDERS'])));
    assert.equal(streams[0]?.folder, 'ORDERS');
    const expected = listFiles(finalPath()).filter((path) => path !== 'manifest.json' && !path.startsWith('.git'));
    assert.deepEqual(files.map(({ path }) => path).sort(), expected);
    for (const { path, size, sha256 } of files) {
      const bytes = readFileSync(join(finalPath(), path));
      assert.deepEqual({ size, sha256 }, { size: bytes.length, sha256: sha256Of(bytes) });
    }
  });

  if (process.platform !== 'win32') {
    it('makes files and folders accessible only to the user', async () => {
      const set = await startSampleSet(temp('backups'), ['ORDERS']);
      await set.writeConfiguration('ORDERS', { name: 'ORDERS' }, []);
      await writeStreamData(set, 'ORDERS');
      await set.finish(buildManifestContent(['ORDERS']));
      for (const path of readdirSync(temp('backups'), { recursive: true, encoding: 'utf8' })) {
        const stats = statSync(temp('backups', path));
        assert.equal((stats.mode & 0o777).toString(8), stats.isDirectory() ? '700' : '600', path);
      }
      assert.equal(statSync(temp('backups')).mode & 0o777, 0o700);
    });
  }

  it('does not overwrite an existing set, empty folder or file with the same name', async () => {
    mkdirSync(finalPath(), { recursive: true });
    writeFileSync(`${finalPath()}-2`, 'mine');
    mkdirSync(`${finalPath()}-3`);
    writeFileSync(join(`${finalPath()}-3`, 'mine'), 'mine');
    const set = await startSampleSet(temp('backups'), ['ORDERS']);
    await writeStreamData(set, 'ORDERS');
    assert.equal(await set.finish(buildManifestContent(['ORDERS'])), `${finalPath()}-4`);
    assert.deepEqual(readdirSync(finalPath()), []);
    assert.equal(readFileSync(`${finalPath()}-2`, 'utf8'), 'mine');
    assert.deepEqual(readdirSync(`${finalPath()}-3`), ['mine']);
  });

  it('gives distinct names to two sets started in the same second', async () => {
    const sets = await Promise.all([startSampleSet(temp('backups'), ['A']), startSampleSet(temp('backups'), ['A'])]);
    const paths = await Promise.all(
      sets.map(async (set) => {
        await writeStreamData(set, 'A');
        return await set.finish(buildManifestContent(['A']));
      }),
    );
    assert.deepEqual(paths.sort(), [finalPath(), `${finalPath()}-2`]);
    for (const path of paths) assert.equal((await readManifest(path)).files.length, 2);
  });

  it('removes only the folders that it created when the set is discarded', async () => {
    const created = await startSampleSet(temp('new', 'backups'), ['A']);
    await writeStreamData(created, 'A');
    await created.discard();
    assert.deepEqual(readdirSync(temp()), []);

    mkdirSync(temp('backups', 'local'), { recursive: true });
    const other = await startSampleSet(temp('backups'), ['A']);
    await other.discard();
    await other.discard();
    assert.deepEqual(readdirSync(temp('backups')), ['local']);
    assert.deepEqual(readdirSync(temp('backups', 'local')), []);
  });

  it('removes the folder of a discarded or failed stream', async () => {
    const set = await startSampleSet(temp('backups'), ['A', 'B', 'C']);
    for (const stream of ['A', 'B', 'C']) await writeStreamData(set, stream);
    await set.discardStream('B');
    const path = await set.finish(buildManifestContent(['A', 'B', 'C'], { B: 'failed', C: 'failed' }));
    assert.deepEqual(readdirSync(join(path, 'data')), ['A']);
    const manifest = await readManifest(path);
    assert.deepEqual(
      manifest.files.map((file) => file.path),
      ['data/A/backup.json', 'data/A/stream.tar.s2'],
    );
    assert.deepEqual(
      manifest.streams.map(({ name, outcome, folder, error }) => ({ name, outcome, folder, code: error?.code })),
      [
        { name: 'A', outcome: 'backedUp', folder: 'A', code: undefined },
        { name: 'B', outcome: 'failed', folder: undefined, code: 'stalled' },
        { name: 'C', outcome: 'failed', folder: undefined, code: 'stalled' },
      ],
    );
  });

  if (canMount()) {
    it('finishes an intact set even if the folder of a failed stream cannot be removed', async () => {
      const set = await startSampleSet(temp('backups'), ['A', 'B', 'C']);
      await set.writeConfiguration('A', { name: 'A' }, []);
      for (const stream of ['A', 'B', 'C']) await writeStreamData(set, stream);
      const partialPath = set.path;
      await withFullDisk(join(partialPath, 'data', 'B', 'held'), 1, async () => {
        await set.discardStream('B');
        const path = await set.finish(buildManifestContent(['A', 'B', 'C'], { B: 'failed' }));
        assert.equal(path, finalPath());
        assert.deepEqual(readdirSync(join(path, 'data')).sort(), ['A', 'C']);
        assert.deepEqual(await checkFiles(path, await readManifest(path)), []);
        assert.ok(
          existsSync(partialPath),
          'the folder that could not be removed is kept, so that it can be offered for removal',
        );
      });
    });
  } else {
    console.log(
      '    (skipped the test of a folder that cannot be removed: this machine does not allow mounting a small file system)',
    );
  }

  it('omits the data folder if no stream has data', async () => {
    const set = await startSampleSet(temp('backups'), ['A']);
    await set.writeConfiguration('A', { name: 'A' }, []);
    await set.createStreamFolder('A');
    const path = await set.finish(buildManifestContent(['A'], { A: 'configurationOnly' }));
    assert.deepEqual(readdirSync(path).sort(), ['.gitattributes', '.gitignore', 'config', 'manifest.json']);
  });

  it('rejects a stream marked as backed up if its files were not added', async () => {
    const set = await startSampleSet(temp('backups'), ['A']);
    await set.createStreamFolder('A');
    await assert.rejects(set.finish(buildManifestContent(['A'])), { code: 'internal' });
    assert.ok(!existsSync(finalPath()));
    await set.discard();
    assert.ok(!existsSync(temp('backups')));
  });

  it('fails with an error that names the path if the backup folder is a file', async () => {
    writeFileSync(temp('file'), '');
    const blocked = createSet({ backupFolder: temp('file'), context: 'local', startedAt, streams: [] });
    await assert.rejects(blocked, (error: Error & { code: string }) => {
      assert.equal(error.code, 'fileAccess');
      assert.ok(error.message.includes(temp('file')));
      return true;
    });
  });
});

function listFiles(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)).replaceAll('\\', '/'))
    .sort();
}

function sha256Of(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}
