/** Records the recent restores of a context next to its sets. Only the history reads them, and no verdict depends on them. */
import { listOf, numberOf, objectOf, textOf } from '../../nats/api/replies';
import { catalogPath, folderExists, readCatalogFile, writeCatalogFile } from './catalogFolder';

const fileName = 'restores.json';
const maxFileBytes = 64 * 1024 * 1024;
const maxRecords = 200;

/** Maximum number of streams in the earlier records, which bounds the time to parse the file. */
const maxStreams = 5000;

export interface RestoreRecord {
  /** End of the restore, in milliseconds since 1970. */
  time: number;
  summary: string;
  /** Addresses of the server that was changed, which need not be the one that is backed up. */
  addresses: string[];
  streams: {
    /** Name of the stream in the backup. */
    name: string;
    /** Absolute path or address of the backup, which may have been deleted since. */
    source: string;
    /** Sentences about the changes on the server. */
    effect: string;
    /** Present if the restore of this stream failed, was canceled or was not confirmed to match. */
    problem?: string;
  }[];
}

/**
 * Returns the recent restores, oldest first. A damaged file counts as empty.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readRestoreRecords(contextFolder: string): Promise<RestoreRecord[]> {
  const json = await readCatalogFile(catalogPath(contextFolder, fileName), maxFileBytes);
  return listOf(json?.['restores'])
    .map(objectOf)
    .map(({ time, summary, addresses, streams }) => ({
      time: numberOf(time),
      summary: textOf(summary),
      addresses: listOf(addresses).map(textOf),
      streams: listOf(streams)
        .map(objectOf)
        .map(({ name, source, effect, problem }) => ({
          name: textOf(name),
          source: textOf(source),
          effect: textOf(effect),
          ...(problem !== undefined && { problem: textOf(problem) }),
        })),
    }))
    .filter(({ time }) => time > 0);
}

/**
 * Adds a record and drops the oldest ones. Does nothing if the folder does not exist and therefore has no backups.
 *
 * @throws BackupError An error of the storage.
 */
export async function appendRestoreRecord(contextFolder: string, record: RestoreRecord): Promise<void> {
  if (!(await folderExists(contextFolder))) return;
  const restores = [record];
  let streamCount = 0;
  for (const earlier of (await readRestoreRecords(contextFolder)).reverse()) {
    streamCount += earlier.streams.length;
    if (streamCount > maxStreams || restores.length === maxRecords) break;
    restores.unshift(earlier);
  }
  await writeCatalogFile(contextFolder, [fileName], { restores });
}
