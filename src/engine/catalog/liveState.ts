import type { MessageRange, RecoveryReport, SavedStream, VerifiedBackup } from '../results/recoveryResults';
import { findRewind, hasMessageOf } from './judgement/compareStates';

/**
 * Compares a stream's backup with its live state, which can be newer than any backup. Returns the backup with `reset`
 * added if the stream has lost the backed-up messages, or removed if they were restored. Returns undefined if there is
 * no backup or only a safety backup.
 */
export function applyLiveState(backup: VerifiedBackup | undefined, live: MessageRange): VerifiedBackup | undefined {
  if (backup === undefined || backup.safety !== undefined) return undefined;
  const { reset, baseline, ...point } = backup;
  // A reset without `seenAt` was detected from this same live state.
  if (reset !== undefined)
    return reset.seenAt !== undefined && reset.count === 1 && areMessagesRestored(point, live, baseline ?? reset.latest)
      ? point
      : backup;
  const reason = point.messages === 0 || baseline?.messages === 0 ? undefined : findRewind(baseline ?? point, live);
  // Do not report a reset if the backed-up messages are present. The backup may have been restored with another tool
  // after the last known state was recorded.
  if (reason === undefined || areMessagesRestored(point, live, baseline)) return backup;
  return { ...backup, reset: { reason, count: 1 } };
}

function areMessagesRestored(lost: MessageRange, live: MessageRange, previous: MessageRange | undefined): boolean {
  if (!hasMessageOf(lost, live) || findRewind(lost, live) !== undefined || live.messages * 2 <= lost.messages)
    return false;
  if (previous === undefined || previous.messages === 0 || live.lastTime === lost.lastTime) return true;
  return findRewind(previous, live) !== undefined || BigInt(live.firstSeq) < BigInt(previous.firstSeq);
}

/** Returns the newest good restore point of a stream, which determines the age of its backup. */
export function latestBackupOf(backup: VerifiedBackup | undefined): VerifiedBackup | undefined {
  return backup?.safety !== undefined ? undefined : (backup?.reset?.latest ?? backup);
}

/**
 * Returns the streams of a report whose loss of messages (reset) was neither repaired nor accepted, including streams
 * that no longer exist.
 */
export function findOpenResets({ streams, onlyInBackups = [] }: RecoveryReport): SavedStream[] {
  return [...streams, ...onlyInBackups].flatMap(({ name, lastVerifiedBackup }) =>
    lastVerifiedBackup?.reset === undefined ? [] : [{ name, lastVerifiedBackup }],
  );
}
