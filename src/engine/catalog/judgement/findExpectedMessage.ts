import type { KnownMessage, StreamSample } from '../streamSample';
import { endsLike, findRewind } from './compareStates';
import { findLastMessage } from './lastMessage';
import type { StreamObservation } from './records';

/**
 * Returns the message that the next run checks instead of the last one of an observed state, if there is one.
 *
 * @param previous The last known state before the observation.
 * @param backedUp The state in the last backup.
 */
export function findExpectedMessage(
  { merge, isRestored, isAccepted }: StreamObservation,
  observed: StreamSample,
  previous: StreamSample | undefined,
  backedUp: StreamSample | undefined,
): KnownMessage | undefined {
  if (merge !== undefined) {
    // A merge records the last time of its backup, even if only earlier messages of that backup were appended.
    const last = findLastMessage(observed);
    return last && { ...last, mayBeEarlier: true };
  }
  if (isRestored) return backedUp && endsLike(backedUp, observed) ? findLastMessage(backedUp) : undefined;
  if (isAccepted || previous === undefined) return undefined;
  // A purge or a deletion reads no message, so its confirmation must not hide an earlier rewind.
  return findRewind(previous, observed) === undefined ? findLastMessage(previous) : undefined;
}
