import { createHash } from 'node:crypto';
import type { Stats } from 'node:fs';
import { open, readdir, stat } from 'node:fs/promises';
import { basename, dirname, join, sep } from 'node:path';
import { readChunks } from '../disk/archiveFile';
import { withFileErrors } from '../disk/fileError';
import { createPrivateFolder, exclusiveCreateFlags, privateFileMode } from '../disk/privateFile';
import { ifExists, readSmallFile } from '../disk/readJson';
import { replaceFile, writeThenRename } from '../disk/replaceFile';
import { removeWithRetry } from '../disk/retryWhileFileBusy';
import { inParallel } from '../util/async/inParallel';
import type { FileState, FileTransferOptions, Storage, StorageListing, StoredFile, TransferredFile } from './storage';

const maxConcurrentStats = 16;

/** The storage of local folders. */
export const localStorage: Storage = {
  list: (folder, options) => withFileErrors('list the folder', folder, () => list(folder, options?.recursive)),
  async stat(path) {
    const found = await withFileErrors('read the file', path, () => ifExists(stat(path)));
    return found?.isFile() === true ? toStoredFile(basename(path), found) : undefined;
  },
  read: (path, maxBytes) => readSmallFile(path, maxBytes),
  async write(path, content) {
    await createPrivateFolder(dirname(path));
    await replaceFile(path, content);
  },
  async upload(localFile, path, options) {
    await createPrivateFolder(dirname(path));
    return await copyFile(localFile, path, options);
  },
  download: copyFile,
  remove: (path) => withFileErrors('delete the file', path, () => removeWithRetry(path, { force: true })),
  async removeAll(folder, names) {
    for (const name of names) await this.remove(join(folder, name));
  },
  async removeFolder(path) {
    await withFileErrors('delete the folder', path, () => removeWithRetry(path, { recursive: true, force: true }));
    return {};
  },
};

async function list(folder: string, recursive = false): Promise<StorageListing> {
  const names = ((await ifExists(readdir(folder, { recursive }))) ?? []).sort();
  const listing: StorageListing = { files: [], folders: [], time: Date.now() };
  const stats = await inParallel(names, maxConcurrentStats, (name) => ifExists(stat(join(folder, name))));
  for (const [index, name] of names.entries()) {
    const found = stats[index];
    if (found?.isFile() === true) listing.files.push(toStoredFile(name.replaceAll(sep, '/'), found));
    else if (found?.isDirectory() === true && !recursive) listing.folders.push(name);
  }
  return listing;
}

function toStoredFile(name: string, stats: Stats): StoredFile {
  return { name, ...toFileState(stats) };
}

/** Returns the state of a local file. Its version includes the ctime, which users cannot set. */
export function toFileState({ size, mtimeMs, ctimeMs, ino }: Stats): FileState {
  return { size, modified: mtimeMs, version: `${ino} ${size} ${mtimeMs} ${ctimeMs}` };
}

async function copyFile(from: string, to: string, options: FileTransferOptions = {}): Promise<TransferredFile> {
  const { signal, onProgress } = options;
  const hash = createHash('sha256');
  return await withFileErrors('write the file', to, async () => {
    await writeThenRename(to, async (temporaryPath) => {
      const file = await open(temporaryPath, exclusiveCreateFlags, privateFileMode);
      try {
        let bytes = 0;
        for await (const chunk of readChunks(from, { inPlace: true, ...(signal && { signal }) })) {
          await file.writeFile(chunk);
          hash.update(chunk);
          bytes += chunk.length;
          onProgress?.(bytes);
        }
        await file.sync();
      } finally {
        await file.close();
      }
    });
    const { size, version } = toStoredFile('', await stat(to));
    return { size, version, sha256: hash.digest('hex') };
  });
}
