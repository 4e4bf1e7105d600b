import type { Catalog } from '../../catalog/catalog';
import { findLoss, hasMessageOf, hasSurvived, isRestoreOf } from '../../catalog/judgement/compareStates';
import { mayBeSameDeployment, type Deployment } from '../../catalog/judgement/deployment';
import { findPointWithNewerMessages } from '../../catalog/judgement/findPointWithNewerMessages';
import type { StreamObservation } from '../../catalog/judgement/records';
import type { StreamHistory } from '../../catalog/judgement/streamHistory';
import { findNewerSafetyBackup, listObservations } from '../../catalog/queries/findNewerSafetyBackup';
import { findPointBeforeShortLeader } from '../../catalog/findPointBeforeShortLeader';
import { isDataRestorePoint, toVerifiedBackup, type DataRestorePoint } from '../../catalog/restorePoint';
import { decodeSample, toLiveSample, type StreamSample } from '../../catalog/streamSample';
import type { StreamInfo } from '../../model';
import type { KeptBackup, RepairOffer } from '../../results/recoveryResults';
import { countOf } from '../../util/text/format';
import type { RepairChoice } from './selectRepairPoint';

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
    const fuller = findPointBeforeShortLeader(catalog, history.points, base);
    // The other replicas of a stream that has survived still have those messages.
    if (fuller !== undefined && !(live && hasSurvived(base, toLiveSample(live)))) {
      const text = `The chosen backup may lack messages, because the stream's leader seemed to have fewer than another replica. The backup from ${toVerifiedBackup(fuller).startedAt} has ${countMessages(fuller)}.`;
      offer('otherLoss', fuller, text);
    }
    const safety = findNewerSafetyBackup(catalog, history, base);
    if (safety !== undefined && !isStillLive(catalog, safety, base, live))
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

/**
 * Returns the safety backups of the merges between a restore point and the latest loss, oldest first. No regular backup has
 * all the messages that those merges kept. Omits the backups whose messages the user has discarded or brought back since.
 */
export function listKeptPoints(
  catalog: Catalog,
  { points, resets }: StreamHistory,
  { point, base }: RepairChoice,
  live: Deployment | undefined,
): DataRestorePoint[] {
  if (base === undefined || point !== base) return [];
  const isOwn = ({ target }: StreamObservation) =>
    target === undefined || [base.set.verdict?.deployment, live].some((each) => mayBeSameDeployment(target, each));
  const own = listObservations(catalog, base.stream).filter(isOwn);
  // The restore of a missing stream closes its loss before any safety backup is merged.
  const lossTime = resets.at(-1)?.seenAt ?? own.findLast(({ isRestored }) => isRestored)?.time ?? 0;
  // The state before a confirmed change is recorded first.
  const discardTime =
    own.findLast(({ isConfirmed, merge }, at) => isConfirmed && !merge && own[at - 1]?.sample?.['messages'])?.time ?? 0;
  const returned = own.flatMap(({ time, merge }) =>
    time >= lossTime && merge?.backup ? decodeSample(merge.backup) : [],
  );
  return points.filter(isDataRestorePoint).filter((safety) => {
    if (safety.set.safety !== 'replace' || safety.time <= Math.max(base.time, discardTime)) return false;
    if (!catalog.isGood(safety) || returned.some((merged) => isRestoreOf(safety.sample, merged))) return false;
    const change = findGuardedChange(catalog, safety);
    const wasMerged = change?.merge !== undefined && change.time < lossTime && isOwn(change);
    return wasMerged && findPointWithNewerMessages([safety], base) !== undefined;
  });
}

export function toKeptBackup(catalog: Catalog, point: DataRestorePoint): KeptBackup {
  const merged = findGuardedChange(catalog, point)?.sample;
  return { ...toVerifiedBackup(point), mergedLastSeq: (merged ? decodeSample(merged) : point.sample).lastSeq };
}

export function toKeptOffer(point: DataRestorePoint): RepairOffer {
  const backup = toVerifiedBackup(point);
  const text = `The safety backup from ${backup.startedAt} has ${countMessages(point)} that an earlier merge kept. They return only with a confirmed merge.`;
  return { kind: 'kept', backup, text };
}

/** Returns the result of the change for which a safety backup was taken. */
function findGuardedChange(catalog: Catalog, safety: DataRestorePoint): StreamObservation | undefined {
  return listObservations(catalog, safety.stream).find(({ time, isConfirmed }) => isConfirmed && time >= safety.time);
}

/**
 * Returns whether a stream still has the messages of its safety backup. It then continues either the merge that kept them, or
 * that backup instead of the lost state, as after a repair that was rolled back.
 */
function isStillLive(
  catalog: Catalog,
  safety: DataRestorePoint,
  lost: DataRestorePoint,
  live: StreamInfo | undefined,
): boolean {
  if (live === undefined) return false;
  const sample = toLiveSample(live);
  const continues = (older: StreamSample) =>
    findLoss(safety.stream, older, { sample, time: catalog.input.now }) === undefined;
  const change = findGuardedChange(catalog, safety);
  if (change?.merge !== undefined && change.sample !== undefined) return continues(decodeSample(change.sample));
  return !hasMessageOf(lost.sample, sample) && continues(safety.sample);
}

/** Returns the last good restore point before each loss that `chosen` does not repair, newest first. */
function listBeforeOtherLosses({ resets, partialLosses }: StreamHistory, chosen: DataRestorePoint): DataRestorePoint[] {
  const losses = [
    ...resets.filter(({ earlierPoints }) => !earlierPoints.includes(chosen)),
    ...partialLosses.filter(
      ({ before, isEstimate, isStray }) => !isStray && (isEstimate ? before !== chosen : before.time < chosen.time),
    ),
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
