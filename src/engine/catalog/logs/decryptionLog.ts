/**
 * Records which recipients have produced a backup that was decrypted. A record belongs to the list of recipients, not
 * to a set, so it outlasts the set that was decrypted. If the records are lost, prune keeps more sets.
 */
import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import type { SetEncryption } from '../../backupSet/manifest/manifest';
import { storageOf } from '../../storage/storageOf';
import { catalogPath, listCatalogFolder, writeCatalogFile } from './catalogFolder';

const folderName = 'decryptions';
const fileSuffix = '.json';

/** Returns an ID that is the same for all sets with the same recipients. */
export function recipientsIdOf({ recipients }: SetEncryption): string {
  return createHash('sha256')
    .update([...new Set(recipients)].sort().join('\n'))
    .digest('hex')
    .slice(0, 32);
}

/**
 * Records that an archive of a set was decrypted. Does nothing if the set is not encrypted. Never throws, because a
 * read-only location must still work.
 */
export async function recordDecryption(setDirectory: string, encryption: SetEncryption | undefined): Promise<void> {
  if (encryption === undefined) return;
  const contextFolder = dirname(setDirectory);
  const names = [folderName, recipientsIdOf(encryption) + fileSuffix];
  try {
    if ((await storageOf(contextFolder).stat(catalogPath(contextFolder, ...names))) !== undefined) return;
    await writeCatalogFile(contextFolder, names, { recipients: encryption.recipients, time: Date.now() });
  } catch {
    // Prune and status keep asking for a verification.
  }
}

/**
 * Returns the IDs of the recipients whose backups in a context's folder have been decrypted.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readDecryptions(contextFolder: string): Promise<string[]> {
  const { files } = await listCatalogFolder(contextFolder, folderName);
  return files.filter(({ name }) => name.endsWith(fileSuffix)).map(({ name }) => name.slice(0, -fileSuffix.length));
}
