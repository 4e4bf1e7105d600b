import { createHash, randomBytes, type Hash } from 'node:crypto';
import { open, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { removeWithRetry, renameWithRetry, withFileErrors } from '../../disk/fileError';
import { exclusiveCreateFlags, privateFileMode } from '../../disk/privateFile';

const writeBytes = 1024 * 1024;

/** A file that is being downloaded under a temporary name, with the hashes of its content. */
export class PartialDownload {
  /** Number of bytes appended, including those that are still buffered. */
  size = 0;
  private sha256 = createHash('sha256');
  private md5: Hash | undefined;
  private chunks: Buffer[] = [];
  private writtenBytes = 0;

  private constructor(
    private readonly path: string,
    private readonly temporaryPath: string,
    private readonly file: FileHandle,
  ) {}

  static async create(path: string): Promise<PartialDownload> {
    const temporaryPath = join(dirname(path), `.${randomBytes(6).toString('hex')}.tmp`);
    const file = await withFileErrors('write the file', path, () =>
      open(temporaryPath, exclusiveCreateFlags, privateFileMode),
    );
    return new PartialDownload(path, temporaryPath, file);
  }

  /** Empties the file. */
  async restart(computesMd5: boolean): Promise<void> {
    if (this.writtenBytes > 0) await withFileErrors('write the file', this.path, () => this.file.truncate(0));
    [this.size, this.writtenBytes, this.chunks] = [0, 0, []];
    [this.sha256, this.md5] = [createHash('sha256'), computesMd5 ? createHash('md5') : undefined];
  }

  async append(chunk: Buffer): Promise<void> {
    this.sha256.update(chunk);
    this.md5?.update(chunk);
    this.chunks.push(chunk);
    this.size += chunk.length;
    if (this.size - this.writtenBytes >= writeBytes)
      await withFileErrors('write the file', this.path, () => this.write());
  }

  /** Returns the hashes in lowercase hex. Nothing may be appended afterward. */
  digest(): { sha256: string; md5: string | undefined } {
    return { sha256: this.sha256.digest('hex'), md5: this.md5?.digest('hex') };
  }

  /** Flushes the file to disk and gives it its final name. */
  async commit(): Promise<void> {
    await withFileErrors('write the file', this.path, async () => {
      await this.write();
      await this.file.sync();
      await this.file.close();
      await renameWithRetry(this.temporaryPath, this.path);
    });
  }

  async discard(): Promise<void> {
    await this.file.close();
    await removeWithRetry(this.temporaryPath, { force: true });
  }

  private async write(): Promise<void> {
    let chunks = this.chunks.splice(0);
    while (this.writtenBytes < this.size) {
      const { bytesWritten } = await this.file.writev(chunks, this.writtenBytes);
      this.writtenBytes += bytesWritten;
      // On a nearly full disk, a write can be partial without reporting an error.
      if (this.writtenBytes < this.size) chunks = [Buffer.concat(chunks).subarray(bytesWritten)];
    }
  }
}
