import { constants } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { systemErrorCodeOf } from './fileError';

/** Checks whether permissions allow writing to a folder, or creating it if it does not exist. */
export async function canWriteToFolder(folder: string): Promise<boolean> {
  try {
    await access(folder, constants.W_OK);
    // Windows reports a path through a file as missing, so the nearest existing parent can be a file.
    return (await stat(folder)).isDirectory();
  } catch (error) {
    const parent = dirname(folder);
    return systemErrorCodeOf(error) === 'ENOENT' && parent !== folder && (await canWriteToFolder(parent));
  }
}
