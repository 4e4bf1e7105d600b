import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { contextFolderName } from '../../backupSet/layout/names';
import { catalogPath, writeCatalogFile } from '../../catalog/catalogFolder';
import { readJsonObject } from '../../disk/readJson';
import type { BackupSchedule } from './nextBackup';

/** A scheduled backup that failed or was incomplete. */
export interface FailedRun {
  /** End time in milliseconds since the epoch. */
  ended: number;
  /** Error message, without secrets. */
  problem: string;
}

type ScheduleLocation = Pick<BackupSchedule, 'directory' | 'context'>;

/** Maximum number of failed-run records that are kept in one context's backup folder. */
export const maxFailedRuns = 50;
const failedRunsFolderName = 'failed-runs';
const maxRecordBytes = 64 * 1024;

/**
 * Records a failed run in the backup location and deletes the oldest records. Never throws, because the location itself
 * may have caused the failure.
 */
export async function recordFailedRun(location: ScheduleLocation, { ended, problem }: FailedRun): Promise<void> {
  const folder = failedRunsFolderOf(location);
  const time = new Date(ended).toISOString();
  try {
    const record = { context: location.context, ended: time, problem };
    await writeCatalogFile(
      contextFolderOf(location),
      [failedRunsFolderName, `${time.replaceAll(':', '-')}.json`],
      record,
    );
    for (const name of (await listNewestFirst(folder)).slice(maxFailedRuns))
      await rm(join(folder, name), { force: true });
  } catch {
    // The schedule's own state file still has the failure.
  }
}

/** Returns the latest failed run that ended after a time. Ignores unreadable records and those dated in the future. */
export async function readLastFailedRun(location: ScheduleLocation, after: number): Promise<FailedRun | undefined> {
  const folder = failedRunsFolderOf(location);
  for (const name of (await listNewestFirst(folder)).slice(0, maxFailedRuns)) {
    const record = await readJsonObject(join(folder, name), maxRecordBytes).catch(() => undefined);
    const { context, ended: time, problem } = record ?? {};
    if (context !== location.context || typeof time !== 'string' || typeof problem !== 'string') continue;
    const ended = Date.parse(time);
    if (ended <= Date.now()) return ended > after ? { ended, problem } : undefined;
  }
  return undefined;
}

function failedRunsFolderOf(location: ScheduleLocation): string {
  return catalogPath(contextFolderOf(location), failedRunsFolderName);
}

function contextFolderOf({ directory, context }: ScheduleLocation): string {
  return join(directory, contextFolderName(context));
}

async function listNewestFirst(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch(() => []);
  return names
    .filter((name) => /^\d{4}-[\dT.-]+Z\.json$/.test(name))
    .sort()
    .reverse();
}
