import { dirname, isAbsolute, relative, sep } from 'node:path';

/** Returns whether `path` is `folder` or lies inside it. */
export function isInsideFolder(folder: string, path: string): boolean {
  const relativePath = relative(folder, path);
  return relativePath.split(sep)[0] !== '..' && !isAbsolute(relativePath);
}

/** Returns whether an absolute path is a root, such as `/`, `E:\` or `\\host\share\`, which has no parent folder. */
export function isDriveRoot(path: string): boolean {
  return dirname(path) === path;
}
