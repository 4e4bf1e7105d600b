import type { Catalog } from '../../catalog/catalog';
import type { LiveAccount } from '../../catalog/liveState';
import { listObservations } from '../../catalog/queries/findNewerSafetyBackup';
import type { DataRestorePoint } from '../../catalog/restorePoint';
import { decodeSample, hasLimitsRetention, type StreamSample } from '../../catalog/streamSample';
import { originStreamNamesOf } from '../../config/names/origins';
import type { JsonObject, StreamConfig, StreamInfo, StreamState } from '../../model';
import { listOf, objectOf } from '../../nats/api/replies';
import type { RepairMirror } from '../../results/recoveryResults';
import { bucketOf } from '../../util/bucketNames';
import { maxBigint } from '../../util/bigintBounds';
import { findMergeObstacle } from './findMergeObstacle';

/** Returns the mirrors that have messages, by the name of their origin in the same account and domain. */
export function indexMirrors({ streams }: LiveAccount): Map<string | undefined, StreamInfo[]> {
  const mirrors = [...streams.values()].flatMap((each) => (each?.config.mirror && each.state.messages > 0 ? each : []));
  return Map.groupBy(mirrors, ({ config }) => originStreamNamesOf(config)[0]);
}

/**
 * Chooses the mirror whose messages can close the gap between a restore point and a lost stream. A queue gets none, because
 * its mirror keeps the finished jobs.
 *
 * @param live The lost stream, if it exists.
 */
export function selectMirror(
  catalog: Catalog,
  point: DataRestorePoint,
  live: StreamInfo | undefined,
  mirrors: readonly StreamInfo[],
): RepairMirror | undefined {
  const { sample } = point;
  if (![sample, live ?? sample].every(hasLimitsRetention)) return undefined;
  const end = BigInt(sample.lastSeq);
  const reachOf = ({ state }: StreamInfo) => Number(state.lastSeq - maxBigint(end, state.firstSeq - 1n));
  const [best] = mirrors
    .filter((mirror) => reachOf(mirror) > 0 && mayHaveGap(mirror.state, sample, live?.state))
    .sort(
      (a, b) =>
        Number(changesSubjects(a.config)) - Number(changesSubjects(b.config)) ||
        Number(isFiltered(a.config)) - Number(isFiltered(b.config)) ||
        reachOf(b) - reachOf(a),
    );
  if (best === undefined) return undefined;
  const isUnmergeable = live !== undefined && findMergeObstacle(live.config) !== undefined;
  const obstacle =
    findMirrorObstacle(best.config) ??
    (isUnmergeable ? 'unmergeable' : undefined) ??
    (wasChangedSince(catalog, point) ? 'changed' : undefined);
  return { name: best.config.name, ...(obstacle && { obstacle }) };
}

/** Returns the reason why the messages of a mirror can never return to its origin, if there is one. */
export function findMirrorObstacle(mirror: StreamConfig): 'transform' | 'bucket' | undefined {
  if (bucketOf(originStreamNamesOf(mirror)[0] ?? '') !== undefined) return 'bucket';
  return changesSubjects(mirror) ? 'transform' : undefined;
}

/** A queue's finished jobs would return, and a follower would skip the messages that its mirror lacks. */
export function canContinueFromMirror(origin: StreamConfig | undefined): boolean {
  return (
    origin === undefined || ((origin.retention ?? 'limits') === 'limits' && findMergeObstacle(origin) === undefined)
  );
}

function transformsOf({ mirror }: StreamConfig): JsonObject[] {
  return listOf(mirror?.['subject_transforms']).map(objectOf);
}

function changesSubjects(config: StreamConfig): boolean {
  const transforms = [...transformsOf(config), objectOf(config['subject_transform'])];
  return transforms.some(({ src, dest }) => Boolean(dest) && dest !== src);
}

function isFiltered(config: StreamConfig): boolean {
  return Boolean(config.mirror?.['filter_subject']) || transformsOf(config).length > 0;
}

/** Returns false if the states show that the mirror has no message between the backup and the live stream. */
function mayHaveGap(mirror: StreamState, saved: StreamSample, live: StreamState | undefined): boolean {
  const savedUntil = Date.parse(saved.lastTime ?? '');
  if (Date.parse(mirror.lastTime) < savedUntil) return false;
  if (live === undefined || live.messages === 0 || Date.parse(live.firstTime) <= savedUntil) return true;
  // A recreated stream starts at sequence 1 too.
  const continuesBackup = live.firstSeq > 1n && live.firstSeq === BigInt(saved.lastSeq) + 1n;
  return !continuesBackup && Date.parse(mirror.firstTime) < Date.parse(live.firstTime);
}

/**
 * Returns whether the user has confirmed a change since a restore point. It may have discarded messages that the mirror still
 * has, or given them other sequences. A merge into an empty stream does neither. An earlier change counts too if it has rewound
 * the stream, and no message has arrived since, because the discarded messages then follow those of the restore point.
 */
function wasChangedSince(catalog: Catalog, { stream, sample, time: savedAt }: DataRestorePoint): boolean {
  const observations = listObservations(catalog, stream);
  return observations.some(({ time, isConfirmed, merge }, at) => {
    // The state before a confirmed change is recorded first.
    const before = decodeSample(observations[at - 1]?.sample ?? {});
    const isRewind = BigInt(before.lastSeq) > BigInt(sample.lastSeq) && !(Date.parse(sample.lastTime ?? '') > time);
    return isConfirmed && (time > savedAt || isRewind) && (merge === undefined || before.messages > 0);
  });
}
