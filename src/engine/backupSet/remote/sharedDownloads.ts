/**
 * Downloads that outlive one call, because a restore reads an archive for each plan and for the upload, and browsing
 * reads it for each page.
 */
import { isDeepStrictEqual } from 'node:util';
import { readFileIdentity } from '../../disk/archiveFile';
import { CopyCache, type TemporaryCopy } from '../../disk/temporary/copyCache';
import type { FileTransferOptions } from '../../storage/storage';
import { raceWithAbort } from '../../util/async/abort';
import { readStoredFingerprint } from '../layout/storedFiles';
import { assertDownloadSpace, downloadArchive, type DownloadedArchive } from './downloadArchive';
import type { RemoteFile } from './downloadFile';

/** An archive that is read through a temporary copy. */
export interface SharedArchive extends RemoteFile {
  /** Identifies the content of a copy that is not a plain download, such as an increment merged with its ancestors. */
  contentId?: string;
}

const copies = new CopyCache<DownloadedArchive & TemporaryCopy & { contentId: string | undefined }>();
/** The latest request for each address. It settles when that request and all earlier ones have finished. */
const latestRequests = new Map<string, Promise<unknown>>();

/**
 * Returns a local copy of an archive, and downloads it unless an earlier copy is still valid. Hold the address with
 * {@link holdDownload} while the copy is in use.
 *
 * @param create Writes the copy. Default: downloads the archive.
 * @throws BackupError An error of {@link downloadArchive} or of `create`.
 */
export function getSharedDownload(
  archive: SharedArchive,
  options: FileTransferOptions,
  create = () => downloadArchive(archive, options),
): Promise<DownloadedArchive> {
  const { path } = archive;
  const previous = latestRequests.get(path) ?? Promise.resolve();
  const request = raceWithAbort(previous, options.signal, `The download of ${path}`).then(async () => {
    const known = await findSharedDownload(archive);
    if (known !== undefined) return known;
    const copy = { ...(await create()), file: path, contentId: archive.contentId };
    copies.add(copy);
    return copy;
  });
  const settled = Promise.allSettled([previous, request]).then(() => {
    if (latestRequests.get(path) === settled) latestRequests.delete(path);
  });
  latestRequests.set(path, settled);
  return request;
}

/** Returns an earlier copy that still has the archive's content. */
export async function findSharedDownload({
  path,
  sha256,
  contentId,
}: SharedArchive): Promise<DownloadedArchive | undefined> {
  for (const copy of copies.list(path).filter((each) => each.contentId === contentId)) {
    const isCurrent =
      contentId !== undefined ||
      (sha256 === undefined ? copy.version === (await readStoredFingerprint(path)) : copy.sha256 === sha256);
    if (!isCurrent) continue;
    // The system may have cleaned its temporary folder.
    if (isDeepStrictEqual(await readFileIdentity(copy.path).catch(() => undefined), copy.identity)) return copy;
    await copies.remove(copy);
  }
  return undefined;
}

/** Keeps the copies of an archive until the returned function is called. */
export function holdDownload(path: string): () => void {
  return copies.hold(path);
}

/** Removes the copies of these archives, or of all archives, unless they are held. Never throws. */
export async function discardDownloads(paths: Iterable<string> = copies.list().map(({ file }) => file)): Promise<void> {
  for (const path of paths) for (const copy of copies.list(path)) if (!copies.isHeld(path)) await copies.remove(copy);
}

/**
 * Checks that there is space for new downloads, and removes idle copies if necessary.
 *
 * @throws BackupError `diskFull`, `fileAccess`
 */
export async function makeDownloadSpace(bytes: number): Promise<void> {
  await assertDownloadSpace(bytes).catch(async () => {
    await discardDownloads();
    await assertDownloadSpace(bytes);
  });
}
