import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { replaceFile } from '../../../src/engine/disk/replaceFile';
import { useTempDir } from '../../support/disk/tempDir';

describe('replaceFile', () => {
  const temp = useTempDir();

  it('replaces a file whose name has the maximum length', async () => {
    const name = 'a'.repeat(255);
    await replaceFile(temp(name), 'old');
    await replaceFile(temp(name), 'new');
    assert.equal(readFileSync(temp(name), 'utf8'), 'new');
  });

  it('names the target file in the error and removes the temporary file if the replacement fails', async () => {
    mkdirSync(temp('folder'));
    await assert.rejects(replaceFile(temp('folder'), 'x'), (error: Error) => error.message.includes(temp('folder')));
    assert.deepEqual(readdirSync(temp()), ['folder']);
  });
});
