import { basename, join } from 'node:path';
import { BackupError, toBackupError } from '../../errors';
import { createPrivateFolder } from '../privateFile';
import { createTemporaryFolder } from '../temporary/temporaryFolder';
import { unpackTar, type SkippedEntry } from './unpackTar';

/** The contents of a tar file in a private temporary folder. */
export interface UnpackedCopy {
  /** Absolute path of the tar file. */
  file: string;
  /** Absolute path of the folder with the contents. It has the name of the tar file. */
  folder: string;
  skipped: SkippedEntry[];
  /** Removes the temporary folder. Never throws. */
  remove(): Promise<void>;
}

/**
 * Unpacks a tar file. The copy is removed after a failure, and at the latest when the process exits.
 *
 * @param localFile The file to read, if `file` only names it.
 * @throws BackupError An error of {@link unpackTar}.
 */
export async function createUnpackedCopy(file: string, signal?: AbortSignal, localFile = file): Promise<UnpackedCopy> {
  const { path: root, remove } = await createTemporaryFolder('unpacked', `unpack ${file}`);
  try {
    // The extra level keeps the read lock and the catalog of an unpacked set, which are next to it, inside `root`.
    const folder = join(root, 'contents', basename(file));
    await createPrivateFolder(folder);
    return { file, folder, skipped: await unpackTar(localFile, folder, signal), remove };
  } catch (error) {
    await remove();
    throw error;
  }
}

/** Replaces the paths of a copy in a text with paths that start with the tar file, as if that were a folder. */
export function toPackedFilePaths({ file, folder }: UnpackedCopy, text: string): string {
  return text.replaceAll(folder, () => file);
}

/** Converts an error about a copy into one that names the tar file. */
export function toPackedFileError(copy: UnpackedCopy, cause: unknown): BackupError {
  const { code, message, option } = toBackupError(cause);
  return new BackupError(code, toPackedFilePaths(copy, message), { cause, ...(option && { option }) });
}
