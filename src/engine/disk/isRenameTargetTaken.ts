import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { foldCase } from '../util/text/foldCase';
import { ifExists } from './readJson';

/**
 * Returns whether another entry of `folder` prevents renaming the existing entry `from` to `to`. On a case-insensitive
 * volume, `to` may be `from` itself in another spelling. Inodes cannot show that, because some drivers give each spelling
 * its own.
 *
 * @throws The file system error.
 */
export async function isRenameTargetTaken(folder: string, from: string, to: string): Promise<boolean> {
  if ((await ifExists(lstat(join(folder, to)))) === undefined) return false;
  const folded = foldCase(to);
  if (from === to || foldCase(from) !== folded) return true;
  return (await readdir(folder)).filter((name) => foldCase(name) === folded).length > 1;
}
