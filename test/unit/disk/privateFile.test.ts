import assert from 'node:assert/strict';
import { existsSync, symlinkSync, writeFileSync } from 'node:fs';
import { makePrivateFolder } from '../../../src/engine/disk/privateFile';
import { useTempDir } from '../../support/disk/tempDir';

describe('a folder that cannot be made', () => {
  const temp = useTempDir();

  it('is told with its true cause', async function () {
    // The causes are told by error numbers that Windows does not give.
    if (process.platform === 'win32') this.skip();
    symlinkSync(temp('nowhere'), temp('link'));
    await assert.rejects(makePrivateFolder(temp('link', 'a', 'b')), {
      code: 'fileAccess',
      message: /link is a link to a place that does not exist\. Correct the link/,
    });
    writeFileSync(temp('file'), '');
    await assert.rejects(makePrivateFolder(temp('file', 'a')), { message: /a part of the path is a file/ });
    assert.ok(!existsSync(temp('nowhere')));
  });
});
