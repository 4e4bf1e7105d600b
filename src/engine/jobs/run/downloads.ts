import { encryptedSuffix } from '../../backupSet/layout/layout';
import type { DownloadedArchive } from '../../backupSet/remote/downloadArchive';
import type { RemoteFile } from '../../backupSet/remote/downloadFile';
import {
  discardDownloads,
  findSharedDownload,
  getSharedDownload,
  holdDownload,
  makeDownloadSpace,
} from '../../backupSet/remote/sharedDownloads';
import { isDamageCode } from '../../catalog/verificationLog';
import { getKeyring } from '../../encryption/keyring';
import { BackupError, toBackupError } from '../../errors';
import type { RunProgress } from '../../progress';
import { inParallel } from '../../util/inParallel';
import { RunMeter } from './runMeter';
import {
  toDownloadProgress,
  toRemoteArchive,
  withAddress,
  type NamedArchive,
  type StreamArchive,
} from './remoteArchive';
import { requestKeys } from '../../encryption/keyRequests';

const maxConcurrentDownloads = 8;

/** The local copies of the remote archives that one operation reads. A local archive is read in place. */
export class Downloads {
  /** Each archive's copy, or the problem that prevents reading it, by address. */
  private readonly outcomes = new Map<string, DownloadedArchive | BackupError>();
  private readonly releases = new Map<string, () => void>();

  constructor(
    private readonly report: (progress: RunProgress) => void,
    private readonly signal: AbortSignal,
  ) {}

  /** Addresses of the archives that this operation holds. */
  get paths(): string[] {
    return [...this.releases.keys()];
  }

  /**
   * Downloads the remote archives of these streams, after checking the free space for all of them. The problem of a
   * single archive is thrown by {@link copyOf}.
   *
   * @throws BackupError `diskFull`, `changedMeanwhile`, `cancelled`, or a failure of the store
   */
  async fetch(streams: readonly StreamArchive[]): Promise<void> {
    const needed = await this.findNeeded(streams.flatMap((stream) => toRemoteArchive(stream) ?? []));
    await makeDownloadSpace(needed.reduce((sum, { size }) => sum + size, 0));
    const meter = new RunMeter(
      'download',
      needed.map(({ stream, size }) => [stream, size]),
    );
    await inParallel(needed, maxConcurrentDownloads, async (archive) => {
      const onProgress = (bytes: number) => this.report(meter.report(toDownloadProgress(archive, bytes)));
      onProgress(0);
      const outcome = await getSharedDownload(archive, { signal: this.signal, onProgress }).catch(toArchiveProblem);
      this.outcomes.set(archive.path, outcome);
      this.report(meter.end(archive.stream));
    });
  }

  /**
   * Returns the copy of a fetched archive, or undefined for a local archive.
   *
   * @throws BackupError if the archive is missing or damaged, or needs a key.
   */
  copyOf(archivePath: string | undefined): DownloadedArchive | undefined {
    const outcome = archivePath === undefined ? undefined : this.outcomes.get(archivePath);
    if (outcome instanceof BackupError) throw outcome;
    return outcome;
  }

  /** Returns a stream or task with the path of its archive's copy. Throws like {@link copyOf}. */
  toLocal<T extends { archivePath?: string }>(item: T): T {
    const copy = this.copyOf(item.archivePath);
    return copy === undefined ? item : { ...item, archivePath: copy.path };
  }

  /** Converts an error about the copies of these archives into one that names the archives. */
  toRemoteError(thrown: unknown, paths: readonly string[] = this.paths): BackupError {
    return paths.reduce((error, path) => {
      const outcome = this.outcomes.get(path);
      return outcome === undefined || outcome instanceof BackupError ? error : withAddress(error, outcome.path, path);
    }, toBackupError(thrown));
  }

  /** Ends the use of all copies. They are kept for other operations until they have been idle for a while. */
  release(): void {
    for (const release of this.releases.values()) release();
    this.releases.clear();
    this.outcomes.clear();
  }

  /** Removes the copies of these archives, unless another operation is using them. */
  async discard(paths: readonly string[] = this.paths): Promise<void> {
    for (const path of paths) {
      this.releases.get(path)?.();
      this.releases.delete(path);
      this.outcomes.delete(path);
    }
    await discardDownloads(paths);
  }

  /** Holds the archives, and returns those that must be downloaded. */
  private async findNeeded(archives: readonly NamedArchive[]): Promise<NamedArchive[]> {
    const isEncrypted = ({ path }: NamedArchive) => path.endsWith(encryptedSuffix);
    // Without a key, the download of an encrypted archive would be wasted.
    const lacksKey = archives.some(isEncrypted) && (await requestKeys('identities')).keys.length === 0;
    for (const { path } of archives) if (!this.releases.has(path)) this.releases.set(path, holdDownload(path));
    await inParallel(archives, maxConcurrentDownloads, async (archive) => {
      const outcome = lacksKey && isEncrypted(archive) ? noKeyError(archive) : await findSharedDownload(archive);
      if (outcome !== undefined) this.outcomes.set(archive.path, outcome);
    });
    return archives.filter(({ path }) => !this.outcomes.has(path));
  }
}

/** Runs `body` with the copies that it fetches. An error that it throws names the archives instead of their copies. */
export async function withDownloads<T>(
  report: (progress: RunProgress) => void,
  signal: AbortSignal,
  body: (downloads: Downloads) => Promise<T>,
): Promise<T> {
  const downloads = new Downloads(report, signal);
  try {
    return await body(downloads);
  } catch (error) {
    throw downloads.paths.length === 0 ? error : downloads.toRemoteError(error);
  } finally {
    downloads.release();
  }
}

/** Returns an error that concerns only one archive, and throws any other. */
function toArchiveProblem(thrown: unknown): BackupError {
  const error = toBackupError(thrown);
  if (isDamageCode(error.code) || error.code === 'fileAccess') return error;
  throw error;
}

function noKeyError({ path }: RemoteFile): BackupError {
  return new BackupError(
    'keyRequired',
    `${path} is encrypted, and no private key is available. ${getKeyring().missingKeyHint}`,
  );
}
