import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { resolveContext } from '../../../src/engine/contexts/resolveContext';
import { readFileOrPipe } from '../../../src/engine/disk/readFileOrPipe';
import { readIdentityFile } from '../../../src/engine/encryption/readKeyFile';
import { useTempDir } from '../../support/disk/tempDir';

describe('readFileOrPipe', () => {
  const folder = useTempDir();

  it('accepts a file at the size limit, and rejects one above it', async () => {
    writeFileSync(folder('file'), '12345');
    assert.equal(String(await readFileOrPipe(folder('file'), 5)), '12345');
    await assert.rejects(readFileOrPipe(folder('file'), 4), { code: 'limitExceeded' });
  });

  describe('with a named pipe', () => {
    before(function () {
      if (process.platform === 'win32') this.skip();
    });
    beforeEach(() => void execFileSync('mkfifo', [folder('pipe')]));

    it('is not waited for by default, because the extension reads its files repeatedly', async () => {
      await assert.rejects(readIdentityFile(folder('pipe')), { code: 'fileAccess', message: /not a regular file/ });
      await assert.rejects(resolveContext('a', { ca: folder('pipe') }), { message: /not a regular file/ });
    });

    it('provides a certificate once, and rejects a second read instead of waiting', async () => {
      const pem = '-----BEGIN CERTIFICATE-----\n';
      const resolve = () => resolveContext('a', { ca: folder('pipe') }, { allowPipes: true });
      const [{ tls }] = await Promise.all([resolve(), writeFile(folder('pipe'), pem)]);
      assert.equal(tls?.ca, pem);
      await assert.rejects(resolve(), { message: /can be read only once/ });
    });
  });
});
