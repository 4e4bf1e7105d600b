import { open } from 'node:fs/promises';
import { isDiskFull, withFileErrors } from './fileError';
import { ifExists } from './readJson';

/**
 * Runs `replace`, which replaces a file atomically. If the disk is too full for that, writes the text into the blocks of
 * the existing file instead. That is not atomic, and fails on a copy-on-write file system.
 *
 * @param text Content that stays valid if line breaks are appended.
 * @throws BackupError The error of `replace`, `diskFull` or `fileAccess`.
 */
export async function overwriteIfDiskFull(path: string, text: string, replace: () => Promise<void>): Promise<void> {
  try {
    await replace();
  } catch (error) {
    if (!isDiskFull(error) || !(await withFileErrors('write the file', path, () => overwrite(path, text)))) throw error;
  }
}

/** Returns false if the file does not exist. */
async function overwrite(path: string, text: string): Promise<boolean> {
  const file = await ifExists(open(path, 'r+'));
  if (file === undefined) return false;
  try {
    const { size } = await file.stat();
    const length = Buffer.byteLength(text);
    const padded = Buffer.alloc(Math.max(size, length), '\n');
    const writeFrom = async (start: number) => {
      for (let at = start; at < padded.length;)
        at += (await file.write(padded, at, padded.length - at, at)).bytesWritten;
      await file.sync();
    };
    // Grow the file first, so that its old content stays valid if the new one does not fit.
    await writeFrom(size);
    padded.write(text);
    await writeFrom(0);
    await file.truncate(length);
    return true;
  } finally {
    await file.close();
  }
}
