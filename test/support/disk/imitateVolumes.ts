/**
 * Imitations of other systems' volumes. They replace functions of `node:fs/promises` on this thread. Call
 * {@link restoreFileFunctions} after each test.
 */
import { readdirSync } from 'node:fs';
import files from 'node:fs/promises';
import { basename, dirname, join, parse, relative, sep } from 'node:path';
import { isInsideFolder } from '../../../src/engine/util/paths';
import { createSystemError } from '../faults/injectFault';

type PathFunction = (path: string, ...rest: unknown[]) => Promise<unknown>;

const pathFunctions = [
  'lstat',
  'mkdir',
  'open',
  'opendir',
  'readFile',
  'readdir',
  'realpath',
  'rm',
  'rmdir',
  'stat',
  'utimes',
  'writeFile',
] as const;

const originalFunctions = new Map<string, PathFunction>();

/** Replaces a function of `node:fs/promises` that takes a path. */
export function wrapFileFunction(
  name: (typeof pathFunctions)[number] | 'rename',
  wrap: (original: PathFunction) => PathFunction,
): void {
  const functions = files as unknown as Record<typeof name, PathFunction>;
  if (!originalFunctions.has(name)) originalFunctions.set(name, functions[name]);
  functions[name] = wrap(functions[name]);
}

/** Ends all imitations. */
export function restoreFileFunctions(): void {
  Object.assign(files, Object.fromEntries(originalFunctions));
  originalFunctions.clear();
}

/** Makes the names below `folder` case-insensitive and case-preserving, as on NTFS, APFS and exFAT. */
export function imitateCaseInsensitiveVolume(folder: string): void {
  const findEntry = (path: string): string => {
    if (relative(folder, path) === '' || !isInsideFolder(folder, path)) return path;
    const parent = findEntry(dirname(path));
    const name = basename(path);
    return join(parent, listNames(parent).find((each) => each.toLowerCase() === name.toLowerCase()) ?? name);
  };
  redirectPaths(findEntry, (from, to) =>
    findEntry(from) === findEntry(to) ? join(dirname(findEntry(to)), basename(to)) : findEntry(to),
  );
}

/**
 * Shows the entries of `folder` at the root of its drive. The path to `folder` stays available.
 *
 * @returns The path of the root.
 */
export function imitateDriveRoot(folder: string): string {
  const { root } = parse(folder);
  const topFolder = join(root, relative(root, folder).split(sep)[0] ?? '');
  const redirect = (path: string) => (isInsideFolder(topFolder, path) ? path : join(folder, relative(root, path)));
  redirectPaths(redirect, (_, to) => redirect(to));
  return root;
}

/** Makes the native `realpath` fail, as it does on some RAM disks and virtual drives on Windows. */
export function imitateFailingRealpath(code = 'EISDIR'): void {
  wrapFileFunction('realpath', () => () => Promise.reject(createSystemError(code, 'realpath')));
}

function redirectPaths(redirect: (path: string) => string, redirectTarget: (from: string, to: string) => string): void {
  for (const name of pathFunctions) {
    wrapFileFunction(
      name,
      (original) =>
        (path, ...rest) =>
          original(redirect(path), ...rest),
    );
  }
  wrapFileFunction('rename', (original) => (from, to) => original(redirect(from), redirectTarget(from, String(to))));
}

function listNames(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
