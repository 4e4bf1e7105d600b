import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { readFreeDiskBytes } from '../../../src/engine/disk/freeSpace';
import { useTempDir } from '../../support/disk/tempDir';

describe('freeBytes', () => {
  const temp = useTempDir();

  it('returns the free space for a folder that does not exist yet', async () => {
    const { blocks, bsize } = await statfs(temp());
    const free = await readFreeDiskBytes(temp('not', 'made', 'yet'));
    assert.ok(free > 0 && free <= blocks * bsize);
  });

  it('fails with fileAccess if a parent of the path is a file', async function () {
    // Windows reports a path through a file as missing, like a folder that does not exist yet.
    if (process.platform === 'win32') this.skip();
    writeFileSync(temp('file'), '');
    await assert.rejects(readFreeDiskBytes(temp('file', 'below')), { code: 'fileAccess' });
  });
});
