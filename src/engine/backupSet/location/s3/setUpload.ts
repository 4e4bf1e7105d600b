import { BackupError, toBackupError } from '../../../errors';
import { joinPath } from '../../../storage/address';
import type { FileTransferOptions, RequestOptions, Storage, TransferredFile } from '../../../storage/storage';
import { storageOf } from '../../../storage/storageOf';
import { inParallel } from '../../../util/async/inParallel';
import { Semaphore } from '../../../util/async/semaphore';
import { manifestName, uploadMarkerName } from '../../layout/layout';
import { immediately, type InOrder } from '../location';
import { markerRefreshIntervalMs, writeUploadMarker, type RecordedObject } from './uploadMarker';

/** Maximum number of concurrent uploads. Latency dominates for small files. */
export const maxConcurrentUploads = 16;

/**
 * The upload of one backup set to object storage. The set becomes visible only with its manifest, which is stored last.
 * The caller must end with {@link close}.
 */
export class SetUpload {
  private readonly storage: Storage;
  private readonly objects = new Map<string, RecordedObject>();
  private readonly semaphore = new Semaphore(maxConcurrentUploads);
  private refreshTimer: NodeJS.Timeout | undefined;
  private lastRefresh = Promise.resolve();

  constructor(readonly directory: string) {
    this.storage = storageOf(directory);
  }

  /**
   * Writes the marker, and keeps it fresh.
   *
   * @throws BackupError An error of the storage.
   */
  async start(options?: RequestOptions): Promise<void> {
    const writeMarker = () => writeUploadMarker(this.directory, { state: 'incomplete', objects: new Map() }, options);
    await writeMarker();
    // A failed refresh is harmless, because every uploaded object is a sign of life too.
    const refresh = () => (this.lastRefresh = this.lastRefresh.then(writeMarker).catch(() => undefined));
    this.refreshTimer = setInterval(() => void refresh(), markerRefreshIntervalMs).unref();
  }

  /**
   * Uploads a file. The caller must check the returned hash.
   *
   * @param path Path in the set, with forward slashes.
   * @throws BackupError An error of the storage.
   */
  async put(localFile: string, path: string, options?: FileTransferOptions): Promise<TransferredFile> {
    const target = joinPath(this.directory, path);
    const uploaded = await this.semaphore.run(() => this.storage.upload(localFile, target, options));
    this.objects.set(path, uploaded);
    return uploaded;
  }

  /**
   * Removes the objects that do not belong to the set. An upload that failed may still have created its object.
   * If the credentials cannot delete, the objects remain, so that one failed stream does not cost the whole set.
   *
   * @throws BackupError An error of the storage.
   */
  async removeAllExcept(paths: ReadonlySet<string>, options?: RequestOptions): Promise<void> {
    for (const path of this.objects.keys()) if (!paths.has(path)) this.objects.delete(path);
    const { files } = await this.storage.list(this.directory, { ...options, recursive: true });
    const unlisted = files.filter(({ name }) => name !== uploadMarkerName && !paths.has(name));
    try {
      await inParallel(unlisted, maxConcurrentUploads, ({ name }) =>
        this.storage.remove(joinPath(this.directory, name), options),
      );
    } catch (error) {
      if (toBackupError(error).code !== 'storageDenied') throw error;
    }
  }

  /**
   * Completes the set by storing its manifest, and confirms that every object exists as it was uploaded.
   *
   * @param list Runs the upload of the manifest.
   * @throws BackupError `changedMeanwhile` if an object is missing or was replaced; an error of the storage.
   */
  async commit(manifestFile: string, options?: RequestOptions, list: InOrder = immediately): Promise<void> {
    await this.close();
    const { directory, objects } = this;
    // Record the ETags first, so that a set has them even if the process is killed right after the manifest.
    await writeUploadMarker(directory, { state: 'incomplete', objects }, options);
    // A set that already lacks an object must never become visible.
    await this.assertObjectsExist(options);
    await list(async () => void (await this.put(manifestFile, manifestName, options)));
    await this.assertObjectsExist(options);
    // The set is complete without this write, which only protects its objects if the manifest is ever lost.
    await writeUploadMarker(directory, { state: 'complete', objects }, options).catch(() => undefined);
  }

  /** Stops refreshing the marker. Never throws; safe to call twice. */
  async close(): Promise<void> {
    clearInterval(this.refreshTimer);
    await this.lastRefresh;
  }

  private async assertObjectsExist(options?: RequestOptions): Promise<void> {
    const { files } = await this.storage.list(this.directory, { ...options, recursive: true });
    const stored = new Map(files.map((file) => [file.name, file]));
    for (const [path, { size, version }] of this.objects) {
      const found = stored.get(path);
      if (found?.size === size && found.version === version) continue;
      const problem = found === undefined ? 'is missing' : 'has changed';
      const text =
        `${joinPath(this.directory, path)} ${problem} after it was uploaded. ` +
        "Check the bucket's lifecycle rules and the other programs that write to it, then try again.";
      throw new BackupError('changedMeanwhile', text);
    }
  }
}
