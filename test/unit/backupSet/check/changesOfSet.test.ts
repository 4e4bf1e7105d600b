import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { detectSetChanges } from '../../../../src/engine/backupSet/check/detectSetChanges';
import { writeBackupJson } from '../../../../src/engine/backupSet/read/backupJson';
import { openArchiveFile } from '../../../../src/engine/backupSet/write/openArchiveFile';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildManifestContent, startSampleSet, writeStreamData } from '../sampleSet';

const archivePath = 'data/A/stream.tar.s2';

describe('detecting changes to a set without reading its archives', () => {
  const temp = useTempDir();

  async function createTestSet(): Promise<string> {
    const set = await startSampleSet(temp(), ['A', 'B']);
    for (const stream of ['A', 'B']) {
      await set.writeConfiguration(stream, { name: stream }, [{ durable_name: 'C' }]);
      await writeStreamData(set, stream);
    }
    return await set.finish(buildManifestContent(['A', 'B']));
  }

  /** Flips one bit of a file without changing its size, and sets its modification time one minute ahead. */
  function flipBit(file: string): void {
    const bytes = readFileSync(file);
    bytes[3]! ^= 1;
    writeFileSync(file, bytes);
    const later = new Date(Date.now() + 60_000);
    utimesSync(file, later, later);
  }

  it('finds no changes in a new set, and reuses the result while file names and times are unchanged', async () => {
    const set = await createTestSet();
    const first = await detectSetChanges(set);
    assert.deepEqual([first.problems, first.added, [...first.unverified]], [[], [], []]);
    assert.equal(await detectSetChanges(set, { previous: first }), first);
    writeFileSync(join(set, '.DS_Store'), '');
    const second = await detectSetChanges(set, { previous: first });
    assert.notEqual(second.stamp, first.stamp);
    assert.deepEqual([second.problems, second.added], [[], []]);
  });

  it('reports modified, truncated, missing and added files, and the stream of each damaged file', async () => {
    const set = await createTestSet();
    flipBit(join(set, 'config', 'stream_A_consumer_C.json'));
    truncateSync(join(set, archivePath), 4);
    rmSync(join(set, 'data', 'B', 'backup.json'));
    mkdirSync(join(set, 'data', 'OTHER'));
    for (const added of ['config/stream_NEW.json', 'data/OTHER/notes.txt']) writeFileSync(join(set, added), '{}');
    const { problems, added } = await detectSetChanges(set);
    assert.deepEqual(
      problems.map(({ path, stream, problem }) => [path, stream, problem.code]),
      [
        ['config/stream_A_consumer_C.json', 'A', 'archiveMismatch'],
        [archivePath, 'A', 'archiveTruncated'],
        ['data/B/backup.json', 'B', 'fileAccess'],
        ['data/OTHER', undefined, 'archiveMismatch'],
      ],
    );
    assert.deepEqual(added, ['config/stream_NEW.json']);
  });

  it('reports a large archive as unverified if it was modified after the backup', async () => {
    const set = await startSampleSet(temp(), ['A']);
    const folder = await set.createStreamFolder('A');
    set.addDataFile('A', writeBackupJson(folder, { config: { name: 'A' }, state: {} }));
    const file = await openArchiveFile(folder);
    file.write(Buffer.alloc(1024 * 1024 + 1));
    set.addDataFile('A', await file.finish('v1'));
    await set.writeConfiguration('A', { name: 'A' }, []);
    const path = await set.finish(buildManifestContent(['A']));
    assert.deepEqual([...(await detectSetChanges(path)).unverified], []);
    flipBit(join(path, archivePath));
    const { problems, unverified: unverifiedFiles } = await detectSetChanges(path);
    assert.deepEqual(problems, []);
    assert.deepEqual([...unverifiedFiles.keys()], [join(path, archivePath)]);
  });
});
