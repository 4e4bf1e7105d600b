import { createHash } from 'node:crypto';
import { closeSync, fsyncSync, openSync } from 'node:fs';
import { stat, utimes } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { assertCopyMatches } from '../backupSet/layout/mismatchErrors';
import { hashFile, readChunks } from '../disk/archiveFile';
import { withFileErrors } from '../disk/fileError';
import { createPrivateFolder, exclusiveCreateFlags, flush, privateFileMode, writeAllSync } from '../disk/privateFile';
import { assertInsideFolder } from '../disk/resolveLinks';
import { BackupError } from '../errors';
import type { TransferProgress } from '../progress';
import type { SetCopyTask } from './threads/transferTasks';

/**
 * Copies the files of a backup set in order, in the calling thread. Each copy is flushed, read back, and checked
 * against the manifest's SHA-256. File times are preserved, because they show which files were modified after the
 * backup.
 *
 * @throws BackupError `archiveMismatch` if a file or its copy differs from what was backed up; `diskFull`,
 * `fileAccess`, `cancelled`. Files that were already written are not removed.
 */
export async function transferSetCopy(
  { stream, from, to, files }: SetCopyTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
): Promise<void> {
  const total = files.reduce((sum, { size }) => sum + size, 0);
  let bytesRead = 0;
  // Each byte is read twice: once to copy it and once to verify it.
  const report = (bytes: number) => {
    bytesRead += bytes;
    const copiedBytes = Math.min(total, Math.floor(bytesRead / 2));
    emit({ stream, phase: 'copy', bytes: copiedBytes, total, archiveBytes: copiedBytes, chunks: 0 });
  };
  const folders = new Set<string>();
  for (const file of files) {
    const source = join(from, file.path);
    const target = join(to, file.path);
    await assertInsideFolder(from, source);
    if (!folders.has(dirname(target))) await createPrivateFolder(dirname(target));
    folders.add(dirname(target));
    const sha256 = await copyFile(source, target, signal, report);
    await assertCopyMatches(source, file, { path: target, sha256 });
    if ((await hashFile(target, signal, report)) !== sha256) {
      const advice = 'Check the disk, or choose another folder.';
      throw new BackupError(
        'archiveMismatch',
        `The copy ${target} does not match the data that was written. ${advice}`,
      );
    }
  }
  for (const folder of folders) await flush(folder, 'folder');
}

/**
 * Copies and flushes one file.
 *
 * @returns The SHA-256 of the data that was read.
 */
async function copyFile(
  source: string,
  target: string,
  signal: AbortSignal,
  report: (bytes: number) => void,
): Promise<string> {
  const hash = createHash('sha256');
  const { atime, mtime } = await withFileErrors('read the file', source, () => stat(source));
  await withFileErrors('write the copy', target, async () => {
    const file = openSync(target, exclusiveCreateFlags, privateFileMode);
    try {
      for await (const chunk of readChunks(source, { inPlace: true, signal })) {
        hash.update(chunk);
        writeAllSync(file, chunk);
        report(chunk.length);
      }
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    // Some network shares cannot set file times.
    await utimes(target, atime, mtime).catch(() => undefined);
  });
  return hash.digest('hex');
}
