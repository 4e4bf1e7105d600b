import { isWithin } from '../../engine/helpers';

/**
 * Returns whether a change at any of these paths may affect a backup. Parent folders count, because a watcher may
 * report only the folder.
 */
export function mayAffectPath(paths: readonly string[], backup: string): boolean {
  return paths.some((path) => isWithin(path, backup) || isWithin(backup, path));
}
