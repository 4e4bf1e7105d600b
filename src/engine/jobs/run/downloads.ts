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
import { VerificationLog } from '../../catalog/verificationLog';
import type { Keyring } from '../../encryption/keyring';
import { BackupError, isDamageCode, toBackupError } from '../../errors';
import type { Phase } from '../../progress';
import { isRemote } from '../../storage/address';
import { WorkerPool } from '../../transfer/threads/workerPool';
import { inParallel } from '../../util/async/inParallel';
import { Semaphore } from '../../util/async/semaphore';
import { maxSmallStreamBytes } from './inFlightLimiter';
import { mergeChain } from './mergeChain';
import { reportProgress, type OperationContext } from './operationContext';
import { RunMeter } from './runMeter';
import {
  findArchiveToCopy,
  toDownloadProgress,
  withAddress,
  type NamedArchive,
  type StreamArchive,
} from './remoteArchive';
import { readKeys } from '../../encryption/keyRequests';

const maxConcurrentDownloads = 8;

const maxConcurrentLargeMerges = 2;

/**
 * The temporary copies of the archives that one operation reads: downloads of remote archives, and increments that are
 * merged with their ancestors. Any other archive is read in place.
 */
export class Downloads {
  /** Each archive's copy, or the problem that prevents reading it, by address. */
  private readonly outcomes = new Map<string, DownloadedArchive | BackupError>();
  private readonly releases = new Map<string, () => void>();

  constructor(private readonly ctx: OperationContext) {}

  /** Addresses of the archives that this operation holds. */
  get paths(): string[] {
    return [...this.releases.keys()];
  }

  /**
   * Downloads and merges the archives of these streams as necessary, after checking the free space for all of them. The problem of a
   * single archive is thrown by {@link copyOf}.
   *
   * @throws BackupError `diskFull`, `changedMeanwhile`, `cancelled`, or a failure of the store
   */
  async fetch(streams: readonly StreamArchive[]): Promise<void> {
    const { ctx } = this;
    const { signal } = ctx;
    const needed = await this.findNeeded(streams.flatMap((stream) => findArchiveToCopy(stream) ?? []));
    await makeDownloadSpace(needed.reduce((sum, { size }) => sum + size, 0));
    const meter = new RunMeter(
      'download',
      needed.map(({ stream, size }) => [stream, size]),
    );
    const mergeRun = { pool: new WorkerPool(ctx), verifications: new VerificationLog(), signal };
    const largeMerges = new Semaphore(maxConcurrentLargeMerges);
    const fetchArchive = async (archive: NamedArchive) => {
      const { increment, path, size } = archive;
      const onProgress = (phase: Phase, bytes: number) =>
        reportProgress(ctx, meter.report({ ...toDownloadProgress(archive, bytes), phase }));
      onProgress(isRemote(path) ? 'download' : 'verify', 0);
      const merge = increment && (() => mergeChain(increment, { ...mergeRun, onProgress }));
      const create = merge && size > maxSmallStreamBytes ? () => largeMerges.run(merge) : merge;
      const options = { signal, onProgress: (bytes: number) => onProgress('download', bytes) };
      this.outcomes.set(path, await getSharedDownload(archive, options, create).catch(toArchiveProblem));
      reportProgress(ctx, meter.end(archive.stream));
    };
    await inParallel(needed, maxConcurrentDownloads, fetchArchive).finally(() => mergeRun.pool.dispose());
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

  /** Returns a stream or task that describes its archive's copy. Throws like {@link copyOf}. */
  toLocal<T extends { archivePath?: string }>(item: T): T {
    const copy = this.copyOf(item.archivePath);
    if (copy?.merged === undefined) return copy === undefined ? item : { ...item, archivePath: copy.path };
    const { path: archivePath, size: archiveBytes, sha256, merged } = copy;
    const state = 'state' in item && { state: merged.state };
    return { ...item, archivePath, archiveBytes, sha256, ...state, isIncrement: false };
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
    const lacksKey = archives.some(isEncrypted) && (await readKeys(this.ctx.keyring, 'identities')).keys.length === 0;
    for (const { path } of archives) if (!this.releases.has(path)) this.releases.set(path, holdDownload(path));
    await inParallel(archives, maxConcurrentDownloads, async (archive) => {
      const outcome =
        lacksKey && isEncrypted(archive) ? noKeyError(archive, this.ctx.keyring) : await findSharedDownload(archive);
      if (outcome !== undefined) this.outcomes.set(archive.path, outcome);
    });
    return archives.filter(({ path }) => !this.outcomes.has(path));
  }
}

/** Runs `body` with the copies that it fetches. An error that it throws names the archives instead of their copies. */
export async function withDownloads<T>(ctx: OperationContext, body: (downloads: Downloads) => Promise<T>): Promise<T> {
  const downloads = new Downloads(ctx);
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
  if (isDamageCode(error.code) || ['fileAccess', 'keyRequired', 'limitExceeded'].includes(error.code)) return error;
  throw error;
}

function noKeyError({ path }: RemoteFile, { missingKeyHint }: Keyring): BackupError {
  return new BackupError('keyRequired', `${path} is encrypted, and no private key is available. ${missingKeyHint}`);
}
