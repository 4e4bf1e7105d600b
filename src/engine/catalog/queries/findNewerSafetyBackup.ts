import type { Catalog } from '../catalog';
import { isRestoreOf } from '../judgement/compareStates';
import { mayBeSameDeployment } from '../judgement/deployment';
import { findPointWithNewerMessages } from '../judgement/findPointWithNewerMessages';
import type { StreamObservation } from '../judgement/records';
import type { StreamHistory } from '../judgement/streamHistory';
import { isDataRestorePoint, isSalvaged, type DataRestorePoint } from '../restorePoint';
import { decodeSample, type StreamSample } from '../streamSample';

/** Returns the good safety backup with the newest messages between a restore point and the next regular one. */
export function findNewerSafetyBackup(
  catalog: Catalog,
  { points }: StreamHistory,
  chosen: DataRestorePoint,
): DataRestorePoint | undefined {
  const later = points.filter(isDataRestorePoint).filter((point) => point.time > chosen.time && catalog.isGood(point));
  const nextTime = later.find(({ set }) => set.safety === undefined)?.time ?? Infinity;
  const candidates = later.filter((point) => point.time < nextTime && !isSalvaged(point));
  return findPointWithNewerMessages(omitDiscarded(catalog, candidates, chosen, nextTime), chosen);
}

/** Omits the safety backups whose newer messages the user has removed with a replace, and has not brought back since. */
function omitDiscarded(
  catalog: Catalog,
  candidates: DataRestorePoint[],
  chosen: DataRestorePoint,
  endTime: number,
): DataRestorePoint[] {
  const origin = chosen.set.verdict?.deployment ?? catalog.histories.get(chosen.stream)?.deployment;
  const changes = listObservations(catalog, chosen.stream).filter(
    ({ time, target }) => time < endTime && (target === undefined || mayBeSameDeployment(target, origin)),
  );
  const endOf = ({ messages, lastTime = '' }: StreamSample) => (messages > 0 && Date.parse(lastTime)) || 0;
  // A replace records the state before it, its confirmed deletion and its result. It takes its safety backup first.
  const replace = changes.findLast(
    ({ isRestored, time }, at) =>
      isRestored &&
      changes[at - 1]?.isConfirmed &&
      changes[at - 2]?.sample?.['messages'] &&
      candidates.findLast((point) => point.time <= time)?.set.safety === 'replace',
  );
  if (replace?.sample === undefined) return candidates;
  // A rollback to a point in time, a recreation and the restore of a safety backup keep some of the newer messages.
  const keptEnd = endOf(decodeSample(replace.sample));
  const kept = keptEnd > endOf(chosen.sample) && candidates.find(({ sample }) => endOf(sample) >= keptEnd);
  const merged = changes.flatMap(({ time, merge }) =>
    time > replace.time && merge?.backup ? decodeSample(merge.backup) : [],
  );
  return candidates.filter(
    (point) =>
      point.time > replace.time ||
      point === kept ||
      // These messages were no longer on the server when it was replaced.
      point.set.safety === 'delete' ||
      point.set.safety === 'purge' ||
      merged.some((sample) => isRestoreOf(point.sample, sample)),
  );
}

/** Returns the recorded states of a stream, oldest first. */
export function listObservations({ evidence }: Catalog, stream: string): StreamObservation[] {
  return (evidence.observations.get(stream) ?? []).toSorted((a, b) => a.time - b.time);
}

/** Returns the safety backup of each stream that is missing since its deletion, if it has newer messages than the latest backup. */
export function listDeletionBackups(catalog: Catalog): DataRestorePoint[] {
  return [...catalog.histories.values()]
    .filter(({ isDeletionConfirmed }) => isDeletionConfirmed)
    .flatMap((history) => {
      const point = history.latest && findNewerSafetyBackup(catalog, history, history.latest);
      return point?.set.safety === 'delete' ? point : [];
    });
}
