import {
  type BackupError,
  type BackupSource,
  type FoundBackup,
  type SetChanges,
  type SetDrills,
  type SourceConfiguration,
  type SourceStream,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { Condition } from './verifications';

/** A folder that is searched for backups. */
export interface BackupFolder {
  path: string;
  /**
   * Display name: the name of the workspace folder or, for a folder that the user opened, the base name of its path.
   */
  name: string;
  /** Whether the user opened the folder, and can therefore close it. */
  opened: boolean;
}

/** A backup in a folder, with the details that its row shows. */
export type ListedBackup = FoundBackup & {
  /**
   * Start time of a backup set, or modification time of any other backup, in milliseconds since the Unix epoch. 0 if
   * it is unknown.
   */
  time: number;
  /** Whether the backup is verified, unverified or damaged, according to the checks that have run so far. */
  condition: Condition;
  /** Number of files that were added to a set after the backup. */
  added?: number;
  /** For a set, its recorded drill outcomes. Absent if there are none. */
  drills?: SetDrills;
  /** For a folder of exported files, the configurations that its counts omit, because their files have other names. */
  otherConfigurations?: readonly SourceConfiguration[];
  /** For a `streamFolder`, the stream that its files describe. */
  stream?: SourceStream;
  /** Set for a `streamFolder` that has only the values that a restore of keys or objects overwrote. */
  isOverwrittenValues?: true;
};

/** A backup whose contents have been inspected. */
export interface BackupContents {
  source: BackupSource;
  /** Condition of each stream, keyed by its archive path or, if it has no archive, its folder. */
  conditions: ReadonlyMap<string, Condition>;
  /** A problem of the backup that is not specific to one stream. */
  whole?: string;
  /** For a set, the changes to its files since the backup. */
  changes?: SetChanges;
}

/** A remote location whose backups are unknown or may be out of date. */
export interface UnreadLocation {
  url: string;
  /** The reason. Its code is `timeout` while the location is still being read. */
  error: BackupError;
}

export function describeUnreadLocation({ url, error }: UnreadLocation): string {
  return t(
    'The backups in {0} are unknown, so a stream may have a newer backup than is shown. {1}',
    url,
    error.message,
  );
}

/** Sorts entries without a backup time first, then backups from newest to oldest, then overwritten values. */
export function compareListedBackups(a: ListedBackup, b: ListedBackup): number {
  return sortRankOf(a) - sortRankOf(b) || b.time - a.time;
}

/** Number of the latest safety backups that the picker and History show. */
export const maxRecentSafetyBackups = 3;

/** Returns whether a set was taken automatically before a destructive operation. */
export function isSafetyBackup(backup: ListedBackup): boolean {
  return backup.kind === 'set' && backup.summary.safety !== undefined && backup.summary.safety !== 'salvage';
}

/** Returns the first problem that the inspection of a backup found. */
export function firstProblemOf({ whole, conditions }: BackupContents): string | undefined {
  return whole ?? [...conditions.values()].find(({ state }) => state === 'damaged')?.reason;
}

function sortRankOf({ kind, isOverwrittenValues }: ListedBackup): number {
  if (isOverwrittenValues) return 4;
  return { partial: 0, configurationFolder: 1, undoFolder: 2 }[kind as string] ?? 3;
}
