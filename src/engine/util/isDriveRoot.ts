import { dirname } from 'node:path';

/** Returns whether an absolute path is a root, such as `/`, `E:\` or `\\host\share\`, which has no parent folder. */
export function isDriveRoot(path: string): boolean {
  return dirname(path) === path;
}
