import { sep } from 'node:path';

/** Whether a path is that of a folder or of something below it; both are absolute. */
export function isWithin(path: string, folder: string): boolean {
  return path === folder || path.startsWith(folder + sep);
}

/** Whether a change that the disk tells of at one of these paths may be one of the backup: of a folder it may tell alone. */
export function mayConcern(paths: readonly string[], backup: string): boolean {
  return paths.some((path) => isWithin(path, backup) || isWithin(backup, path));
}
