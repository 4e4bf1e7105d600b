import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { withReadLock } from '../../../../src/engine/backupSet/location/locationOf';
import { writeManifest } from '../../../../src/engine/backupSet/manifest/manifestFile';
import { assertNotReadLocked } from '../../../../src/engine/backupSet/location/folder/readLocks';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildManifestContent } from '../sampleSet';

describe('the read lock of a set', () => {
  const temp = useTempDir();
  const staleLock = 'set.read-00000000';

  beforeEach(async () => {
    mkdirSync(temp('set'));
    await writeManifest(temp('set'), { ...buildManifestContent([]), files: [] });
  });

  function createStaleLockWith(file: string): void {
    mkdirSync(temp(staleLock));
    writeFileSync(temp(staleLock, file), '{}');
    for (const path of [temp(staleLock, file), temp(staleLock)]) utimesSync(path, 0, 0);
  }

  it('is ignored by Git and replaces the stale lock of a killed process', async () => {
    createStaleLockWith('owner.json');
    await withReadLock(temp('set'), async () => {
      const locks = readdirSync(temp()).filter((name) => name !== 'set');
      assert.deepEqual(
        locks.map((lock) => readFileSync(temp(lock, '.gitignore'), 'utf8')),
        ['*\n'],
      );
      await assert.rejects(assertNotReadLocked(temp('set')), /is being read/);
    });
  });

  it('keeps unrelated files in a folder that is named like a stale read lock', async () => {
    createStaleLockWith('notes.json');
    await assertNotReadLocked(temp('set'));
    assert.ok(existsSync(temp(staleLock, 'notes.json')));
  });
});
