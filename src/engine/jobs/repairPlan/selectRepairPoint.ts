import { findLoss, hasGrownPastLoss, hasSurvived, type TimedState } from '../../catalog/judgement/compareStates';
import { findPointWithNewerMessages } from '../../catalog/judgement/findPointWithNewerMessages';
import { findSalvageLoss, selectPartialLoss } from '../../catalog/judgement/partialLosses';
import { listRegularPoints, type StreamHistory } from '../../catalog/judgement/streamHistory';
import type { DataRestorePoint } from '../../catalog/restorePoint';

export interface RepairChoice {
  /** The restore point to use. Undefined if the stream has no good one. */
  point: DataRestorePoint | undefined;
  /** The backup that `point` continues if it is a preferred salvaged set, and otherwise `point` itself. */
  base: DataRestorePoint | undefined;
}

/**
 * Selects the last good restore point before a stream's latest loss, or a salvaged set that continues it.
 *
 * @param isAvailable Whether the stream exists and responds. If not, its current state is the latest that it has lost.
 * @param current The stream's state on the server, if it is known.
 */
export function selectRepairPoint(history: StreamHistory, isAvailable: boolean, current?: TimedState): RepairChoice {
  const base = selectBeforeLatestLoss(history, isAvailable);
  if (base === undefined) return { point: undefined, base };
  const seenAt = history.resets.find(({ before }) => before === base)?.seenAt ?? Infinity;
  const afterLoss = [...listRegularPoints(history), ...(current ? [current] : [])].filter(({ time }) => time >= seenAt);
  if (hasGrownPastLoss(base.stream, base.sample, afterLoss)) return { point: base, base };
  // The stream may have lost messages before its files were copied, which is no loss of the salvage.
  const continuations = history.salvaged.filter(
    (salvaged) =>
      hasSurvived(base, salvaged.sample) &&
      findSalvageLoss(salvaged, base) === undefined &&
      findLoss(base.stream, base.sample, salvaged) === undefined,
  );
  return { point: findPointWithNewerMessages(continuations, base) ?? base, base };
}

function selectBeforeLatestLoss(
  { resets, partialLosses, latest, onlyCopy }: StreamHistory,
  isAvailable: boolean,
): DataRestorePoint | undefined {
  if (isAvailable && resets.length === 0) return selectPartialLoss(partialLosses)?.before ?? latest;
  const candidates = [...resets.map(({ before }) => before), isAvailable ? undefined : latest].filter(
    (point) => point !== undefined,
  );
  // A stream that an application recreated and never used had nothing to lose.
  return candidates.findLast(({ sample }) => sample.lastSeq !== '0') ?? candidates.at(-1) ?? onlyCopy;
}
