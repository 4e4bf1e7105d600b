import { numberOf } from '../../nats/api/replies';
import type { Catalog } from '../catalog';
import {
  findReusedSequence,
  hasGrownPastLoss,
  hasSameCreationTime,
  startsBeforeEndOf,
} from '../judgement/compareStates';
import { hasLastMessageOf } from '../judgement/lastMessage';
import { decodeSample, type StreamSample } from '../streamSample';

export interface UncheckedStream {
  name: string;
  /** Whether the doubt is too weak to report, because the replacement of one server explains the rewinds. */
  isPrecaution: boolean;
}

/**
 * Returns the changed streams that no message proves to continue their backups, if another stream shows that the disk was
 * rolled back. Queues and buckets soon remove the message that would show their own rewind.
 *
 * @param states The current states with their `messageTimes`, by stream name.
 */
export function listUncheckedStreams(catalog: Catalog, states: ReadonlyMap<string, StreamSample>): UncheckedStream[] {
  const rewinds: { saved: StreamSample; later: StreamSample }[] = [];
  const unchecked: { name: string; isReplicated: boolean }[] = [];
  let wasEmptiedStreamReplaced = false;
  for (const [name, state] of states) {
    const { sample: saved, time = 0 } = catalog.histories.get(name)?.latest ?? {};
    if (saved === undefined) continue;
    const isRewound = (later: StreamSample) =>
      hasSameCreationTime(saved, later) && findReusedSequence(saved, later) !== undefined;
    const changes = (catalog.evidence.observations.get(name) ?? []).filter((each) => each.time > time);
    // A repair can have undone the rewind before any backup saw it.
    for (const { sample: stored = {}, time: seenAt } of changes.filter(({ loss }) => loss)) {
      const later = decodeSample(stored);
      if (isRewound(later) || hasGrownPastLoss(name, saved, [{ sample: later, time: seenAt }]))
        rewinds.push({ saved, later });
    }
    // A replace records no loss, but it records the state that it found.
    wasEmptiedStreamReplaced ||= changes.some(({ sample, isConfirmed }) => {
      const later = sample && !isConfirmed && !saved.isInMemory && decodeSample(sample);
      return later && isRewound(later) && hasLostOnlyReplica(saved, later);
    });
    if (changes.some(({ isRestored, merge }) => isRestored ?? merge)) continue;
    if (isRewound(state)) rewinds.push({ saved, later: state });
    else if (saved.messages > 0 && saved.lastTime !== state.lastTime && !hasLastMessageOf(saved, state))
      unchecked.push({ name, isReplicated: hasReplicas(saved) && hasReplicas(state) });
  }
  // Every restart empties a memory stream, and in a cluster that stream keeps its creation time.
  const onDisk = rewinds.filter(({ saved }) => !saved.isInMemory);
  if (onDisk.length === 0)
    return wasEmptiedStreamReplaced ? unchecked.map(({ name }) => ({ name, isPrecaution: true })) : [];
  const mayBeReplacement = onDisk.every(({ saved, later }) => hasLostOnlyReplica(saved, later));
  return unchecked.map(({ name, isReplicated }) => ({ name, isPrecaution: mayBeReplacement && isReplicated }));
}

function hasReplicas({ config }: StreamSample): boolean {
  return numberOf(config['num_replicas']) > 1;
}

/** Returns whether a stream with one replica has nothing left from before its backup, as on a server with an empty disk. */
function hasLostOnlyReplica(saved: StreamSample, later: StreamSample): boolean {
  // A drained queue still has the time of its last message.
  const firstTime = later.firstTime ?? later.lastTime;
  return !hasReplicas(later) && !startsBeforeEndOf(saved, { ...later, ...(firstTime && { firstTime }) });
}
