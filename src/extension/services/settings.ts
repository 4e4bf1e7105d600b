import { isAbsolute } from 'node:path';
import {
  ConfigurationTarget,
  workspace,
  type ConfigurationScope,
  type Uri,
  type WorkspaceConfiguration,
  type WorkspaceFolder,
} from 'vscode';
import { BackupError } from '../../engine';
import {
  expandUserPath,
  findUnsupportedVariable,
  isObject,
  parseAddress,
  traitsOf,
  type PathBase,
} from '../../engine/helpers';
import { t } from '../ui/l10n';
import type { ProgressStyle } from '../ui/progress';

/** The user's settings. They are read on every access, so a change takes effect at the next use. */
export class Settings {
  /**
   * Returns the folder that backup sets are written to, absolute or relative to its workspace folder.
   *
   * @param root That workspace folder.
   */
  backupFolder(root?: Uri): string {
    return expandUserPath(this.unexpandedBackupFolder(root), pathBaseOf(root && { uri: root }));
  }

  /** Returns the backup folder as the user wrote it, without expanding `~` or variables. */
  unexpandedBackupFolder(root?: Uri): string {
    return getConfigurationSection(root).get<string>('backupFolder', '').trim() || 'jetstream-backups';
  }

  /** Returns false if the backup folder must not be created, because it is remote or has an unsupported variable. */
  isBackupFolderUsable(root?: Uri): boolean {
    const path = this.unexpandedBackupFolder(root);
    return traitsOf(path).isOnDisk && findUnsupportedVariable(path, pathBaseOf(root && { uri: root })) === undefined;
  }

  progress(): ProgressStyle {
    return getConfigurationSection().get<string>('progress') === 'log' ? 'log' : 'notification';
  }

  /** Returns whether the server is asked to validate the creations and updates in a plan before the plan is applied. */
  askServer(): boolean {
    return getConfigurationSection().get<boolean>('askServer') !== false;
  }

  /**
   * Returns the names and patterns (`prod*`) of the contexts that connect only on request and require their name to
   * confirm every write.
   */
  protectedContexts(): string[] {
    return readStringList('protectedContexts');
  }

  /** Returns the names and patterns of the contexts that are never written to. */
  readOnlyContexts(): string[] {
    return readStringList('readOnlyContexts');
  }

  /** Returns a map from each context to a system account context on the same servers. */
  systemContexts(): Readonly<Record<string, string>> {
    const value = getConfigurationSection().get<unknown>('systemContexts');
    const entries = typeof value === 'object' && value !== null ? Object.entries(value) : [];
    return Object.fromEntries(entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string'));
  }

  /** Returns the system account context that is configured for a context. */
  systemContextOf(context: string): string | undefined {
    const pairs = this.systemContexts();
    return Object.hasOwn(pairs, context) ? pairs[context] : undefined;
  }

  /** Saves the system account context for a context in the user settings. */
  async setSystemContext(context: string, system: string): Promise<void> {
    const pairs = { ...this.systemContexts(), [context]: system };
    await getConfigurationSection().update('systemContexts', pairs, ConfigurationTarget.Global);
  }

  /** Returns the location that the scheduled backups of a context are written to, if it has a schedule. */
  scheduleDirectoryOf(context: string): string | undefined {
    const schedules = getConfigurationSection().get<unknown>('schedules');
    const schedule = isObject(schedules) ? schedules[context] : undefined;
    const directory = isObject(schedule) ? schedule['directory'] : undefined;
    return parseScheduleDirectory(directory);
  }

  /** Returns the number of days after which a stream is overdue for a backup. 0 disables the reminder. */
  backupReminderDays(): number {
    const value = getConfigurationSection().get<unknown>('backupReminderDays');
    return typeof value === 'number' && value > 0 ? value : 0;
  }

  /** Returns whether the Backups view lists the intact files of each stream. */
  showBackupFiles(): boolean {
    return getConfigurationSection().get<unknown>('showBackupFiles') === true;
  }

  async setShowBackupFiles(isShown: boolean): Promise<void> {
    await getConfigurationSection().update('showBackupFiles', isShown || undefined, ConfigurationTarget.Global);
  }

  /** Returns the refresh interval, in seconds, for expanded items in the Contexts view. 0 disables the refresh. */
  liveRefreshSeconds(): number {
    const value = getConfigurationSection().get<unknown>('liveRefreshSeconds');
    return typeof value === 'number' && value > 0 ? Math.max(value, 1) : 0;
  }

  /** Returns the path of the nats-server for drills. The setting has `machine` scope, so a workspace cannot set it. */
  drillServerPath(): string | undefined {
    const value = getConfigurationSection().get<unknown>('drillServerPath');
    const path = typeof value === 'string' ? value.trim() : '';
    return path === '' ? undefined : expandUserPath(path, pathBaseOf(undefined));
  }

  /** Returns the maximum number of streams that are transferred concurrently, from 1 to 8. */
  maxParallelTransfers(): number {
    const value = getConfigurationSection().get<number>('maxParallelTransfers', 2);
    return Number.isInteger(value) ? Math.min(Math.max(value, 1), 8) : 2;
  }
}

/** Returns the base for the paths that a user writes in a workspace folder, or without one. */
export function pathBaseOf(folder: Pick<WorkspaceFolder, 'uri'> | undefined): PathBase {
  return { folder: folder?.uri.fsPath, isWorkspace: true };
}

/**
 * Expands the directory of a schedule, which all windows share and which therefore has no workspace folder. Returns
 * undefined unless the result is an absolute path or a valid remote address.
 */
export function parseScheduleDirectory(directory: unknown): string | undefined {
  const path = typeof directory === 'string' ? expandUserPath(directory, pathBaseOf(undefined)) : '';
  try {
    return parseAddress(path) ?? (isAbsolute(path) ? path : undefined);
  } catch {
    return undefined;
  }
}

/** Creates the error for a bucket in `jetstream.backupFolder`, which a workspace can set. */
export function createRemoteFolderError(): BackupError {
  const text = t(
    'The setting "jetstream.backupFolder" must be a local folder. To use a bucket, reset it and run "Add Backup Location…".',
  );
  return new BackupError('invalidOption', text, {
    option: 'jetstream.backupFolder',
    steps: [{ kind: 'addBackupLocation' }],
  });
}

/** Returns a setting as the user wrote it in the user settings, without validating it. Workspace values are ignored. */
export function readUserSetting(key: string): unknown {
  return workspace.getConfiguration().inspect(key)?.globalValue;
}

/**
 * Returns whether any pattern matches the context name, where `*` matches any text. Matching ignores case, as do some
 * of the file systems that contexts are read from.
 */
export function matchesAny(patterns: readonly string[], context: string): boolean {
  return patterns.some((pattern) => {
    const parts = pattern.split('*').map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
    return new RegExp(`^${parts.join('.*')}$`, 'isu').test(context);
  });
}

/** Returns the trimmed strings of a list setting. Ignores entries that are empty or not strings. */
export function readStringList(setting: string, scope?: ConfigurationScope): string[] {
  const value = getConfigurationSection(scope).get<unknown>(setting);
  const list: unknown[] = Array.isArray(value) ? value : [];
  return list.filter((each) => typeof each === 'string' && each.trim() !== '').map((each) => String(each).trim());
}

function getConfigurationSection(scope?: ConfigurationScope): WorkspaceConfiguration {
  return workspace.getConfiguration('jetstream', scope);
}
