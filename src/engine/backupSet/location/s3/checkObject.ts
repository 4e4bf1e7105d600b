import { sha256Of } from '../../../disk/privateFile';
import { isConvertedContent, maxConvertedBytesOf } from '../../../disk/sha256OfText';
import { toBackupError } from '../../../errors';
import { storageOf } from '../../../storage/storageOf';
import { hashMismatchError, sizeMismatchError } from '../../layout/mismatchErrors';
import type { ManifestFileEntry } from '../../manifest/manifest';
import { assertDownloadSpace, downloadArchive } from './downloadArchive';
import { fetchConfirmed } from './fetchConfirmed';

/** Maximum size of an archive that is hashed in memory instead of being downloaded to disk. */
const maxInMemoryBytes = 1024 * 1024;

/**
 * Compares an object with its entry in the manifest.
 *
 * @throws BackupError `archiveMismatch`, `archiveTruncated`, `fileAccess`, or an error of {@link downloadArchive}
 */
export async function checkObject(path: string, listed: ManifestFileEntry, signal?: AbortSignal): Promise<void> {
  const isJson = path.endsWith('.json');
  if (isJson || listed.size <= maxInMemoryBytes) {
    return await checkInMemory(path, listed, isJson, signal).catch(async (error: unknown) => {
      if (toBackupError(error).code === 'limitExceeded') await assertSize(path, listed, signal);
      throw error;
    });
  }
  await assertSize(path, listed, signal);
  await assertDownloadSpace(listed.size);
  await (await downloadArchive({ ...listed, path }, { signal })).remove();
}

async function checkInMemory(
  path: string,
  listed: ManifestFileEntry,
  isJson: boolean,
  signal: AbortSignal | undefined,
): Promise<void> {
  const read = async () => {
    const bytes = await storageOf(path).read(path, maxConvertedBytesOf(listed.size), { signal });
    const sha256 = sha256Of(bytes);
    const isIntact = sha256 === listed.sha256 || (isJson && isConvertedContent(bytes, listed.sha256));
    return { size: bytes.length, sha256, isIntact };
  };
  const { size, isIntact } = await fetchConfirmed(path, read, (fetched) => fetched.isIntact);
  if (!isIntact) throw size === listed.size ? hashMismatchError(path) : sizeMismatchError(path, size, listed.size);
}

async function assertSize(path: string, listed: ManifestFileEntry, signal: AbortSignal | undefined): Promise<void> {
  const found = await storageOf(path).stat(path, { signal });
  if (found !== undefined && found.size !== listed.size) throw sizeMismatchError(path, found.size, listed.size);
}
