import type { Catalog } from '../../catalog/catalog';
import { findRewind, hasMessageOf } from '../../catalog/judgement/compareStates';
import { mayBeSameDeployment } from '../../catalog/judgement/deployment';
import { listRegularPoints, type Reset, type StreamHistory } from '../../catalog/judgement/streamHistory';
import type { LiveAccount } from '../../catalog/liveState';
import type { DataRestorePoint } from '../../catalog/restorePoint';
import { toLiveSample, type StreamSample } from '../../catalog/streamSample';
import { dayMs } from '../../util/dayMs';

/** A stream that was created again, and started empty. */
export interface Recreation {
  /** The last good restore point of the stream's predecessor. */
  point: DataRestorePoint;
  /** False if a restore with another program, or a move, would look the same. */
  isCertain: boolean;
}

/** Returns whether a stream has started again without the messages of an earlier state. A restore keeps their times. */
export function hasStartedEmpty(older: StreamSample, newer: StreamSample): boolean {
  if (hasMessageOf(older, newer)) return false;
  const created = Date.parse(newer.created ?? '');
  const isNew = created > Date.parse(older.lastTime ?? older.created ?? '') && newer.created !== older.created;
  const hasOlderMessage = Date.parse(newer.firstTime ?? newer.lastTime ?? '') < created;
  return hasRewound(older, newer) || (isNew && !hasOlderMessage);
}

function hasRewound(older: StreamSample, newer: StreamSample): boolean {
  return findRewind({ ...older, lastSeq: older.serverLastSeq }, newer) !== undefined;
}

/**
 * Finds a recreation that raises no alarm, because the stream had no messages, or is a queue that has passed its old sequence.
 * Ignores one that a backup saw more than a day ago, and one after which the user has restored, changed or accepted the stream.
 */
export function findRecreation(catalog: Catalog, stream: string, live: LiveAccount): Recreation | undefined {
  const history = catalog.histories.get(stream);
  const info = live.streams.get(stream);
  if (history === undefined || info === undefined || history.resets.length > 0) return undefined;
  let next = { sample: toLiveSample(info), time: live.time };
  for (const point of listRegularPoints(history).reverse()) {
    if (point.time >= live.time || live.time - next.time > dayMs) return undefined;
    if (!catalog.isGood(point)) continue;
    if (point.sample.created !== next.sample.created) {
      if (!hasStartedEmpty(point.sample, next.sample) || isSettled(catalog, history, point, live)) return undefined;
      const isEvident = next.sample.lastSeq === '0' || hasRewound(point.sample, next.sample);
      return { point, isCertain: isEvident || wasWiped(catalog, history, point, next.time === live.time) };
    }
    next = point;
  }
  return undefined;
}

function isSettled(catalog: Catalog, history: StreamHistory, point: DataRestorePoint, live: LiveAccount): boolean {
  const isChanged = (catalog.evidence.observations.get(point.stream) ?? []).some(
    ({ time, target, isConfirmed, isRestored, isAccepted }) =>
      time > point.time &&
      (isConfirmed || isRestored || isAccepted) &&
      (target === undefined || mayBeSameDeployment(target, live.deployment)),
  );
  // The loss of a stream without messages counts as repaired as soon as the stream exists again.
  const closed = [...history.acceptedResets, ...history.repairedResets.filter(({ hadMessages }) => hadMessages)];
  return isChanged || closed.some(({ seenAt }) => seenAt > point.time);
}

/**
 * Returns whether another stream was lost directly after the same backup, and no merge of this one can have followed.
 *
 * @param isLastBackup Whether no backup has run since. After one, prune may have removed the record of a restore.
 */
function wasWiped(
  catalog: Catalog,
  { points }: StreamHistory,
  point: DataRestorePoint,
  isLastBackup: boolean,
): boolean {
  if (points.some(({ set, time }) => set.safety !== undefined && time > point.time)) return false;
  const isSameLoss = ({ before }: Reset) => before?.set === point.set;
  for (const { resets, repairedResets } of catalog.histories.values())
    if (resets.some(isSameLoss) || (isLastBackup && repairedResets.some(isSameLoss))) return true;
  return false;
}
