import type { Checkpoint } from '../../model';
import type { LiveSequences } from '../../nats/messages/readLiveSequences';
import { clipRanges, containsAllRanges, containsRange, countSequences } from '../../util/sequenceRanges';
import type { IncrementParent, ReplacingMessage } from '../threads/incrementTasks';

/** Thrown with a complete sentence if an archive would not be exact or not worthwhile. */
export class Declined extends Error {
  constructor(
    message: string,
    readonly replacing?: ReplacingMessage,
  ) {
    super(message);
  }
}

export const unlistableGapsReason = 'The server cannot list the deleted messages of the stream.';

/**
 * Returns the newest checkpoint of the parent whose sequence is still live. If the live message also has the
 * checkpoint's time, the parent has the stream's messages up to it. The creation time alone does not show that, because
 * restoring a V1 archive keeps it.
 *
 * @throws Declined
 */
export function findAnchor(parent: IncrementParent, live: LiveSequences): Checkpoint {
  assertContinues(parent, live, 0);
  const { ranges, state } = live;
  if (ranges === undefined) throw new Declined(unlistableGapsReason);
  if (state.messages === 0) throw new Declined('The stream is empty.');
  const anchor = parent.checkpoints.findLast(([seq]) => containsRange(ranges, seq));
  if (anchor === undefined) throw new Declined('The stream has too few messages in common with the previous backup.');
  assertContinues(parent, live, anchor[0]);
  // The server reports only the total size, and the sizes of the new messages can differ greatly from the old ones.
  const keptBytes = countSequences(clipRanges(ranges, 0, anchor[0])) * parent.averageMessageBytes;
  if (state.bytes - keptBytes > parent.maxNewShare * state.bytes)
    throw new Declined(`More than ${100 * parent.maxNewShare}% of the bytes are new.`);
  return anchor;
}

/**
 * Checks that the parent has every live sequence up to `after`, if the sequences are known.
 *
 * @throws Declined
 */
export function assertContinues(
  parent: IncrementParent,
  { created, state, ranges = [] }: LiveSequences,
  after: number,
): void {
  if (created !== parent.created) throw new Declined('The creation time of the stream has changed.');
  if (state.lastSeq < parent.lastSeq) throw new Declined('The last sequence is lower than in the previous backup.');
  if (!containsAllRanges(parent.ranges, clipRanges(ranges, 0, after)))
    throw new Declined('The stream has older messages that the previous backup lacks.');
}
