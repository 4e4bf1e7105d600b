import { stat } from 'node:fs/promises';
import { withFileErrors } from '../../disk/fileError';
import { type UnpackedCopy } from '../../disk/packed/unpackedCopy';
import { CopyHolder, type CopyRequest } from '../../disk/temporary/copyHolder';
import { resolvePath, traitsOf } from '../../storage/address';
import { assertNotBrokenLink, pathExists, readStoredFingerprint } from '../../storage/storedFiles';
import { raceWithAbort } from '../../util/async/abort';
import { listFolder, listOptionalFolder, type FolderListing } from '../layout/listFolder';
import { locationOf } from '../location/locationOf';
import { isPackedBackup, unpackBackup } from './packedBackup';

/** The kind of item at a path that the user chose as a source. */
export type ClassifiedSource = { path: string } & (
  | { kind: 'folder'; listing: FolderListing }
  | { kind: 'file' }
  /** A backup folder that was packed with tar. */
  | { kind: 'packed'; copy: UnpackedCopy }
);

interface ClassifyOptions {
  /** The noun for the source in errors. Default: `backup`. */
  noun?: 'backup' | 'configuration';
  /** Holds the unpacked copy of a tar file. Default: the copy is kept until it is idle. */
  copies?: CopyHolder | undefined;
  signal?: AbortSignal | undefined;
}

/**
 * Finds out whether a source is a folder, a file or a packed folder, and unpacks the last.
 *
 * @throws BackupError `fileAccess` if it does not exist; `notABackup`; an error of the storage.
 */
export async function classifySource(source: string, options: ClassifyOptions = {}): Promise<ClassifiedSource> {
  const { noun = 'backup', copies = new CopyHolder(), signal } = options;
  const path = resolvePath(source);
  const listing = await (traitsOf(path).isOnDisk ? listLocalSource(path, noun) : listPrefixSource(path, signal));
  if (listing !== undefined) return { kind: 'folder', path, listing };
  if (!(await isPackedBackup(path, signal))) return { kind: 'file', path };
  const fingerprint = await readStoredFingerprint(path);
  const request: CopyRequest<UnpackedCopy & { fingerprint: string }> = {
    key: `unpacked ${path}`,
    isCurrent: (copy) => copy.fingerprint === fingerprint,
    isIntact: ({ folder }) => pathExists(folder),
  };
  const copy = await copies.get(request, async () => ({ ...(await unpackBackup(path, signal)), fingerprint }), signal);
  if (options.copies === undefined) copies.release();
  return { kind: 'packed', path, copy };
}

/** Lists a source. Returns undefined if it is a file. */
async function listLocalSource(path: string, noun: string): Promise<FolderListing | undefined> {
  const found = await withFileErrors(`read the ${noun}`, path, () =>
    stat(path).catch(async (error: unknown) => {
      await assertNotBrokenLink(path);
      throw error;
    }),
  );
  return found.isDirectory() ? await listFolder(path) : undefined;
}

/** Lists a source in object storage. Returns undefined if it is an object. */
async function listPrefixSource(path: string, signal?: AbortSignal): Promise<FolderListing | undefined> {
  const listing = await listOptionalFolder(path, signal);
  if (listing === undefined && (await pathExists(path))) return undefined;
  if (listing?.hasManifest !== true) await locationOf(path).assertNotUnfinished(path);
  return listing ?? (await listFolder(path, signal));
}

/** Waits for the reading of a source. A cancellation ends the wait for requests, which can take minutes to time out. */
export async function awaitSource<T>(
  path: string,
  reading: Promise<T>,
  signal?: AbortSignal,
  noun = 'backup',
): Promise<T> {
  return await raceWithAbort(reading, traitsOf(path).isMetered ? signal : undefined, `Reading the ${noun}`);
}
