import { contextFolderIn } from '../../backupSet/layout/names';
import { traitsOf } from '../../storage/address';
import { storageOf } from '../../storage/storageOf';
import { catalogPath, listCatalogFolder, readCatalogFile, writeCatalogFile } from '../logs/catalogFolder';
import { diskFullSummary, listDiskFullMarkers, recordRun, scheduleMarkerKey } from './diskFullMarkers';

/** A scheduled backup that failed or was incomplete. */
export interface FailedRun {
  /** End time in milliseconds since the epoch. */
  ended: number;
  /** Error message, without secrets. */
  problem: string;
}

interface ScheduleLocation {
  directory: string;
  context: string;
}

/** Maximum number of failed-run records that are kept in one context's local backup folder. */
export const maxFailedRuns = 50;
const failedRunsFolderName = 'failed-runs';
/** Name of the only record in a bucket. It is overwritten, because the credentials may not allow deletions. */
const remoteRecordName = 'last.json';
const maxRecordBytes = 64 * 1024;

/**
 * Records a failed run in the backup location and deletes the oldest records. Never throws, because the location itself
 * may have caused the failure.
 */
export async function recordFailedRun(location: ScheduleLocation, { ended, problem }: FailedRun): Promise<void> {
  const folder = contextFolderIn(location.directory, location.context);
  const time = new Date(ended).toISOString();
  try {
    const name = traitsOf(folder).hasLocks ? `${time.replaceAll(':', '-')}.json` : remoteRecordName;
    await recordRun(folder, { key: scheduleMarkerKey, ended, hasFailed: true }, () =>
      writeCatalogFile(folder, [failedRunsFolderName, name], { context: location.context, ended: time, problem }),
    );
    for (const path of (await listNewestFirst(folder)).slice(maxFailedRuns)) await storageOf(path).remove(path);
  } catch {
    // The schedule's own state file still has the failure.
  }
}

/**
 * Returns the latest failed run that ended after a time. Ignores damaged records and those dated in the future.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readLastFailedRun(location: ScheduleLocation, after: number): Promise<FailedRun | undefined> {
  for await (const run of readFailedRuns(location)) return run.ended > after ? run : undefined;
  return undefined;
}

/**
 * Yields the failed runs, newest first. Ignores damaged records and those dated in the future.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function* readFailedRuns(location: ScheduleLocation): AsyncGenerator<FailedRun, void> {
  const folder = contextFolderIn(location.directory, location.context);
  // A marker is newer than every record, because writing a record removes it.
  for (const { key, ended } of await listDiskFullMarkers(folder))
    if (key === scheduleMarkerKey && ended <= Date.now()) yield { ended, problem: diskFullSummary };
  for (const path of (await listNewestFirst(folder)).slice(0, maxFailedRuns)) {
    const record = await readCatalogFile(path, maxRecordBytes);
    const { context, ended: time, problem } = record ?? {};
    if (context !== location.context || typeof time !== 'string' || typeof problem !== 'string') continue;
    const ended = Date.parse(time);
    if (ended <= Date.now()) yield { ended, problem };
  }
}

async function listNewestFirst(contextFolder: string): Promise<string[]> {
  const { files } = await listCatalogFolder(contextFolder, failedRunsFolderName);
  return files
    .filter(({ name }) => name === remoteRecordName || /^\d{4}-[\dT.-]+Z\.json$/.test(name))
    .map(({ name }) => catalogPath(contextFolder, failedRunsFolderName, name))
    .reverse();
}
