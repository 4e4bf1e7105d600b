import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileError } from '../../../src/engine/disk/fileError';
import { BackupError } from '../../../src/engine/errors';

describe('fileError', () => {
  it('includes the path, the cause and a remedy in the error message', () => {
    const error = fileError(
      captureError(() => readFileSync('/no/such/file')),
      'read the file',
      '/no/such/file',
    );
    assert.equal(error.code, 'fileAccess');
    assert.match(error.message, /^Could not read the file \(\/no\/such\/file\): it does not exist\. Check the path;/);
  });

  if (process.platform === 'linux') {
    it('reports a full disk as diskFull', () => {
      const error = fileError(
        captureError(() => writeFileSync('/dev/full', 'x')),
        'write the archive',
        '/backups/a',
      );
      assert.equal(error.code, 'diskFull');
      assert.match(error.message, /\/backups\/a\): the disk is full\. Free some space/);
    });
  }

  it('returns a BackupError unchanged and keeps the message of an unknown error', () => {
    const backupError = new BackupError('stalled', 'The server sent nothing.');
    assert.equal(fileError(backupError, 'x', 'y'), backupError);
    assert.equal(fileError(new Error('odd'), 'read', '/a').message, 'Could not read (/a): odd.');
  });
});

function captureError(body: () => void): unknown {
  try {
    body();
  } catch (error) {
    return error;
  }
  throw new Error('nothing was thrown');
}
