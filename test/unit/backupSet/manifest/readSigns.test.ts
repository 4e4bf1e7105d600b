import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { writeManifest } from '../../../../src/engine/backupSet/manifest/manifestFile';
import { assertNotRead, whileRead } from '../../../../src/engine/backupSet/manifest/readSigns';
import { useTempDir } from '../../../support/disk/tempDir';
import { content } from '../sampleSet';

describe('the read lock of a set', () => {
  const temp = useTempDir();
  const old = 'set.read-00000000';

  beforeEach(async () => {
    mkdirSync(temp('set'));
    await writeManifest(temp('set'), { ...content([]), files: [] });
  });

  function leaveOldFolderWith(file: string): void {
    mkdirSync(temp(old));
    writeFileSync(temp(old, file), '{}');
    for (const path of [temp(old, file), temp(old)]) utimesSync(path, 0, 0);
  }

  it('is ignored by Git and replaces the stale lock of a killed process', async () => {
    leaveOldFolderWith('owner.json');
    await whileRead(temp('set'), async () => {
      const signs = readdirSync(temp()).filter((name) => name !== 'set');
      assert.deepEqual(
        signs.map((sign) => readFileSync(temp(sign, '.gitignore'), 'utf8')),
        ['*\n'],
      );
      await assert.rejects(assertNotRead(temp('set')), /is being read/);
    });
  });

  it('keeps unrelated files in a folder that is named like a stale read lock', async () => {
    leaveOldFolderWith('notes.json');
    await assertNotRead(temp('set'));
    assert.ok(existsSync(temp(old, 'notes.json')));
  });
});
