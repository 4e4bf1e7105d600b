import { chownSync, closeSync, existsSync, fchownSync, fsyncSync, mkdirSync, openSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { archiveDamagedError } from '../archive/bytes/archiveErrors';
import { TarReader, type FileSink } from '../archive/v1/tarReader';
import { withFileErrorsSync } from '../disk/fileError';
import { exclusiveCreateFlags, flush, privateFileMode, privateFolderMode, writeAllSync } from '../disk/privateFile';
import type { StoreOwner } from './findStore';

/** Paths that a server uses in a stream folder. Any other path is rejected, which also prevents path traversal. */
const allowedPathPattern =
  /^(?:meta\.(?:inf|sum)|msgs\/(?:\d+\.(?:blk|idx)|index\.db)|obs\/(?!\.\.?\/)[^/\\\0]+\/(?:meta\.inf|meta\.sum|o\.dat))$/;

/**
 * Extracts a tar into a stream folder and flushes it to disk. Uses blocking I/O, so it should run on a worker thread.
 *
 * @param folder Absolute path, which must not exist yet. After a failure, it may contain some of the files.
 * @param owner Owner to assign to the files, if different from the current user.
 * @throws BackupError `archiveDamaged`, `diskFull`, `fileAccess`, and any error from `chunks`.
 */
export async function writeStreamFolder(
  folder: string,
  chunks: AsyncIterable<Uint8Array>,
  owner?: StoreOwner,
): Promise<void> {
  const writer = new StreamFolderWriter(folder, owner);
  const tar = new TarReader((path) => writer.openFile(path));
  try {
    for await (const chunk of chunks) tar.write(chunk);
    tar.end();
  } finally {
    writer.close();
  }
  for (const createdFolder of [...writer.createdFolders].reverse()) await flush(createdFolder, 'folder');
}

class StreamFolderWriter {
  readonly createdFolders = new Set<string>();
  private currentFile: { path: string; file: number } | undefined;

  constructor(
    private readonly path: string,
    private readonly owner: StoreOwner | undefined,
  ) {
    this.createParents(dirname(path));
    for (const each of [path, join(path, 'msgs'), join(path, 'obs')]) this.createFolder(each);
  }

  openFile(path: string): FileSink {
    if (!allowedPathPattern.test(path))
      throw archiveDamagedError(`${JSON.stringify(path)} is not a valid file in a stream folder`);
    const target = join(this.path, path);
    this.createFolder(dirname(target));
    const file = withFileErrorsSync('write the stream', target, () =>
      openSync(target, exclusiveCreateFlags, privateFileMode),
    );
    this.currentFile = { path: target, file };
    return {
      write: (bytes) => withFileErrorsSync('write the stream', target, () => writeAllSync(file, bytes)),
      end: () => {
        withFileErrorsSync('write the stream', target, () => {
          if (this.owner !== undefined) fchownSync(file, this.owner.uid, this.owner.gid);
          fsyncSync(file);
        });
        this.close();
      },
    };
  }

  close(): void {
    if (this.currentFile === undefined) return;
    const { path, file } = this.currentFile;
    this.currentFile = undefined;
    withFileErrorsSync('write the stream', path, () => closeSync(file));
  }

  /**
   * Creates missing parent folders, as needed for an account's first stream. Tolerates another stream creating them
   * concurrently.
   */
  private createParents(path: string): void {
    if (existsSync(path)) return;
    this.createParents(dirname(path));
    try {
      this.createFolder(path);
    } catch (error) {
      if (!existsSync(path)) throw error;
    }
  }

  private createFolder(path: string): void {
    if (this.createdFolders.has(path)) return;
    withFileErrorsSync('write the stream', path, () => {
      mkdirSync(path, { mode: privateFolderMode });
      if (this.owner !== undefined) chownSync(path, this.owner.uid, this.owner.gid);
    });
    this.createdFolders.add(path);
  }
}
