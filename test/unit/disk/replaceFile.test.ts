import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { retryWhileFileBusy } from '../../../src/engine/disk/renameWithRetry';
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

describe('retrying a busy file', () => {
  const createFailingOperation = (times: number, code = 'EBUSY') => {
    let attempts = 0;
    return () => {
      attempts += 1;
      return attempts > times ? Promise.resolve(attempts) : Promise.reject(Object.assign(new Error('held'), { code }));
    };
  };

  it('retries only on Windows, up to the maximum number of attempts', async () => {
    assert.equal(await retryWhileFileBusy(createFailingOperation(1), 2, 'win32'), 2);
    await assert.rejects(retryWhileFileBusy(createFailingOperation(2), 2, 'win32'), { code: 'EBUSY' });
    await assert.rejects(retryWhileFileBusy(createFailingOperation(1), 2, 'linux'), { code: 'EBUSY' });
    await assert.rejects(retryWhileFileBusy(createFailingOperation(1, 'ENOENT'), 2, 'win32'), { code: 'ENOENT' });
  });
});
