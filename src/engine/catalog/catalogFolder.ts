import { dirname, join } from 'node:path';
import { catalogFolderName } from '../backupSet/layout/layout';
import { createPrivateFolder } from '../disk/privateFile';
import { replaceFile } from '../disk/replaceFile';
import { stringifyJson } from '../util/json/losslessJson';

/** Returns the path of a file or folder that the catalog keeps next to the sets in `contextFolder`. */
export function catalogPath(contextFolder: string, ...names: string[]): string {
  return join(contextFolder, catalogFolderName, ...names);
}

/** Creates the catalog's folder with a `.gitignore`, because a context's folder is often under version control. */
export async function createCatalogFolder(contextFolder: string): Promise<void> {
  const isNew = (await createPrivateFolder(catalogPath(contextFolder))) !== undefined;
  if (isNew) await replaceFile(catalogPath(contextFolder, '.gitignore'), '*\n');
}

/**
 * Atomically writes a JSON file of the catalog.
 *
 * @throws BackupError `fileAccess` or `diskFull`
 */
export async function writeCatalogFile(contextFolder: string, names: string[], content: object): Promise<void> {
  const path = catalogPath(contextFolder, ...names);
  await createCatalogFolder(contextFolder);
  await createPrivateFolder(dirname(path));
  await replaceFile(path, `${stringifyJson(content)}\n`);
}
