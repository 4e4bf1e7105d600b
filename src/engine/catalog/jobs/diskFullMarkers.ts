/**
 * Markers of failed runs that could not be recorded because the disk was full. A marker is an empty file, which needs no
 * free block. It is in the context's folder, because the catalog's folder may not exist and would need a block.
 */
import { readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDiskFull } from '../../disk/fileError';
import { privateFileMode } from '../../disk/privateFile';
import { renameWithRetry } from '../../disk/retryWhileFileBusy';
import { traitsOf } from '../../storage/address';

interface DiskFullMarker {
  path: string;
  /** Letters and digits that identify the job or schedule. */
  key: string;
  /** End of the run, in milliseconds since 1970. */
  ended: number;
}

export const scheduleMarkerKey = 'schedule';
export const diskFullSummary = 'The disk was full, so the details could not be recorded.';

/**
 * Stores the outcome of a job's or a schedule's run with `write`. The run's key has a marker afterward if the run failed and
 * the disk was too full for its record.
 *
 * @throws The error of `write`.
 */
export async function recordRun(
  contextFolder: string,
  { key, ended, hasFailed }: Omit<DiskFullMarker, 'path'> & { hasFailed: boolean },
  write: () => Promise<void>,
): Promise<void> {
  try {
    await write();
    await removeDiskFullMarkers(contextFolder, key);
  } catch (error) {
    if (!hasFailed) await removeDiskFullMarkers(contextFolder, key);
    else if (isDiskFull(error)) await markFailedRun(contextFolder, key, ended);
    throw error;
  }
}

/** Marks a failed run, replacing the earlier marker with that key. Never throws. */
export async function markFailedRun(contextFolder: string, key: string, ended: number): Promise<void> {
  if (!traitsOf(contextFolder).isOnDisk) return;
  const path = join(contextFolder, `.disk-full-${key}-${ended}`);
  const earlier = (await listDiskFullMarkers(contextFolder)).find((marker) => marker.key === key);
  const marked = earlier ? renameWithRetry(earlier.path, path) : writeFile(path, '', { mode: privateFileMode });
  await marked.catch(() => undefined);
}

/** Removes the markers with a key. Never throws. */
export async function removeDiskFullMarkers(contextFolder: string, key: string): Promise<void> {
  const markers = (await listDiskFullMarkers(contextFolder)).filter((marker) => marker.key === key);
  await Promise.allSettled(markers.map(({ path }) => rm(path)));
}

/** Returns the markers in a context's folder, newest first. Never throws. */
export async function listDiskFullMarkers(contextFolder: string): Promise<DiskFullMarker[]> {
  const names = traitsOf(contextFolder).isOnDisk ? await readdir(contextFolder).catch(() => []) : [];
  const markers = names.flatMap((name) => {
    const [, key, ended] = /^\.disk-full-(\w+)-(\d{1,15})$/.exec(name) ?? [];
    return key === undefined ? [] : { path: join(contextFolder, name), key, ended: Number(ended) };
  });
  return markers.sort((a, b) => b.ended - a.ended);
}
