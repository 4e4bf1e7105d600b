import {
  isDataRestorePoint,
  isSalvaged,
  selectLatestPoint,
  type DataRestorePoint,
  type RestorePoint,
} from '../restorePoint';
import type { StreamSample } from '../streamSample';
import type { Deployment } from './deployment';
import { findPointWithNewerMessages } from './findPointWithNewerMessages';
import { listPartialLosses, partialLossPeriodMs, type PartialLoss } from './partialLosses';
import type { StreamFinding, ResetAcceptance } from './records';
import type { Ending, StreamReplay } from './streamReplay';

/** A loss that raises an alarm: the stream was recreated, rewound or emptied, or is lost. Users read "data loss". */
export interface Reset extends Pick<StreamFinding, 'stream' | 'kind' | 'lastSeen' | 'seenAt' | 'reason'> {
  /** The restore points from before the reset and since the previous one, oldest first. Never empty. */
  earlierPoints: RestorePoint[];
  /** The last good restore point in `earlierPoints`. Undefined if all are damaged or have only the configuration. */
  before: DataRestorePoint | undefined;
  /** Whether a backup has saved a message in the period of `earlierPoints`. */
  hadMessages: boolean;
  /** The restore point that revealed the reset. Undefined if there is none, or it was pruned. */
  after: RestorePoint | undefined;
}

export interface StreamHistory {
  /** All restore points that are not dated in the future, including safety backups and salvaged ones, oldest first. */
  points: RestorePoint[];
  /** The latest good restore point of the stream as it exists now. Never a safety backup or salvaged. */
  latest: DataRestorePoint | undefined;
  /** The newest good safety backup or else the best salvaged restore point, if the stream has no other good one. */
  onlyCopy: DataRestorePoint | undefined;
  /** The good restore points of salvaged sets, oldest first. */
  salvaged: DataRestorePoint[];
  /** The resets that are neither repaired nor accepted, oldest first. */
  resets: Reset[];
  acceptedResets: Reset[];
  repairedResets: Reset[];
  /** The partial losses of the last 30 days that are not repaired, oldest first. */
  partialLosses: PartialLoss[];
  /** The earlier partial losses that still keep their last copy, oldest first. They are no longer reported. */
  lastingLosses: PartialLoss[];
  /** The repaired partial losses whose messages no later backup has saved again. */
  unsavedRepairs: PartialLoss[];
  /** The losses of the last 30 days that are too unlikely to report, but protect a restore point. */
  precautions: PartialLoss[];
  /** Time at which a backup first missed the stream, in milliseconds since 1970. Undefined if it has existed since. */
  missingSince: number | undefined;
  /** Whether the last change of the stream was a deletion that the user confirmed. */
  isDeletionConfirmed: boolean;
  /** The stream's last known state, if that is not the state in {@link latest}. */
  baseline: StreamSample | undefined;
  /** The deployment that was read by the latest backup that selected the stream. */
  deployment: Deployment | undefined;
}

interface HistoryInput {
  /** All restore points of the stream, including safety backups. */
  points: readonly RestorePoint[];
  acceptances: readonly ResetAcceptance[];
  isGood: (point: RestorePoint) => boolean;
  /** Returns whether an ending is an expected reset that no backup has recorded yet. */
  isExpected: (ending: Ending) => boolean;
  now: number;
}

/** Applies the user's decisions to the replay of a stream, and selects its latest restore point. */
export function buildHistory(replay: StreamReplay, input: HistoryInput): StreamHistory {
  const points = input.points.toSorted((a, b) => a.time - b.time);
  const isUsable = (point: RestorePoint): point is DataRestorePoint =>
    isDataRestorePoint(point) && point.isComplete && input.isGood(point);
  const listRegularPoints = () => points.filter(isUsable).filter(({ set }) => set.safety === undefined);
  const endings = replay.endings.filter((ending) => ending.era.points.length > 0 && !input.isExpected(ending));
  const listResets = (areAccepted: boolean) =>
    endings
      .filter((each) => each.restoredAt === undefined && isAccepted(each, input.acceptances) === areAccepted)
      .map((each) => toReset(each, replay));
  const resets = listResets(false);
  const latest =
    selectLatestPoint(replay.current.points.filter(isUsable)) ??
    (resets.length > 0 ? undefined : selectLatestPoint(listRegularPoints()));
  const hasCopy = latest !== undefined || resets.some(({ before }) => before !== undefined);
  const salvaged = points.filter(isSalvaged).filter(isUsable);
  const reported = replay.partialLosses.filter(({ isPrecaution }) => !isPrecaution);
  const unreported = replay.partialLosses.filter(({ isPrecaution }) => isPrecaution);
  const { partialLosses = [], earlierLosses = [] } = Object.groupBy(
    listPartialLosses(reported, salvaged, listRegularPoints, latest, input.now),
    ({ seenAt }) => (input.now - seenAt < partialLossPeriodMs ? 'partialLosses' : 'earlierLosses'),
  );
  const isSavedSince = (time: number) =>
    (latest?.time ?? 0) > time && ![...resets, ...partialLosses].some(({ seenAt }) => seenAt > time);
  const findSafetyBackup = () =>
    points.filter(isUsable).findLast((point) => point.set.safety !== undefined && !isSalvaged(point));
  return {
    points,
    latest,
    onlyCopy: hasCopy ? undefined : (findSafetyBackup() ?? findPointWithNewerMessages(salvaged, undefined)),
    salvaged,
    resets,
    acceptedResets: listResets(true),
    repairedResets: endings.filter((each) => each.restoredAt !== undefined).map((each) => toReset(each, replay)),
    partialLosses: partialLosses.filter(({ restoredAt }) => restoredAt === undefined),
    lastingLosses: earlierLosses.filter(
      ({ restoredAt, isStray }) => !isStray && (restoredAt === undefined || !isSavedSince(restoredAt)),
    ),
    unsavedRepairs: partialLosses.filter(({ restoredAt }) => restoredAt !== undefined && !isSavedSince(restoredAt)),
    precautions: listPartialLosses(unreported, [], listRegularPoints, latest, input.now),
    missingSince: replay.missingSince,
    isDeletionConfirmed: replay.isDeletionConfirmed,
    deployment: replay.deployment,
    baseline: replay.tip?.sample === latest?.sample ? undefined : replay.tip?.sample,
  };
}

/** Returns whether the user has accepted a reset, as any location or job has recorded it. */
export function isAccepted({ era, findings }: Ending, acceptances: readonly ResetAcceptance[]): boolean {
  const lastPointTime = era.points.findLast(isDataRestorePoint)?.time ?? NaN;
  const covers = ({ from, through, seenAt }: ResetAcceptance, finding: StreamFinding) =>
    seenAt === undefined
      ? from <= lastPointTime && lastPointTime <= through
      : from <= finding.lastSeen && (finding.lastSeen < seenAt || finding.seenAt <= seenAt);
  return findings.some((finding) => finding.isAccepted === true || acceptances.some((each) => covers(each, finding)));
}

/** Returns whether a stream is missing from the latest backup that selected it, and is not lost. */
export function isDeleted({ missingSince, resets }: StreamHistory): boolean {
  return missingSince !== undefined && resets.length === 0;
}

/**
 * Returns the open reset whose restore point recovers a stream: the newest one that has a good restore point,
 * preferably from a period with messages.
 */
export function selectReset({ resets }: StreamHistory): Reset | undefined {
  const recoverable = resets.filter(({ before }) => before !== undefined);
  return recoverable.findLast(({ hadMessages }) => hadMessages) ?? recoverable.at(-1);
}

/**
 * Returns the groups of restore points to which the retention rule is applied separately. Backups from before and after
 * an open reset never supersede each other.
 */
export function groupCompetingPoints({ points, resets }: StreamHistory): RestorePoint[][] {
  const earlierPoints = new Set(resets.flatMap((reset) => reset.earlierPoints));
  const others = points.filter((point) => point.set.safety === undefined && !earlierPoints.has(point));
  return [others, ...resets.map((reset) => reset.earlierPoints)];
}

function toReset(
  { era, findings: [{ stream, kind, lastSeen, seenAt, reason }], after }: Ending,
  replay: StreamReplay,
): Reset {
  const hadMessages = era.hadMessages || era.points.some(({ sample }) => (sample?.messages ?? 0) > 0);
  return {
    stream,
    kind,
    earlierPoints: era.points,
    before: replay.findLastGoodPoint(era),
    hadMessages,
    after,
    lastSeen,
    seenAt,
    reason,
  };
}

/** Returns the restore points with messages that are neither safety backups nor salvaged, oldest first. */
export function listRegularPoints({ points }: StreamHistory): DataRestorePoint[] {
  return points.filter(isDataRestorePoint).filter(({ set }) => set.safety === undefined);
}
