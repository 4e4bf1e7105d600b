import assert from 'node:assert/strict';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { knownSource } from '../../../../src/engine/backupSet/manifest/knownSource';
import { describeSource } from '../../../../src/extension/ui/describeSource';
import { useTempDir } from '../../../support/disk/tempDir';
import { content, newSet, writeData } from '../sampleSet';

describe('the display name of a source', () => {
  const temp = useTempDir();
  const nameOf = async (path: string) =>
    describeSource(await knownSource(path), (each) => each.replace(`${temp()}/`, ''));

  it('consists of the context, time and subpath for a set, even a renamed one', async () => {
    const set = await newSet(temp('backups'), ['A']);
    await writeData(set, 'A');
    const path = temp('before the migration');
    renameSync(await set.finish(content(['A'])), path);
    const name = await nameOf(path);
    assert.match(name, /^the backup of local taken at 2026-11-2\d \d\d:\d\d:00 \(folder before the migration\)$/);
    assert.equal(await nameOf(join(path, 'data', 'A')), `${name}, ${join('data', 'A')}`);
    assert.equal(await nameOf(join(path, 'config', 'stream_A.json')), `${name}, ${join('config', 'stream_A.json')}`);
    mkdirSync(join(path, 'other'));
    assert.equal(await nameOf(join(path, 'other')), join('before the migration', 'other'));
  });

  it('is the path for other sources and for missing ones', async () => {
    mkdirSync(temp('account'));
    writeFileSync(temp('account', 'manifest.json'), '{"name":"a web page"}');
    assert.equal(await nameOf(temp('account')), 'account');
    assert.equal(await nameOf(temp('gone', 'config', 'stream_A.json')), join('gone', 'config', 'stream_A.json'));
  });
});
