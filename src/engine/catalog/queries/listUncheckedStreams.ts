import type { Catalog } from '../catalog';
import { findReusedSequence, hasGrownPastLoss, hasSameCreationTime } from '../judgement/compareStates';
import { hasLastMessageOf } from '../judgement/lastMessage';
import { decodeSample, type StreamSample } from '../streamSample';

/**
 * Returns the changed streams that no message proves to continue their backups, if another stream shows that the disk was
 * rolled back. Queues and buckets soon remove the message that would show their own rewind.
 *
 * @param states The current states with their `messageTimes`, by stream name.
 */
export function listUncheckedStreams(catalog: Catalog, states: ReadonlyMap<string, StreamSample>): string[] {
  let isRolledBack = false;
  const unchecked: string[] = [];
  for (const [stream, state] of states) {
    const { sample: saved, time = 0 } = catalog.histories.get(stream)?.latest ?? {};
    if (saved === undefined) continue;
    const isRewound = (later: StreamSample) =>
      hasSameCreationTime(saved, later) && findReusedSequence(saved, later) !== undefined;
    const changes = (catalog.evidence.observations.get(stream) ?? []).filter((each) => each.time > time);
    // Every restart empties a memory stream, and in a cluster that stream keeps its creation time.
    const isOnDisk = !saved.isInMemory;
    // A repair can have undone the rewind before any backup saw it.
    for (const { sample: stored = {}, time: seenAt } of changes.filter(({ loss }) => loss)) {
      const sample = decodeSample(stored);
      isRolledBack ||= isOnDisk && (isRewound(sample) || hasGrownPastLoss(stream, saved, [{ sample, time: seenAt }]));
    }
    if (changes.some(({ isRestored, merge }) => isRestored ?? merge)) continue;
    if (isRewound(state)) isRolledBack ||= isOnDisk;
    else if (saved.messages > 0 && saved.lastTime !== state.lastTime && !hasLastMessageOf(saved, state))
      unchecked.push(stream);
  }
  return isRolledBack ? unchecked : [];
}
