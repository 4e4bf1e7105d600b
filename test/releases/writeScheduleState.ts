import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { StoredSchedule } from './fixtureRecord';
import type { FixtureRun } from './fixtureRun';

/**
 * Runs a scheduled backup that fails, so that the release stores the attempt. Returns undefined if the release does not
 * support schedules.
 */
export async function writeScheduleState(run: FixtureRun): Promise<StoredSchedule | undefined> {
  const { ScheduledBackup } = run.release.engine;
  if (ScheduledBackup === undefined) return undefined;
  // The state file is named after a hash of the directory, so the directory must be the same on every machine.
  const schedule = { context: run.settings.context, hours: 24, directory: '/nonexistent/backups', data: true };
  const path = 'schedules';
  const problem = 'The server is unreachable.';
  mkdirSync(join(run.folder, path));
  const scheduled = new ScheduledBackup(schedule, join(run.folder, path));
  await scheduled.runIfDue(() => Promise.reject(new Error(problem)), run.signal);
  return { path, schedule, recordedAt: Date.now(), problem };
}
