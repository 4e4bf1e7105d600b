import type { MessageRange, RecoveryReport, SavedStream, VerifiedBackup } from '../results/recoveryResults';
import { findRewind, areMessagesRestored } from './findReset';

/**
 * Updates a stream's entry in the catalog with the stream's live state, which can be newer than any backup. The result has
 * a `reset` if the stream has lost what the backup holds, and is undefined if the entry is only a safety backup.
 */
export function applyLiveState(backup: VerifiedBackup | undefined, live: MessageRange): VerifiedBackup | undefined {
  if (backup === undefined || backup.safety !== undefined) return undefined;
  const { reset, baseline, ...point } = backup;
  // A reset without `seenAt` was detected from this same live state.
  if (reset !== undefined)
    return reset.seenAt !== undefined && reset.count === 1 && areMessagesRestored(point, live, baseline ?? reset.latest)
      ? point
      : backup;
  const reason = point.messages === 0 ? undefined : findRewind(baseline ?? point, live);
  // A backup that is older than the baseline may have been restored with another tool.
  if (reason === undefined || areMessagesRestored(point, live, baseline)) return backup;
  return { ...backup, reset: { reason, count: 1 } };
}

/** Returns the newest good restore point of a stream, which determines the age of its backup. */
export function latestBackupOf(backup: VerifiedBackup | undefined): VerifiedBackup | undefined {
  return backup?.safety !== undefined ? undefined : (backup?.reset?.latest ?? backup);
}

/** Returns the streams of a report that have an open reset, including those that no longer exist. */
export function findOpenResets({ streams, onlyInBackups = [] }: RecoveryReport): SavedStream[] {
  return [...streams, ...onlyInBackups].flatMap(({ name, lastVerifiedBackup }) =>
    lastVerifiedBackup?.reset === undefined ? [] : [{ name, lastVerifiedBackup }],
  );
}
