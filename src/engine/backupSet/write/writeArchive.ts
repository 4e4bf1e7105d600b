import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileError } from '../../disk/fileError';
import { writePrivateFileSync, type WrittenFile } from '../../disk/privateFile';
import type { ArchiveFormat } from '../../model';
import { archiveNames } from '../layout/layout';

/**
 * Writes a small, verified archive synchronously into the stream's folder. It is durable only after
 * `BackupSetWriter.flushStream`.
 *
 * @throws BackupError `diskFull` or `fileAccess`. No file is left behind in that case.
 */
export function writeArchive(folder: string, format: ArchiveFormat, bytes: Uint8Array): WrittenFile {
  const name = archiveNames[format];
  const path = join(folder, name);
  try {
    return { name, ...writePrivateFileSync(path, bytes, false) };
  } catch (error) {
    rmSync(path, { force: true });
    throw fileError(error, 'write the archive', path);
  }
}
