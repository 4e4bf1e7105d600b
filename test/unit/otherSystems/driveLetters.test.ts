import assert from 'node:assert/strict';
import path from 'node:path';
import { expandUserPath, resolveUserPath } from '../../../src/engine/disk/userPath';
import { isWithin } from '../../../src/engine/storage/address';
import { mayAffectPath } from '../../../src/extension/services/mayAffectPath';

/** Returns a test that runs with the path rules of another system. */
function withRules(system: 'win32' | 'posix', test: () => void): () => void {
  return () => {
    const original = { ...path };
    Object.assign(path, path[system]);
    try {
      test();
    } finally {
      Object.assign(path, original);
    }
  };
}

describe('paths that differ in case', () => {
  const workspace = { folder: 'c:\\work', isWorkspace: true };

  it(
    'let a file change that VS Code reports reach the contexts on Windows',
    withRules('win32', () => {
      const changes = ['c:\\Users\\Ann\\.config\\nats\\context\\prod.json'];
      for (const root of ['C:\\Users\\Ann\\.config', 'C:/users/ann/.config/', 'C:\\'])
        assert.ok(mayAffectPath(changes, root), root);
      for (const root of ['D:\\Users\\Ann\\.config', 'C:\\Users\\An']) assert.ok(!mayAffectPath(changes, root), root);
    }),
  );

  it(
    'are different objects in a bucket, even on Windows',
    withRules('win32', () => {
      assert.ok(isWithin('s3://bucket/Prod/set', 's3://bucket/Prod'));
      assert.ok(!isWithin('s3://bucket/prod/set', 's3://bucket/Prod'));
    }),
  );

  it(
    'are different files on other systems',
    withRules('posix', () => {
      assert.ok(!isWithin('/backups/prod/set', '/backups/Prod'));
      assert.equal(expandUserPath('D:/Backups', workspace), 'D:/Backups');
    }),
  );

  it(
    "get VS Code's spelling of the drive in a setting or option",
    withRules('win32', () => {
      for (const written of ['D:\\Backups', 'D:/Backups', 'd:\\Backups']) {
        assert.equal(expandUserPath(written, workspace), 'd:\\Backups');
        assert.equal(resolveUserPath(written, workspace, 'source'), 'd:\\Backups');
      }
    }),
  );

  it(
    'keep their spelling in the command-line tool',
    withRules('win32', () => {
      assert.equal(expandUserPath('D:\\Backups', { ...workspace, isWorkspace: false }), 'D:\\Backups');
    }),
  );
});
