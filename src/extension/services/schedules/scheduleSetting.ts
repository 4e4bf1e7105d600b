import { isAbsolute } from 'node:path';
import { ConfigurationTarget, workspace } from 'vscode';
import { isObject, type BackupSchedule } from '../../../engine';

/** Its scope is `machine`: no workspace can set it, and it is not synchronized to machines with other contexts and disks. */
export const scheduleSetting = 'jetstream.schedules';

/** A year. */
export const mostHours = 8760;

/** The user's schedules, and the contexts whose entries are none. */
export function readSchedules(): { schedules: BackupSchedule[]; invalid: string[] } {
  const schedules: BackupSchedule[] = [];
  const invalid: string[] = [];
  for (const [context, entry] of entries()) {
    const { hours, directory, data = true }: Record<string, unknown> = isObject(entry) ? entry : {};
    if (isHours(hours) && typeof directory === 'string' && isAbsolute(directory) && typeof data === 'boolean') {
      schedules.push({ context, hours, directory, data });
    } else {
      invalid.push(context);
    }
  }
  return { schedules, invalid };
}

/** Keeps the schedule of a context in the user's settings, or takes it out. */
export async function writeSchedule(context: string, schedule?: Omit<BackupSchedule, 'context'>): Promise<void> {
  const all = new Map(entries());
  if (schedule === undefined) all.delete(context);
  else all.set(context, schedule);
  const value = all.size === 0 ? undefined : Object.fromEntries(all);
  await workspace.getConfiguration().update(scheduleSetting, value, ConfigurationTarget.Global);
}

/** Whether so many hours can lie between two backups. */
export function isHours(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= mostHours;
}

function entries(): [string, unknown][] {
  const value = workspace.getConfiguration().inspect(scheduleSetting)?.globalValue;
  return isObject(value) ? Object.entries(value) : [];
}
