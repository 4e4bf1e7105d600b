import { join } from 'node:path';
import type { FileKey } from '../../archive/age/ageHeader';
import { encryptBytes } from '../../archive/age/agePayload';
import { writePrivateFile, type WrittenFile } from '../../disk/privateFile';
import type { ArchiveFormat } from '../../model';
import { archiveFileNameOf } from '../layout/layout';

/**
 * Writes a small, verified archive into the stream's folder. It is durable only after
 * `BackupSetWriter.flushStream`.
 *
 * @param key A key that has encrypted nothing yet, or undefined for an unencrypted archive.
 * @throws BackupError `diskFull` or `fileAccess`, in which case the caller must remove the folder's contents
 */
export async function writeArchive(
  folder: string,
  format: ArchiveFormat,
  bytes: Uint8Array,
  key: FileKey | undefined,
): Promise<WrittenFile> {
  const contents = key === undefined ? bytes : await encryptBytes(key, bytes);
  const name = archiveFileNameOf(format, key !== undefined);
  return { name, ...(await writePrivateFile(join(folder, name), contents, 'write the archive')) };
}
