import type { Catalog } from '../../catalog/catalog';
import { findLoss, hasMessageOf, hasSurvived } from '../../catalog/judgement/compareStates';
import { findPointWithNewerMessages } from '../../catalog/judgement/findPointWithNewerMessages';
import { findSalvageLoss, selectPartialLoss } from '../../catalog/judgement/partialLosses';
import type { StreamHistory } from '../../catalog/judgement/streamHistory';
import { findNewerSafetyBackup } from '../../catalog/queries/findNewerSafetyBackup';
import { isDataRestorePoint, toVerifiedBackup, type DataRestorePoint } from '../../catalog/restorePoint';
import { toLiveSample } from '../../catalog/streamSample';
import type { StreamInfo } from '../../model';
import type { RepairOffer } from '../../results/recoveryResults';
import { countOf } from '../../util/text/format';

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
 */
export function selectRepairPoint(history: StreamHistory, isAvailable: boolean): RepairChoice {
  const base = selectBeforeLatestLoss(history, isAvailable);
  if (base === undefined) return { point: undefined, base };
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

/** Returns the other backups that the user may need if a stream is restored from the set in `directory`. */
export function listRepairOffers(catalog: Catalog, stream: string, directory: string): RepairOffer[] {
  const history = catalog.histories.get(stream);
  const point = history?.points.filter(isDataRestorePoint).find(({ set }) => set.directory === directory);
  return history === undefined || point === undefined ? [] : listOffers(catalog, history, { point, base: point });
}

/** Returns the backups that a choice passes over, starting with those from before the stream's other losses. */
export function listOffers(
  catalog: Catalog,
  history: StreamHistory,
  { point, base }: RepairChoice,
  live?: StreamInfo,
): RepairOffer[] {
  const offers: RepairOffer[] = [];
  const offer = (kind: RepairOffer['kind'], other: DataRestorePoint, text: string) =>
    offers.push({ kind, backup: toVerifiedBackup(other), text });
  if (base !== undefined) {
    for (const other of listBeforeOtherLosses(history, base)) offer('otherLoss', other, describeOtherLoss(other, base));
    const safety = findNewerSafetyBackup(catalog, history, base);
    if (safety !== undefined && !isStillLive(safety, base, live, catalog.input.now))
      offer('safety', safety, `The safety backup from ${describeNewerMessages(safety)}`);
    if (base !== point) {
      const text = `A salvaged set is used, because it continues the backup from ${toVerifiedBackup(base).startedAt}, which has only ${countMessages(base)}.`;
      offer('regular', base, text);
    }
  }
  const salvaged = findPointWithNewerMessages(history.salvaged, point);
  if (salvaged !== undefined)
    offer('salvaged', salvaged, `The set that was salvaged at ${describeNewerMessages(salvaged)}`);
  return offers;
}

/** Returns whether a stream continues its safety backup instead of the lost state, as after a repair that was rolled back. */
function isStillLive(
  safety: DataRestorePoint,
  lost: DataRestorePoint,
  live: StreamInfo | undefined,
  time: number,
): boolean {
  if (live === undefined) return false;
  const sample = toLiveSample(live);
  return !hasMessageOf(lost.sample, sample) && findLoss(safety.stream, safety.sample, { sample, time }) === undefined;
}

/** Returns the last good restore point before each loss that `chosen` does not repair, newest first. */
function listBeforeOtherLosses({ resets, partialLosses }: StreamHistory, chosen: DataRestorePoint): DataRestorePoint[] {
  const losses = [
    ...resets.filter(({ earlierPoints }) => !earlierPoints.includes(chosen)),
    ...partialLosses.filter(({ before, isEstimate }) => (isEstimate ? before !== chosen : before.time < chosen.time)),
  ];
  return [...new Set(losses.flatMap(({ before }) => before ?? []))]
    .filter(({ sample }) => sample.messages > 0)
    .sort((a, b) => b.time - a.time);
}

function describeOtherLoss(other: DataRestorePoint, chosen: DataRestorePoint): string {
  const contents = `The backup from ${toVerifiedBackup(other).startedAt} has ${countMessages(other)} from before`;
  return other.time < chosen.time
    ? `The chosen backup has ${countMessages(chosen)}, and was itself taken after a loss. ${contents} that loss.`
    : `${contents} a later loss.`;
}

function describeNewerMessages(point: DataRestorePoint): string {
  return `${toVerifiedBackup(point).startedAt} has newer messages: ${countMessages(point)}, up to sequence ${point.sample.lastSeq}.`;
}

function countMessages({ sample }: DataRestorePoint): string {
  return countOf(sample.messages, 'message');
}
