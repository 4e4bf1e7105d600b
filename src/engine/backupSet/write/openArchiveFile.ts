import { createHash, randomBytes } from 'node:crypto';
import { closeSync, existsSync, fsyncSync, openSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { FileKey } from '../../archive/age/ageHeader';
import { AgeEncryptor } from '../../archive/age/agePayload';
import { withFileErrors, withFileErrorsSync } from '../../disk/fileError';
import { exclusiveCreateFlags, privateFileMode, writeAllSync, type WrittenFile } from '../../disk/privateFile';
import { renameWithRetry } from '../../disk/retryWhileFileBusy';
import { BackupError } from '../../errors';
import { archiveFileNameOf, archiveFileNames, type ArchiveKind } from '../layout/layout';

const partialSuffix = '.partial';

/** A stream's archive that is being written. The caller must call either `finish` or `abort`. */
export interface ArchiveSink {
  /** Size of the file so far. */
  readonly bytes: number;
  /** Temporary path, valid until the archive is finished. */
  readonly path: string;
  /** Key of an encrypted archive. */
  readonly key: FileKey | undefined;
  /**
   * Writes synchronously, so that a slow disk applies backpressure to the producer. The caller may reuse the buffer
   * afterward.
   *
   * @throws BackupError `diskFull`, `fileAccess`
   */
  write(bytes: Uint8Array): void;
  /**
   * Writes the last bytes of an encrypted archive, so that the file at `path` can be read. `finish` includes this.
   *
   * @throws BackupError `diskFull`, `fileAccess`
   */
  end(): void;
  /**
   * Flushes the file if requested, which may be slow, and renames it according to its content. Never overwrites a file.
   *
   * @param sha256 Hash of the file, if the caller computed it.
   * @throws BackupError `diskFull` or `fileAccess`. The file then remains for `abort` to remove.
   */
  finish(kind: ArchiveKind, sha256?: string): Promise<WrittenFile>;
  /** Closes and removes the file unless it is finished. Never throws; safe to call twice. */
  abort(): void;
}

interface ArchiveFileOptions {
  /** A key that has encrypted nothing yet. With a key, only ciphertext is written to the file. */
  key?: FileKey | undefined;
  /** False if the caller computes the hash. Default: true. */
  shouldHash?: boolean;
  /** False if the archive need not survive a power failure. Default: true. */
  shouldFlush?: boolean;
}

/**
 * Opens a new archive in a stream's folder. Intended for a dedicated thread: it uses blocking I/O instead of the small
 * thread pool that the whole process shares.
 *
 * @throws BackupError `diskFull`, `fileAccess`
 */
export async function openArchiveFile(
  folder: string,
  { key, shouldHash = true, shouldFlush = true }: ArchiveFileOptions = {},
): Promise<ArchiveSink> {
  const encryptor = key && (await AgeEncryptor.create(key, (bytes) => sink.writeToFile(bytes)));
  const sink: FileSink = new FileSink(folder, { shouldHash, shouldFlush }, key, encryptor);
  return sink;
}

class FileSink implements ArchiveSink {
  bytes = 0;
  readonly path: string;
  private readonly hash = createHash('sha256');
  private descriptor: number | undefined;

  constructor(
    private readonly folder: string,
    private readonly options: { shouldHash: boolean; shouldFlush: boolean },
    readonly key: FileKey | undefined,
    private readonly encryptor: AgeEncryptor | undefined,
  ) {
    // Use a unique name, because the thread of an abandoned attempt may still be running.
    this.path = join(folder, `archive-${randomBytes(4).toString('hex')}${partialSuffix}`);
    this.descriptor = withFileErrorsSync('create the archive', this.path, () =>
      openSync(this.path, exclusiveCreateFlags, privateFileMode),
    );
  }

  write(bytes: Uint8Array): void {
    if (this.encryptor === undefined) this.writeToFile(bytes);
    else this.encryptor.write(bytes);
  }

  end(): void {
    this.encryptor?.end();
  }

  writeToFile(bytes: Uint8Array): void {
    withFileErrorsSync('write the archive', this.path, () => writeAllSync(this.requireDescriptor(), bytes));
    if (this.options.shouldHash) this.hash.update(bytes);
    this.bytes += bytes.length;
  }

  async finish(kind: ArchiveKind, sha256?: string): Promise<WrittenFile> {
    this.end();
    const name = archiveFileNameOf(kind, this.key !== undefined);
    await withFileErrors('finish the archive', this.path, async () => {
      const descriptor = this.requireDescriptor();
      if (this.options.shouldFlush) fsyncSync(descriptor);
      this.close();
      const existingArchive = archiveFileNames.find((file) => existsSync(join(this.folder, file)));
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
    return { name, size: this.bytes, sha256: sha256 ?? this.hash.digest('hex') };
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
