import type { VerifiedBackup } from '../../results/recoveryResults';
import type { Catalog } from '../catalog';
import { findPointWithNewerMessages } from '../judgement/findPointWithNewerMessages';
import type { StreamHistory } from '../judgement/streamHistory';
import { isDataRestorePoint, isSalvaged, toVerifiedBackup, type DataRestorePoint } from '../restorePoint';

/** The backups with messages that a restore of one stream leaves out, although the user may need them. */
export interface OtherBackups {
  /** The last good backup before each open reset that the restore does not repair, newest first. */
  beforeLosses: VerifiedBackup[];
  /** A safety backup with newer messages. */
  safety: VerifiedBackup | undefined;
  /** A salvaged set with newer messages. */
  salvaged: VerifiedBackup | undefined;
}

/** Returns the alternatives to restoring a stream from a set, or undefined if the catalog lacks that restore point. */
export function findOtherBackups(catalog: Catalog, stream: string, directory: string): OtherBackups | undefined {
  const history = catalog.histories.get(stream);
  const chosen = history?.points.filter(isDataRestorePoint).find(({ set }) => set.directory === directory);
  if (history === undefined || chosen === undefined) return undefined;
  const beforeLosses = history.resets.flatMap(({ lost, before }) =>
    before === undefined || before.sample.messages === 0 || lost.includes(chosen) ? [] : toVerifiedBackup(before),
  );
  const safety = findNewerSafetyBackup(catalog, history, chosen);
  const salvaged = findPointWithNewerMessages(history.salvaged, chosen);
  return {
    beforeLosses: beforeLosses.reverse(),
    safety: safety && toVerifiedBackup(safety),
    salvaged: salvaged && toVerifiedBackup(salvaged),
  };
}

/** Returns the good safety backup with the newest messages between a restore point and the next regular one. */
export function findNewerSafetyBackup(
  catalog: Catalog,
  { points }: StreamHistory,
  chosen: DataRestorePoint,
): DataRestorePoint | undefined {
  const later = points.filter(isDataRestorePoint).filter((point) => point.time > chosen.time && catalog.isGood(point));
  const nextTime = later.find(({ set }) => set.safety === undefined)?.time ?? Infinity;
  const candidates = later.filter((point) => point.time < nextTime && !isSalvaged(point));
  return findPointWithNewerMessages(candidates, chosen);
}
