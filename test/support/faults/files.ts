import fs from 'node:fs';
import files, { type FileHandle } from 'node:fs/promises';
import { injectFault, injectFaultSync } from './injectFault';
import { wrapMethod } from './wrapMethod';

const pathMethods = ['mkdir', 'rename', 'rm', 'rmdir', 'utimes', 'stat', 'lstat'] as const;
const handleMethods = ['read', 'write', 'writeFile', 'sync', 'stat'] as const;
const descriptorMethods = ['writeSync', 'fsyncSync', 'fdatasyncSync'] as const;

/** Wraps this thread's file system functions for fault injection. */
export function interceptFiles(): void {
  const paths = new Map<unknown, string>();
  wrapMethod(fs, 'openSync', (original) => (path, ...rest) => {
    injectFaultSync('openSync', String(path));
    const file = original(path, ...rest);
    paths.set(file, String(path));
    return file;
  });
  wrapMethod(fs, 'rmSync', (original) => (path, ...rest) => {
    injectFaultSync('rmSync', String(path));
    return original(path, ...rest);
  });
  for (const name of descriptorMethods) {
    wrapMethod(fs, name, (original) => (file, ...rest) => {
      injectFaultSync(name, paths.get(file) ?? '');
      return original(file, ...rest);
    });
  }
  for (const name of pathMethods) {
    wrapMethod(files, name, (original) => async (path, ...rest) => {
      await injectFault(name, String(path));
      return await original(path, ...rest);
    });
  }
  wrapMethod(files, 'open', (original) => async (path, ...rest) => {
    await injectFault('open', String(path));
    const handle = (await original(path, ...rest)) as FileHandle;
    for (const name of handleMethods) {
      wrapMethod(handle, name, (original) => async (...args) => {
        await injectFault(name, String(path));
        return await original.apply(handle, args);
      });
    }
    return handle;
  });
}
