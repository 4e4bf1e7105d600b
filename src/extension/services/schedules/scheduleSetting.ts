import { ConfigurationTarget, workspace } from 'vscode';
import { canHaveTimeOfDay, isTimeOfDay, type BackupSchedule, type RetentionRule } from '../../../engine';
import { areStreamPatterns, isObject } from '../../../engine/helpers';
import { completeWalkthroughStep } from '../../ui/walkthrough';
import { parseScheduleDirectory, readUserSetting } from '../settings';

/**
 * Key of the schedules setting. It has `machine` scope, so a workspace cannot set it and it is not synced to machines
 * with different contexts and disks.
 */
export const scheduleSettingKey = 'jetstream.schedules';

/** Maximum backup interval in hours (one year). */
export const maxIntervalHours = 8760;

/** Maximum value of `keepLast`, `daily`, `weekly`, `monthly` or `keepDeletedDays` in a retention rule. */
export const maxRetentionCount = 9999;

/** Returns the user's schedules and the names of the contexts whose entries are invalid. */
export function readSchedules(): { schedules: BackupSchedule[]; invalid: string[] } {
  const schedules: BackupSchedule[] = [];
  const invalid: string[] = [];
  for (const [context, entry] of readSettingEntries()) {
    const schedule = isObject(entry) ? parseSchedule(context, entry) : undefined;
    if (schedule === undefined) invalid.push(context);
    else schedules.push(schedule);
  }
  return { schedules, invalid };
}

function parseSchedule(context: string, entry: Record<string, unknown>): BackupSchedule | undefined {
  const { hours, data = true, incremental = false, memoryStreams, timeOfDay, retention, expectResets } = entry;
  const directory = parseScheduleDirectory(entry['directory']);
  if (!isValidIntervalHours(hours) || directory === undefined || typeof data !== 'boolean') return undefined;
  const schedule: BackupSchedule = { context, hours, directory, data };
  if (typeof incremental !== 'boolean') return undefined;
  if (incremental) schedule.incremental = true;
  if (memoryStreams !== undefined) {
    if (typeof memoryStreams !== 'boolean') return undefined;
    schedule.memoryStreams = memoryStreams;
  }
  if (timeOfDay !== undefined) {
    if (!isTimeOfDay(timeOfDay) || !canHaveTimeOfDay(hours)) return undefined;
    schedule.timeOfDay = timeOfDay;
  }
  if (expectResets !== undefined) {
    if (!areStreamPatterns(expectResets)) return undefined;
    if (expectResets.length > 0) schedule.expectResets = [...expectResets];
  }
  if (retention !== undefined) {
    if (!isRetentionRule(retention)) return undefined;
    schedule.retention = { ...retention };
  }
  return schedule;
}

/**
 * Returns whether a value is a valid retention rule. Unknown keys are rejected, because ignoring a misspelled key would
 * delete backups that the user meant to keep.
 */
export function isRetentionRule(value: unknown): value is RetentionRule {
  const counts = isObject(value) ? Object.entries(value) : [];
  const isCount = (count: unknown) =>
    typeof count === 'number' && Number.isInteger(count) && count >= 1 && count <= maxRetentionCount;
  return (
    counts.some(([key]) => key !== 'keepDeletedDays') &&
    counts.every(
      ([key, count]) => ['keepLast', 'daily', 'weekly', 'monthly', 'keepDeletedDays'].includes(key) && isCount(count),
    )
  );
}

/** Saves a context's schedule in the user settings, or removes it if `schedule` is undefined. */
export async function writeSchedule(context: string, schedule?: Omit<BackupSchedule, 'context'>): Promise<void> {
  const all = new Map(readSettingEntries());
  if (schedule === undefined) all.delete(context);
  else all.set(context, schedule);
  const value = all.size === 0 ? undefined : Object.fromEntries(all);
  await workspace.getConfiguration().update(scheduleSettingKey, value, ConfigurationTarget.Global);
  if (schedule !== undefined) completeWalkthroughStep('schedule');
}

/** Returns whether a value is a valid backup interval in hours. */
export function isValidIntervalHours(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= maxIntervalHours;
}

function readSettingEntries(): [string, unknown][] {
  const value = readUserSetting(scheduleSettingKey);
  return isObject(value) ? Object.entries(value) : [];
}
