import { join, sep } from 'node:path';
import { BackupError } from '../errors';
import { withFileErrors } from './fileError';
import { resolveLinks } from './resolveLinks';

/**
 * Checks that `file` resolves to a path inside `folder`. A backup set is untrusted input, so a symbolic link in it must
 * not make a restore read other files on this machine.
 *
 * @throws BackupError `archiveMismatch`, `fileAccess`
 */
export async function assertInsideFolder(folder: string, file: string): Promise<void> {
  const [root, target] = await withFileErrors('read the file', file, () =>
    Promise.all([resolveLinks(folder), resolveLinks(file)]),
  );
  if (target.startsWith(join(root, sep))) return;
  throw new BackupError('archiveMismatch', `${file} is a link to ${target}, which is outside the backup set.`);
}
