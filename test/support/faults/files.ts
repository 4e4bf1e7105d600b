import fs from 'node:fs';
import files, { type FileHandle } from 'node:fs/promises';
import { befall, befallSync } from './befall';
import { replace } from './replace';

const ofPath = ['mkdir', 'rename', 'rm', 'rmdir', 'utimes', 'stat', 'lstat'] as const;
const ofHandle = ['read', 'write', 'writeFile', 'sync', 'stat'] as const;
const ofNumber = ['writeSync', 'fsyncSync', 'fdatasyncSync'] as const;

/** Wraps this thread's file system functions for fault injection. */
export function interceptFiles(): void {
  const paths = new Map<unknown, string>();
  replace(fs, 'openSync', (original) => (path, ...rest) => {
    befallSync('openSync', String(path));
    const file = original(path, ...rest);
    paths.set(file, String(path));
    return file;
  });
  replace(fs, 'rmSync', (original) => (path, ...rest) => {
    befallSync('rmSync', String(path));
    return original(path, ...rest);
  });
  for (const name of ofNumber) {
    replace(fs, name, (original) => (file, ...rest) => {
      befallSync(name, paths.get(file) ?? '');
      return original(file, ...rest);
    });
  }
  for (const name of ofPath) {
    replace(files, name, (original) => async (path, ...rest) => {
      await befall(name, String(path));
      return await original(path, ...rest);
    });
  }
  replace(files, 'open', (original) => async (path, ...rest) => {
    await befall('open', String(path));
    const handle = (await original(path, ...rest)) as FileHandle;
    for (const name of ofHandle) {
      replace(handle, name, (own) => async (...args) => {
        await befall(name, String(path));
        return await own.apply(handle, args);
      });
    }
    return handle;
  });
}
