import { clipRanges, countSequences } from '../../util/sequenceRanges';
import type { DataRestorePoint } from '../restorePoint';
import { countGaps } from '../streamSample';
import { findRewind } from './compareStates';

/** Bounds on the number of messages that a salvage lost and a backup has. They differ if the backup has gaps. */
interface SalvageLoss {
  backup: DataRestorePoint;
  atLeast: number;
  atMost: number;
}

/** Returns the messages of a backup that a salvage has lost, or undefined if there are none. */
export function findSalvageLoss(
  { lostSequences, sample }: DataRestorePoint,
  backup: DataRestorePoint,
): SalvageLoss | undefined {
  const { firstSeq, lastSeq, messages } = backup.sample;
  // The sequences of a stream that was recreated in between are not comparable.
  if (lostSequences === undefined || findRewind(backup.sample, { ...sample, lastSeq }) !== undefined) return undefined;
  // A damaged store may not show how far the stream had come.
  const unsalvaged = clipRanges(
    [...lostSequences, [Number(sample.lastSeq) + 1, Infinity]],
    Number(firstSeq),
    Number(lastSeq),
  );
  const count = countSequences(unsalvaged);
  const atMost = Math.min(count, messages);
  return atMost === 0 ? undefined : { backup, atLeast: Math.max(0, count - countGaps(backup.sample)), atMost };
}
