/** A repair records each loss before its first change. These functions decide what such a record means later. */
import { isDataRestorePoint, type RestorePoint } from '../restorePoint';
import { decodeSample, hasLimitsRetention, type StreamSample } from '../streamSample';
import { findReusedSequence, hasSurvived, type Loss, type TimedState } from './compareStates';
import { mayBeSameDeployment, mayBeSameServer, type Deployment } from './deployment';
import type { StreamFinding, StreamObservation } from './records';

/** Returns the loss that a repair has found, unless a later state has been recorded since. */
export function findReportedLoss(loss: StreamObservation['loss'], previous: TimedState): Loss | undefined {
  return loss && previous.time < loss.seenAt ? { kind: 'reset', reason: loss.reason } : undefined;
}

export function isRepair({ isRestored, merge }: StreamObservation): boolean {
  return isRestored === true || merge?.backup !== undefined;
}

/** Returns whether a queue can be a restored state that its workers have drained since. No message then shows the restore. */
export function mayBeDrainedRestore(restored: StreamSample, state: StreamSample | undefined): boolean {
  if (state === undefined || restored.messages === 0 || hasLimitsRetention(state)) return false;
  return findReusedSequence(restored, state) === undefined;
}

/**
 * Returns whether operations at another address, or on a server that has another name since its restart, have repaired the
 * queue that a run sees. A restore without a recorded loss may have been a trial, for example in another account. It counts
 * only if it reached the same process, and found the queue as it was last known.
 *
 * @param known The last known state. Undefined if the queue was missing.
 */
export function hasRepairedQueue(
  operations: readonly StreamObservation[],
  deployment: Deployment | undefined,
  known: TimedState | undefined,
  state: StreamSample | undefined,
): boolean {
  const last = operations.at(-1);
  if (last?.target === undefined || !isRepair(last) || !mayBeSameServer(last.target, deployment)) return false;
  const hasFoundKnownQueue =
    known === undefined ||
    operations.some((each) => each.sample && !isRepair(each) && hasSurvived(known, decodeSample(each.sample)));
  const isSameProcess = last.target.serverId === deployment?.serverId;
  if (!operations.some(({ loss }) => loss) && !(isSameProcess && hasFoundKnownQueue)) return false;
  return mayBeDrainedRestore(decodeSample(last.sample ?? {}), state);
}

/**
 * Returns a loss that is not known to be about the deployment that is backed up, and whose repair has not finished.
 *
 * @param untied The observations that could not be tied to that deployment.
 * @param repairedAt Time of the last restore or merge in that deployment.
 */
export function findUntiedLoss(
  untied: readonly StreamObservation[],
  repairedAt: number,
): StreamObservation | undefined {
  const isRepaired = ({ time, target }: StreamObservation) =>
    untied.some((each) => isRepair(each) && each.time >= time && target && mayBeSameDeployment(target, each.target));
  return untied.find((each) => each.loss && each.time > repairedAt && !isRepaired(each));
}

/** Returns the partial loss that protects the last backup from before an untied loss, if there is such a backup. */
export function toPartialLoss(
  { time }: StreamObservation,
  points: readonly RestorePoint[],
  state: TimedState,
): Omit<StreamFinding, 'stream' | 'kind'> | undefined {
  const point = points.filter(isDataRestorePoint).findLast((each) => each.time < time);
  if (point === undefined) return undefined;
  const reason = 'a repair did not finish, possibly on another server';
  const doubt = { lastSeen: point.time, seenAt: state.time, reason, isEstimate: true } as const;
  return hasSurvived(point, state.sample) ? { ...doubt, isPrecaution: true } : doubt;
}
