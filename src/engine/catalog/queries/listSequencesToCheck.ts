import type { Catalog } from '../catalog';
import type { TimedState } from '../judgement/compareStates';
import { findLastMessage } from '../judgement/lastMessage';
import { decodeSample } from '../streamSample';

/** Returns the sequences whose messages show whether a stream continues its earlier states. Normally there is one at most. */
export function listSequencesToCheck(catalog: Catalog, stream: string, { sample, time }: TimedState): string[] {
  const history = catalog.histories.get(stream);
  if (history === undefined || sample.messages === 0) return [];
  const { points, baseline, latest, resets, acceptedResets } = history;
  const observations = catalog.evidence.observations.get(stream) ?? [];
  // After a concurrent replace or merge, the messages on the server no longer belong to this state.
  const changes = [...observations, ...points.filter(({ set }) => set.safety === 'replace')];
  if (changes.some((change) => change.time > time)) return [];
  // The result of a restore to a server with another address or name may still become the baseline.
  const results = observations
    .filter((each) => (each.isRestored ?? each.merge) && each.time > (latest?.time ?? 0))
    .map((each) => decodeSample(each.sample ?? {}));
  const changed = [baseline, latest?.sample, ...results].filter(
    (each) => each?.lastSeq !== sample.lastSeq || each.lastTime !== sample.lastTime || each.lastMessage !== undefined,
  );
  const lost = [...resets, ...acceptedResets.slice(-1)].map(({ before }) => before?.sample);
  const sequences = [...changed, ...lost].flatMap((each) => (each && findLastMessage(each)?.seq) ?? []);
  return [...new Set(sequences)].filter(
    (seq) => BigInt(sample.firstSeq) <= BigInt(seq) && BigInt(seq) <= BigInt(sample.lastSeq),
  );
}
