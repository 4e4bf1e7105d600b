import assert from 'node:assert/strict';
import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { inspectSource } from '../../../../src/engine/backupSet/read/inspectSource';
import { findNewestSet } from '../../../../src/engine/backupSet/read/listContextSets';
import { createSampleSet } from '../../../support/disk/backupSetFixtures';
import { useTempDir } from '../../../support/disk/tempDir';

describe('the advice for a source that is not a backup', () => {
  const temp = useTempDir();

  it('suggests the folder of a file only if that folder is a backup', async () => {
    const set = await createSampleSet(temp('backups'), ['A']);
    await assert.rejects(inspectSource(join(set, 'manifest.json')), /is a JSON file.*Choose its folder/);
    writeFileSync(temp('notes.txt'), 'text');
    await assert.rejects(inspectSource(temp('notes.txt')), /is a file, not a backup folder\. Choose a backup set/);
    writeFileSync(temp('set.zip'), 'PK\x03\x04');
    await assert.rejects(inspectSource(temp('set.zip')), /is a zip file.*Unpack it/);
  });

  it("suggests --context for a context's folder, and for a location with other contexts", async () => {
    const context = dirname(await createSampleSet(temp('backups'), ['A']));
    await assert.rejects(inspectSource(context), /folder of a context.*2026-11-23T12-00-00Z.*--context/);
    await assert.rejects(findNewestSet(context, 'local'), /Use --directory .*backups'? --context local/);
    await assert.rejects(findNewestSet(temp('backups'), 'prod'), /It has sets for local\. .*--context/);
  });

  it('names a manifest whose name has the wrong case', async function () {
    const set = await createSampleSet(temp('backups'), ['A']);
    mkdirSync(join(set, 'config'), { recursive: true });
    renameSync(join(set, 'manifest.json'), join(set, 'Manifest.json'));
    // A case-insensitive volume opens the manifest under either name.
    if (existsSync(join(set, 'manifest.json'))) this.skip();
    await assert.rejects(inspectSource(set), /Manifest\.json must be named manifest\.json/);
  });

  it('names a manifest that is missing', async () => {
    const set = await createSampleSet(temp('backups'), ['A']);
    mkdirSync(join(set, 'config'), { recursive: true });
    rmSync(join(set, 'manifest.json'));
    await assert.rejects(inspectSource(set), /manifest\.json is missing\. Choose its data folder/);
  });

  it('names a broken link in place of a source, location, context or set', async function () {
    if (process.platform === 'win32') this.skip();
    const error = { code: 'fileAccess', message: /is a link to .*unmounted, which does not exist/ };
    mkdirSync(temp('backups', 'other'), { recursive: true });
    for (const link of ['link', 'backups/local', 'backups/other/2026-11-23T12-00-00Z'])
      symlinkSync(temp('unmounted'), temp(link));
    await assert.rejects(inspectSource(temp('link')), error);
    await assert.rejects(findNewestSet(temp('link'), 'local'), error);
    await assert.rejects(findNewestSet(temp('backups'), 'local'), error);
    await assert.rejects(findNewestSet(temp('backups'), 'other'), error);
  });
});
