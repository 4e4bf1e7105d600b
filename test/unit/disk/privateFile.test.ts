import assert from 'node:assert/strict';
import { existsSync, symlinkSync, writeFileSync } from 'node:fs';
import { createPrivateFolder } from '../../../src/engine/disk/privateFile';
import { useTempDir } from '../../support/disk/tempDir';

describe('creating a private folder', () => {
  const temp = useTempDir();

  it('reports the real cause if the path goes through a dangling link or a file', async function () {
    // The diagnosis relies on error codes that Windows does not return.
    if (process.platform === 'win32') this.skip();
    symlinkSync(temp('nowhere'), temp('link'));
    await assert.rejects(createPrivateFolder(temp('link', 'a', 'b')), {
      code: 'fileAccess',
      message: /link is a broken symbolic link\. Fix the link/,
    });
    writeFileSync(temp('file'), '');
    await assert.rejects(createPrivateFolder(temp('file', 'a')), { message: /a part of the path is a file/ });
    assert.ok(!existsSync(temp('nowhere')));
  });
});
