import assert from 'node:assert/strict';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { identifySource } from '../../../../src/engine/backupSet/manifest/identifySource';
import { describeSource } from '../../../../src/extension/ui/texts/describeSource';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildManifestContent, startSampleSet, writeStreamData } from '../sampleSet';

describe('the display name of a source', () => {
  const temp = useTempDir();
  const readDisplayName = async (path: string) =>
    describeSource(await identifySource(path), (each) => each.replace(temp() + sep, ''));

  it('consists of the context, time and subpath for a set, even a renamed one', async () => {
    const set = await startSampleSet(temp('backups'), ['A']);
    await writeStreamData(set, 'A');
    const path = temp('before the migration');
    renameSync(await set.finish(buildManifestContent(['A'])), path);
    const name = await readDisplayName(path);
    assert.match(name, /^the backup of local taken at 2026-11-2\d \d\d:\d\d:00 \(folder before the migration\)$/);
    assert.equal(await readDisplayName(join(path, 'data', 'A')), `${name}, ${join('data', 'A')}`);
    assert.equal(
      await readDisplayName(join(path, 'config', 'stream_A.json')),
      `${name}, ${join('config', 'stream_A.json')}`,
    );
    mkdirSync(join(path, 'other'));
    assert.equal(await readDisplayName(join(path, 'other')), join('before the migration', 'other'));
  });

  it('is the path if the source is not a backup set or does not exist', async () => {
    mkdirSync(temp('account'));
    writeFileSync(temp('account', 'manifest.json'), '{"name":"a web page"}');
    assert.equal(await readDisplayName(temp('account')), 'account');
    assert.equal(
      await readDisplayName(temp('gone', 'config', 'stream_A.json')),
      join('gone', 'config', 'stream_A.json'),
    );
  });
});
