import {
  assertDownloadSpace,
  downloadArchive,
  withAddress,
  type DownloadedArchive,
  type RemoteFile,
} from '../../../backupSet/location/s3/downloadArchive';
import type { SourceStream } from '../../../backupSet/read/source';
import { toBackupError, type BackupError } from '../../../errors';
import type { TransferProgress } from '../../../progress';
import { storageOf } from '../../../storage/storageOf';
import { Semaphore } from '../../../util/async/semaphore';
import { makeDownloadSpace, toDownloadProgress, toRemoteArchive } from '../../source/fetchArchives';

const maxConcurrentDownloads = 32;

type OnProgress = (progress: TransferProgress) => void;

/**
 * Returns the number of archives to verify concurrently: `parallel` if there is space to download that many, else 1.
 *
 * @throws BackupError `diskFull` if the largest archive does not fit.
 */
export async function fitToFreeSpace(streams: readonly SourceStream[], parallel: number): Promise<number> {
  const sizes = streams
    .flatMap((stream) =>
      toRemoteArchive(stream) === undefined
        ? []
        : Math.max(...[stream, ...(stream.ancestors ?? [])].map(({ archiveBytes }) => archiveBytes)),
    )
    .sort((a, b) => b - a);
  await makeDownloadSpace(sizes[0] ?? 0);
  return await assertDownloadSpace(sizes.slice(0, parallel).reduce((sum, size) => sum + size, 0)).then(
    () => parallel,
    () => 1,
  );
}

/** Downloads the archives of a verification. It never uses an earlier copy, because it must read what is stored now. */
export class VerificationDownloads {
  /** The failure that ends all further downloads, each of which would wait for its own timeouts. */
  private outage: BackupError | undefined;
  private readonly slots = new Semaphore(maxConcurrentDownloads);

  constructor(private readonly signal: AbortSignal) {}

  /**
   * Calls `body` with a stream whose archive is local, and then removes the copy, if there is one.
   *
   * @throws BackupError An error of `downloadArchive` or of `body`.
   */
  async read<T>(
    stream: SourceStream,
    onProgress: OnProgress,
    body: (local: SourceStream, onProgress: OnProgress) => Promise<T>,
  ): Promise<T> {
    const archive = toRemoteArchive(stream);
    if (archive === undefined) return await body(stream, onProgress);
    const report = (bytes: number) => onProgress(toDownloadProgress(archive, bytes));
    const copy = await this.slots.run(() => this.download(archive, report));
    try {
      // The download has counted the bytes, so the progress of the run must not start again.
      return await body({ ...stream, archivePath: copy.path }, (progress) =>
        onProgress({ ...progress, bytes: copy.size }),
      );
    } catch (error) {
      throw withAddress(toBackupError(error), copy.path, archive.path);
    } finally {
      await copy.remove();
    }
  }

  private async download(archive: RemoteFile, onProgress: (bytes: number) => void): Promise<DownloadedArchive> {
    if (this.outage !== undefined) throw this.outage;
    onProgress(0);
    return await downloadArchive(archive, { signal: this.signal, onProgress }).catch(async (thrown: unknown) => {
      const error = toBackupError(thrown);
      if (error.code === 'storageUnavailable' && !(await this.isReachable(archive.path))) this.outage = error;
      throw error;
    });
  }

  private async isReachable(path: string): Promise<boolean> {
    return await storageOf(path)
      .stat(path, { signal: this.signal })
      .then(
        () => true,
        () => false,
      );
  }
}
