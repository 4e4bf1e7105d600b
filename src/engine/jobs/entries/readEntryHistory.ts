import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isSetFolderName, overwrittenFolderName, parseSetFolderTime } from '../../backupSet/layout/layout';
import { contextFolderName } from '../../backupSet/layout/names';
import { readBackupJson } from '../../backupSet/read/backupJson';
import { CatalogReader } from '../../catalog/catalogReader';
import { isDataRestorePoint } from '../../catalog/restorePoint';
import { ifExists } from '../../disk/readJson';
import { isCancelled, toPlainError } from '../../errors';
import type { BackedUpRevision, EntryHistory } from '../../results/bucketResults';
import { traitsOf } from '../../storage/address';
import { isStorageFailure } from '../../storage/storage';
import { streamNameOf } from '../../util/bucketNames';
import { buildVerifyTask } from '../sets/verify/archiveStatistics';
import { openBackup, type OpenedBackup } from '../source/openBackup';
import type { EntryHistoryRequest } from './bucketRequests';
import { fetchBucketArchive, findBucketStream, taskBaseOf, type BucketRun } from './bucketRun';
import { compareRevisions, keyOfRevision } from './mergeRevisions';
import type { RevisionCache } from './revisionCache';

/** A backup and its time in milliseconds since 1970. */
interface DatedSource {
  source: string;
  time: number;
}

/** Returns the folder for a context's overwritten values: `<location>/<context>/overwritten`. */
export function overwrittenFolderOf(location: string, context: string): string {
  return join(location, contextFolderName(context), overwrittenFolderName);
}

/**
 * Lists the revisions of an entry in the requested backups. A context's backups include the saved overwritten values.
 *
 * @throws BackupError `cancelled`, a failure of the store, or the error of `source` if no catalog is requested
 */
export async function readEntryHistory(
  request: EntryHistoryRequest,
  cache: RevisionCache,
  run: BucketRun,
): Promise<EntryHistory> {
  const { bucket, name, catalog } = request;
  const found = catalog === undefined ? [] : await findSources(catalog, streamNameOf(bucket), run.signal);
  const sources = new Set([...found, ...(request.source === undefined ? [] : [request.source])]);
  const revisions = new Map<string, BackedUpRevision>();
  const unreadable: EntryHistory['unreadable'] = [];
  const listRevisions = async (backup: OpenedBackup) => {
    const stream = await findBucketStream(backup, bucket, run);
    return await cache.get(buildVerifyTask(stream), name, async () => {
      const from = await fetchBucketArchive(backup, stream, run);
      return await run.runTask({ kind: 'listRevisions', ...taskBaseOf(bucket), from, name });
    });
  };
  for (const source of sources) {
    const isBrowsed = source === request.source;
    const backup = isBrowsed ? run.open(source) : openBackup(source);
    try {
      for (const entry of await backup.use(() => listRevisions(backup))) {
        const key = keyOfRevision(entry);
        revisions.set(key, { ...entry, sources: [...(revisions.get(key)?.sources ?? []), source] });
      }
    } catch (error) {
      if (catalog === undefined || isCancelled(error) || isStorageFailure(error)) throw error;
      unreadable.push({ source, error: toPlainError(error) });
    } finally {
      // A history can cover hundreds of backups, so only the copy of the one that the user is browsing is kept.
      if (!isBrowsed) await backup.close();
    }
  }
  return {
    revisions: [...revisions.values()].sort(compareRevisions),
    backups: sources.size - unreadable.length,
    unreadable,
  };
}

/** Returns the backups of a context that have messages of a stream, newest first. */
async function findSources(
  { locations, context }: NonNullable<EntryHistoryRequest['catalog']>,
  stream: string,
  signal: AbortSignal,
): Promise<string[]> {
  const { input } = await new CatalogReader().read(locations, context, { signal });
  const points = input.sets.flatMap((set) => set.points.filter((point) => point.stream === stream));
  const sources: DatedSource[] = points
    .filter(isDataRestorePoint)
    .map(({ set, time }) => ({ source: set.directory, time }));
  for (const location of locations.filter((each) => traitsOf(each).isOnDisk))
    sources.push(...(await findOverwritten(overwrittenFolderOf(location, context), stream)));
  return sources.sort((a, b) => b.time - a.time).map(({ source }) => source);
}

async function findOverwritten(parent: string, stream: string): Promise<DatedSource[]> {
  const sources: DatedSource[] = [];
  for (const name of ((await ifExists(readdir(parent))) ?? []).filter(isSetFolderName)) {
    const source = join(parent, name);
    // A folder without a readable `backup.json` is from an interrupted restore, which overwrote nothing.
    const backupJson = await readBackupJson(source).catch(() => undefined);
    if (backupJson?.config.name === stream) sources.push({ source, time: parseSetFolderTime(name) });
  }
  return sources;
}
