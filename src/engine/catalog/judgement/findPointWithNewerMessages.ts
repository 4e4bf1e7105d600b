import type { DataRestorePoint } from '../restorePoint';
import type { StreamSample } from '../streamSample';

/**
 * Returns the candidate with the newest messages, if they are newer than those of a backup. Among equals,
 * such as the replicas of a stream, it is the one that has the most messages.
 *
 * @param candidates Restore points of one stream, such as salvaged sets or safety backups, oldest first.
 */
export function findPointWithNewerMessages(
  candidates: readonly DataRestorePoint[],
  backup: DataRestorePoint | undefined,
): DataRestorePoint | undefined {
  let best: DataRestorePoint | undefined;
  for (const point of candidates) {
    const { sample } = point;
    if (backup !== undefined && !hasNewerMessages(sample, backup.sample)) continue;
    const isBetter =
      best === undefined ||
      hasNewerMessages(sample, best.sample) ||
      (!hasNewerMessages(best.sample, sample) && sample.messages >= best.sample.messages);
    if (isBetter) best = point;
  }
  return best;
}

function hasNewerMessages(sample: StreamSample, other: StreamSample): boolean {
  if (sample.messages === 0) return false;
  // A replace can skip sequences, but keep both the creation time and the time of the last message.
  if (sample.lastTime !== undefined && sample.lastTime === other.lastTime && sample.messages <= other.messages)
    return false;
  const lead = Date.parse(sample.lastTime ?? '') - Date.parse(other.lastTime ?? other.created ?? '');
  const hasOtherCreationTime = Math.abs(Date.parse(sample.created ?? '') - Date.parse(other.created ?? '')) > 0;
  // The sequences of a stream that was recreated or restored in between are not comparable.
  if (hasOtherCreationTime && !Number.isNaN(lead)) return lead > 0;
  return BigInt(sample.lastSeq) > BigInt(other.lastSeq) && !(lead < 0);
}
