import type { Catalog } from '../../catalog/catalog';
import {
  findRewind,
  hasSameCreationTime,
  startsBeforeEndOf,
  type TimedState,
} from '../../catalog/judgement/compareStates';
import { mayBeSameDeployment } from '../../catalog/judgement/deployment';
import type { StreamObservation } from '../../catalog/judgement/records';
import { listRegularPoints, type StreamHistory } from '../../catalog/judgement/streamHistory';
import type { LiveAccount } from '../../catalog/liveState';
import type { DataRestorePoint, RestorePoint } from '../../catalog/restorePoint';
import { decodeSample, toLiveSample, type StreamSample } from '../../catalog/streamSample';
import { dayMs } from '../../util/dayMs';

/** Time within which an application is assumed to create all its streams. */
const maxSetupMs = 60_000;

/** A stream that an application has created again, and that started empty. */
export interface FreshStart {
  /** The last good restore point of the stream's predecessor. */
  point: DataRestorePoint;
  /** False if a restore with another program, or a move, would look the same. */
  isCertain: boolean;
  /** Time of the first backup of the new stream, or else that of the live state, in milliseconds since 1970. */
  seenAt: number;
}

/** Returns whether a stream has started again without the messages of an earlier state. A restore keeps their times. */
export function hasStartedEmpty(older: StreamSample, newer: StreamSample): boolean {
  if (startsBeforeEndOf(older, newer)) return false;
  const created = Date.parse(newer.created ?? '');
  const isNew = created > Date.parse(older.lastTime ?? older.created ?? '') && newer.created !== older.created;
  const hasOlderMessage = Date.parse(newer.firstTime ?? newer.lastTime ?? '') < created;
  return hasRewound(older, newer) || (isNew && !hasOlderMessage);
}

function hasRewound(older: StreamSample, newer: StreamSample): boolean {
  return findRewind({ ...older, lastSeq: older.serverLastSeq }, newer) !== undefined;
}

/**
 * Finds a fresh start that raises no alarm, because the stream had no messages, or is a queue that has passed its old sequence.
 * Ignores one that a backup saw more than a day ago, and one after which the user has restored, changed or accepted the stream.
 */
export function findFreshStart(catalog: Catalog, stream: string, live: LiveAccount): FreshStart | undefined {
  const history = catalog.histories.get(stream);
  const info = live.streams.get(stream);
  if (history === undefined || info === undefined || history.resets.length > 0) return undefined;
  let next = { sample: toLiveSample(info), time: live.time };
  for (const point of listRegularPoints(history).reverse()) {
    if (point.time >= live.time || live.time - next.time > dayMs) return undefined;
    if (!catalog.isGood(point)) continue;
    if (point.sample.created !== next.sample.created) {
      if (!hasStartedEmpty(point.sample, next.sample)) return undefined;
      // If an earlier backup has the current stream, it is this restore point that came from another one.
      const current = next.sample;
      if (
        history.points.some(({ time, sample }) => time < point.time && sample && hasSameCreationTime(sample, current))
      )
        return undefined;
      const decisions = listDecisions(catalog, stream, live);
      const settledAt = findLastDecisionTime(history, decisions);
      const created = Date.parse(next.sample.created ?? '');
      const found = { point, seenAt: next.time };
      const isDrained = point.sample.messages === 0;
      if (isDrained && isRewoundSince(decisions.at(-1), next)) return { ...found, isCertain: true };
      // The restore itself may have given the stream its creation time, and the backlog may be finished by now.
      const mayBeRestored = !isDrained && decisions.some(({ isRestored, time }) => isRestored && time > point.time);
      if (wasWiped(catalog, live, point, { created, settledAt })) return { ...found, isCertain: !mayBeRestored };
      const isCertain = next.sample.lastSeq === '0' || hasRewound(point.sample, next.sample);
      return settledAt > point.time ? undefined : { ...found, isCertain };
    }
    next = point;
  }
  return undefined;
}

/** Returns the states in which the user has restored, changed or accepted a stream, oldest first. */
function listDecisions({ evidence }: Catalog, stream: string, live: LiveAccount): StreamObservation[] {
  return (evidence.observations.get(stream) ?? [])
    .filter(
      ({ target, isConfirmed, isRestored, isAccepted }) =>
        (isConfirmed || isRestored || isAccepted) &&
        (target === undefined || mayBeSameDeployment(target, live.deployment)),
    )
    .sort((a, b) => a.time - b.time);
}

/** Returns whether a stream has lost the state that a restore or a merge gave it. */
function isRewoundSince(decision: StreamObservation | undefined, { sample, time }: TimedState): boolean {
  if (decision?.sample === undefined || decision.time >= time) return false;
  return Boolean(decision.isRestored ?? decision.merge) && hasRewound(decodeSample(decision.sample), sample);
}

/** Returns the time of the user's last decision about a stream, or 0. */
function findLastDecisionTime(history: StreamHistory, decisions: readonly StreamObservation[]): number {
  // The loss of a stream without messages counts as repaired as soon as the stream exists again.
  const closed = [...history.acceptedResets, ...history.repairedResets.filter(({ hadMessages }) => hadMessages)];
  return Math.max(0, ...decisions.map(({ time }) => time), ...closed.map(({ seenAt }) => seenAt));
}

/** Returns whether a stream was created together with another one that has an open loss, and has not been saved for a merge since. */
function wasWiped(
  { histories }: Catalog,
  live: LiveAccount,
  point: DataRestorePoint,
  { created, settledAt }: Record<'created' | 'settledAt', number>,
): boolean {
  if (histories.get(point.stream)?.points.some(({ set, time }) => set.safety !== undefined && time > created))
    return false;
  for (const [name, info] of live.streams) {
    const lost = histories.get(name)?.resets.at(-1)?.before;
    if (info === undefined || lost === undefined || info.created === lost.sample.created) continue;
    const time = Date.parse(info.created);
    const isTogether = Math.abs(time - created) <= maxSetupMs && Math.min(time, created) > settledAt;
    if (isTogether && hasStartedEmpty(lost.sample, toLiveSample(info))) return true;
  }
  return false;
}

/**
 * Returns the consumers of a restore point that a stream lacks. Returns none for a repaired work queue that has a newer
 * consumer, because a repair leaves out those whose subjects a newer one has taken.
 */
export function listMissingConsumers(
  { evidence }: Catalog,
  { stream, sample, time }: RestorePoint,
  saved: ReadonlyMap<string, unknown>,
  existing: ReadonlySet<string>,
): string[] {
  const wasRepaired = evidence.observations.get(stream)?.some((each) => each.time > time);
  const hasSuccessor =
    wasRepaired && sample?.config['retention'] === 'workqueue' && [...existing].some((name) => !saved.has(name));
  return hasSuccessor ? [] : [...saved.keys()].filter((name) => !existing.has(name));
}
