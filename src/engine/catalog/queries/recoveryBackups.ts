/** Accessors for the backups in a recovery report. */
import type { RecoveryReport, SavedStream, StreamRecovery, VerifiedBackup } from '../../results/recoveryResults';

/** Returns the last good restore point before each open reset of a stream, newest first. */
export function listBackupsBeforeResets(backup: VerifiedBackup | undefined): VerifiedBackup[] {
  if (backup?.reset === undefined) return [];
  return [...(backup.isDamaged ? [] : [backup]), ...(backup.reset.others ?? [])].sort(
    (a, b) => Date.parse(b.takenAt) - Date.parse(a.takenAt),
  );
}

/** Returns the newest good restore point of a stream, which determines the age of its backup. */
export function latestBackupOf(backup: VerifiedBackup | undefined): VerifiedBackup | undefined {
  if (backup?.reset !== undefined) return backup.reset.latest ?? listBackupsBeforeResets(backup)[0];
  return backup?.safety === undefined ? backup : undefined;
}

/** Returns the backup to restore if a stream is unavailable. It is never a damaged one. */
export function restorableBackupOf(backup: VerifiedBackup | undefined): VerifiedBackup | undefined {
  return backup?.isDamaged ? backup.reset?.latest : backup;
}

/**
 * Returns the backup that replaces a stream whose servers have failed. That is the stream's latest loss, so an older one
 * does not select the backup. There is no repair plan for such a stream in a simulation, or if no server responds.
 */
export function replacementBackupOf({
  repair,
  lastVerifiedBackup,
}: Pick<StreamRecovery, 'repair' | 'lastVerifiedBackup'>): VerifiedBackup | undefined {
  if (repair?.reason === 'unresponsive') return repair.backup;
  const latest = lastVerifiedBackup?.reset?.latest;
  return latest !== undefined && latest.lastSeq !== '0' ? latest : restorableBackupOf(lastVerifiedBackup);
}

/**
 * Returns the streams of a report whose loss of messages (reset) was neither repaired nor accepted, including streams
 * that no longer exist.
 */
export function findOpenResets({ streams, onlyInBackups = [] }: RecoveryReport): SavedStream[] {
  return [...streams, ...onlyInBackups].flatMap(({ name, lastVerifiedBackup, repair }) =>
    lastVerifiedBackup?.reset === undefined ? [] : [{ name, lastVerifiedBackup, ...(repair && { repair }) }],
  );
}

/** Returns whether a stream responds, but has lost messages that its last verified backup holds. */
export function hasLostData({ verdict }: Pick<StreamRecovery, 'verdict'>): boolean {
  return verdict === 'behindBackup';
}

/**
 * Like {@link findOpenResets}, without the streams that have a more urgent status, such as an unreachable one. Their
 * status has its own remedy.
 */
export function findDataLosses(report: RecoveryReport): SavedStream[] {
  return findOpenResets({ ...report, streams: report.streams.filter(hasLostData) });
}
