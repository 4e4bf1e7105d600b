import { createHash, randomBytes } from 'node:crypto';
import { closeSync, existsSync, fsyncSync, openSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { BackupError } from '../../errors';
import type { ArchiveFormat } from '../../model';
import { fileError, withFileErrors } from '../../disk/fileError';
import { archiveNames } from '../layout/layout';
import { exclusiveCreateFlags, privateFileMode, writeAllSync, type WrittenFile } from '../../disk/privateFile';
import { renameWithRetry } from '../../disk/renameWithRetry';

const partialSuffix = '.partial';

/** A stream's archive that is being written. The caller must call either `finish` or `abort`. */
export interface ArchiveSink {
  /** Bytes written so far. */
  readonly bytes: number;
  /** Temporary path, valid until the archive is finished. */
  readonly path: string;
  /**
   * Writes all bytes synchronously, so that a slow disk applies backpressure to the producer. The caller may reuse the
   * buffer afterward.
   *
   * @throws BackupError `diskFull`, `fileAccess`
   */
  write(bytes: Uint8Array): void;
  /**
   * Flushes the file, which may be slow, and renames it according to its format. Never overwrites anything.
   *
   * @param sha256 Hash of all written bytes, if the caller computed it.
   * @throws BackupError `diskFull` or `fileAccess`. The file then remains for `abort` to remove.
   */
  finish(format: ArchiveFormat, sha256?: string): Promise<WrittenFile>;
  /** Closes and removes the file unless it is finished. Never throws; safe to call twice. */
  abort(): void;
}

/**
 * Opens a new archive in a stream's folder. Intended for a dedicated thread: it uses blocking I/O instead of the small
 * thread pool that the whole process shares.
 *
 * @param shouldHash False if the caller computes the hash.
 * @throws BackupError `diskFull`, `fileAccess`
 */
export function openArchiveFile(folder: string, shouldHash = true): ArchiveSink {
  return new FileSink(folder, shouldHash);
}

class FileSink implements ArchiveSink {
  bytes = 0;
  readonly path: string;
  private readonly hash = createHash('sha256');
  private descriptor: number | undefined;

  constructor(
    private readonly folder: string,
    private readonly shouldHash: boolean,
  ) {
    // Use a unique name, because the thread of an abandoned attempt may still be running.
    this.path = join(folder, `archive-${randomBytes(4).toString('hex')}${partialSuffix}`);
    try {
      this.descriptor = openSync(this.path, exclusiveCreateFlags, privateFileMode);
    } catch (error) {
      throw fileError(error, 'create the archive', this.path);
    }
  }

  write(bytes: Uint8Array): void {
    try {
      writeAllSync(this.requireDescriptor(), bytes);
    } catch (error) {
      throw fileError(error, 'write the archive', this.path);
    }
    if (this.shouldHash) this.hash.update(bytes);
    this.bytes += bytes.length;
  }

  async finish(format: ArchiveFormat, sha256 = this.hash.digest('hex')): Promise<WrittenFile> {
    const name = archiveNames[format];
    await withFileErrors('finish the archive', this.path, async () => {
      fsyncSync(this.requireDescriptor());
      this.close();
      const existingArchive = Object.values(archiveNames).find((file) => existsSync(join(this.folder, file)));
      if (existingArchive !== undefined) {
        throw new BackupError(
          'fileAccess',
          `${join(this.folder, existingArchive)} already exists and was not overwritten.`,
        );
      }
      await renameWithRetry(this.path, join(this.folder, name));
      const leftoverFiles = readdirSync(this.folder).filter((file) => file.endsWith(partialSuffix));
      for (const file of leftoverFiles) rmSync(join(this.folder, file), { force: true });
    });
    return { name, size: this.bytes, sha256 };
  }

  abort(): void {
    try {
      this.close();
      rmSync(this.path, { force: true });
    } catch {
      // Ignore cleanup errors. The whole partial set is removed later, or detected as abandoned.
    }
  }

  private requireDescriptor(): number {
    if (this.descriptor === undefined) throw new BackupError('internal', `${this.path} is already closed.`);
    return this.descriptor;
  }

  private close(): void {
    if (this.descriptor === undefined) return;
    const file = this.descriptor;
    this.descriptor = undefined;
    closeSync(file);
  }
}
