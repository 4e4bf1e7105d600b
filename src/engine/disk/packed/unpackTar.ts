import { createWriteStream } from 'node:fs';
import { link, mkdir } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { BackupError } from '../../errors';
import { formatBytes, groupDigits } from '../../util/text/format';
import { withFileErrors } from '../fileError';
import { readFreeDiskBytes } from '../freeSpace';
import { privateFileMode, privateFolderMode } from '../privateFile';
import { ifExists } from '../readJson';
import { temporaryFolderVariable } from '../temporaryPath';
import { readTarEntries } from './readTarEntries';

/** Maximum number of files and folders, which is above the number that a manifest can list. */
const maxEntries = 2_000_000;

/** Maximum number of symbolic links and special files. Their names and targets are kept in memory. */
const maxSkippedEntries = 50_000;

/** Disk space that unpacking leaves free for other programs. */
const minFreeBytes = 64 * 1024 * 1024;

/** A symbolic link or special file that was not unpacked. */
export interface SkippedEntry {
  /** Absolute path that the entry would have. */
  path: string;
  /** Stored target of a symbolic link, or an empty string. */
  target: string;
}

/**
 * Unpacks the files and folders of a tar file into an empty folder. Creates no symbolic links or special files, so
 * nothing can be written outside the folder. Returns the entries that it skipped.
 *
 * Runs on the calling thread. A packed backup is therefore an exception to the rule that the main thread never carries
 * the bytes of an archive.
 *
 * @throws BackupError `notABackup` for an unsafe path; `limitExceeded`, `diskFull`, or an error of
 * {@link readTarEntries}. Files that were already written are not removed.
 */
export async function unpackTar(file: string, folder: string, signal?: AbortSignal): Promise<SkippedEntry[]> {
  const skipped: SkippedEntry[] = [];
  let entries = 0;
  for await (const { path: storedPath, type, target, size, contents } of readTarEntries(file, signal)) {
    if (++entries > maxEntries) throw tooManyError(file, maxEntries, 'entries');
    const path = resolveEntryPath(file, folder, storedPath);
    if (type === 'other') {
      if (skipped.push({ path, target }) > maxSkippedEntries)
        throw tooManyError(file, maxSkippedEntries, 'symbolic links');
      continue;
    }
    await withFileErrors(`unpack ${file}`, path, async () => {
      await mkdir(type === 'folder' ? path : dirname(path), { recursive: true, mode: privateFolderMode });
      // A file that is named twice on the command line of tar is stored as a link to itself.
      if (type === 'hardLink') await ifExists(link(resolveEntryPath(file, folder, target), path), ['EEXIST']);
      if (type !== 'file') return;
      await assertFreeSpace(file, folder, size);
      await pipeline(contents, createWriteStream(path, { mode: privateFileMode }));
    });
  }
  return skipped;
}

function tooManyError(file: string, max: number, things: string): BackupError {
  const text = `${file} has more than ${groupDigits(max)} ${things}. Unpack it with tar, and choose the backup's folder.`;
  return new BackupError('limitExceeded', text);
}

/** Resolves a stored path inside the folder. Like tar, it treats an absolute path as relative. */
function resolveEntryPath(file: string, folder: string, storedPath: string): string {
  const names = storedPath.split('/');
  // On Windows, a backslash is a separator, a colon selects a drive or a stream, and trailing dots and spaces are dropped.
  const isUnsafe = (name: string) =>
    name === '..' || name.includes('\0') || (sep === '\\' && /[\\:]|^\.\.[. ]+$/.test(name));
  if (!names.some(isUnsafe)) return join(folder, names.join(sep));
  const text =
    `${file} was not unpacked because its entry ${JSON.stringify(storedPath.slice(0, 200))} can lead outside the backup. ` +
    'Pack the backup again from its parent folder.';
  throw new BackupError('notABackup', text);
}

async function assertFreeSpace(file: string, folder: string, bytes: number): Promise<void> {
  const free = await readFreeDiskBytes(folder);
  if (free >= bytes + minFreeBytes) return;
  const text =
    `Not enough disk space to unpack ${file}: its next file needs ${formatBytes(bytes)}, but the temporary folder has ` +
    `only ${formatBytes(free)} free. Set ${temporaryFolderVariable} to a folder on another disk, or unpack the file with tar.`;
  throw new BackupError('diskFull', text);
}
