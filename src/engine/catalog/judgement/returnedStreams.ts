/** Tests of whether a stream is back, even if it shares no message with its backup. */
import { isDataRestorePoint, type RestorePoint } from '../restorePoint';
import type { StreamSample } from '../streamSample';
import {
  findLoss,
  hasSurvived,
  isEmptyCache,
  isExpiredCache,
  isSameStreamAgain,
  type TimedState,
} from './compareStates';
import { isStrayPoint } from './partialLosses';
import type { StreamFinding } from './records';
import type { Run } from './replaySteps';

/** Returns whether a lost stream is back as it was. One that had no message to lose is back as soon as it exists. */
export function hasReturned(
  { points, hadMessages }: { points: readonly RestorePoint[]; hadMessages: boolean },
  { stream, seenAt }: StreamFinding,
  state: TimedState | undefined,
): boolean {
  if (!hadMessages) return true;
  const last = points.findLast(isDataRestorePoint);
  if (last === undefined || state === undefined) return false;
  const hadNothingLeft = isEmptyCache(last.sample) || isExpiredCache(last.sample, state.sample, seenAt);
  if (!last.consumers && hadNothingLeft) return true;
  return hasSurvived(last, state.sample) && findLoss(stream, last.sample, state) === undefined;
}

/** Returns whether an empty stream is back after a stray backup. Without proof of that, its disk may have been rolled back. */
export function isEmptyStreamBack(
  restorePoints: readonly RestorePoint[],
  previous: TimedState,
  state: TimedState,
  { deployment }: Run,
): boolean {
  const points = restorePoints.filter(isDataRestorePoint);
  const original = points.findLast(({ sample }) => isSameStreamAgain(sample, previous.sample, state.sample));
  if (original?.sample.messages !== 0 || findLoss(original.stream, original.sample, state) !== undefined) return false;
  return points.some((point) => point.time > original.time && isStrayPoint(point, points, deployment, state.sample));
}

/** Returns whether salvaged files are those of a backed-up stream. A queue or bucket may since have replaced all its messages. */
export function isSalvageOf({ created }: StreamSample, salvagedFrom: string | undefined): boolean {
  return created !== undefined && created === salvagedFrom;
}
