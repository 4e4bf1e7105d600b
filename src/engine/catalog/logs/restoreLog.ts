/** Records the recent restores of a context next to its sets. Only the history reads them, and no verdict depends on them. */
import { randomUUID } from 'node:crypto';
import { listOf, numberOf, objectOf, textOf } from '../../nats/api/replies';
import { storageOf } from '../../storage/storageOf';
import { inParallel } from '../../util/async/inParallel';
import { decodeDeployment, type Deployment } from '../judgement/deployment';
import { catalogPath, folderExists, listCatalogFolder, readCatalogFile, writeCatalogFile } from './catalogFolder';

const folderName = 'restores';
const maxFileBytes = 64 * 1024 * 1024;
const maxRecords = 50;
const maxConcurrentReads = 8;

export interface RestoreRecord {
  /** End of the restore, in milliseconds since 1970. */
  time: number;
  summary: string;
  /** The server that was changed, which need not be the one that is backed up. */
  target: Deployment;
  streams: {
    /** Name that the stream was restored under. */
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
 * Returns the recent restores, oldest first. Skips damaged files.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readRestoreRecords(contextFolder: string): Promise<RestoreRecord[]> {
  const paths = await listRecordFiles(contextFolder);
  const files = await inParallel(paths, maxConcurrentReads, (path) => readCatalogFile(path, maxFileBytes));
  return files
    .map(objectOf)
    .map(({ time, summary, target, streams }) => ({
      time: numberOf(time),
      summary: textOf(summary),
      target: decodeDeployment(target),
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
  // Each record has its own file, because restores can end concurrently.
  await writeCatalogFile(contextFolder, [folderName, `${record.time}-${randomUUID()}.json`], record);
  for (const path of (await listRecordFiles(contextFolder)).slice(0, -maxRecords)) await storageOf(path).remove(path);
}

async function listRecordFiles(contextFolder: string): Promise<string[]> {
  const { files } = await listCatalogFolder(contextFolder, folderName);
  const records = files.filter(({ name }) => /^\d+-[\w-]+\.json$/.test(name));
  return records.map(({ name }) => catalogPath(contextFolder, folderName, name)).sort();
}
