import type { Catalog } from '../../catalog/catalog';
import type { LossRecords } from '../../catalog/judgement/records';
import { listRegularPoints, type StreamHistory } from '../../catalog/judgement/streamHistory';
import { addLiveFindings, liveSampleOf, type LiveAccount } from '../../catalog/liveState';
import { adviseOnRepairedQueue } from '../../catalog/queries/adviseOnRepairedQueue';
import {
  describeForeignSet,
  describeNameChange,
  describeOtherAccount,
  describeServerChange,
} from '../../catalog/queries/describeServerChange';
import { findMismatches } from '../../catalog/queries/findMismatches';
import { isDataRestorePoint, toVerifiedBackup, type DataRestorePoint } from '../../catalog/restorePoint';
import { encodeLiveSample } from '../../catalog/streamSample';
import { mirrorAndSourcesOf, originStreamNamesOf } from '../../config/names/origins';
import type { StreamInfo } from '../../model';
import { compareNames } from '../../nats/api/jetstreamApi';
import type { RepairAction, RepairCaution, StreamRepair } from '../../results/recoveryResults';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { isStreamSelected } from '../../util/streamSelection';
import { decideMqttRepair, isMqttStream } from './decideMqttRepair';
import { decideRepair, type Decision, type Remedy, type RepairInput, type RepairOptions } from './decideRepair';
import { findHeldFollowers } from './findHeldFollowers';
import { findMergeObstacle } from './findMergeObstacle';
import { listKeptPoints, listOffers, toKeptBackup, toKeptOffer } from './listOffers';
import { indexMirrors, selectMirror } from './selectMirror';
import type { RepairChoice } from './selectRepairPoint';
import { canFetchAgain, markUsedFollowers } from './usedFollowers';

type PlanOptions = RepairOptions & Pick<RepairInput, 'lostConsumers'>;

/**
 * Decides which backup and which action each stream needs. Lists the selected streams that are lost, deleted,
 * unresponsive or named, sorted by name. The result depends only on the arguments.
 *
 * @param live The state of the server. Default: the state that was last recorded.
 */
export async function planRepair(
  recorded: Catalog,
  live?: LiveAccount,
  options: PlanOptions = {},
): Promise<StreamRepair[]> {
  return (await planRepairWithLosses(recorded, live, options)).plan;
}

/** Like {@link planRepair}, and also returns the records that a repair writes before its first change. */
export async function planRepairWithLosses(
  recorded: Catalog,
  live: LiveAccount | undefined,
  options: PlanOptions,
): Promise<{ plan: StreamRepair[]; unrecordedLosses: LossRecords }> {
  const catalog = live === undefined ? recorded : await addLiveFindings(recorded, live);
  const latestLoss = catalog.findLatestResetTime(catalog.histories.keys()) ?? Infinity;
  const mismatches = await findMismatches(
    catalog,
    live && { stateOf: (name) => liveSampleOf(live, name), deployment: live.deployment, isRepairTarget: true },
  );
  if (live) for (const [name, mismatch] of await findHeldFollowers(catalog, mismatches)) mismatches.set(name, mismatch);
  const input = { ...options, catalog, live, latestLoss, mismatches };
  const named = new Set(options.streams);
  const histories = [...catalog.histories];
  const hasMqtt = histories.some(([name]) => isMqttStream(name) && isStreamSelected(name, options));
  const selected = histories.filter(([name]) => (isMqttStream(name) ? hasMqtt : isStreamSelected(name, options)));
  const separate = await mapYielding(selected, ([name, history]) => decideRepair(name, history, input));
  const mqtt = separate.filter(({ name }) => isMqttStream(name));
  const decisions = [...separate.filter(({ name }) => !isMqttStream(name)), ...decideMqttRepair(mqtt, options)]
    .filter(
      ({ name, remedy, history, choice }) =>
        remedy.reason !== 'intact' ||
        named.has(name) ||
        listKeptPoints(catalog, history, choice, live?.deployment).length > 0,
    )
    .sort((a, b) => compareNames(a.name, b.name));
  const mirrors = live && indexMirrors(live);
  const plan = await mapYielding(decisions, (each) =>
    toStreamRepair(each, named.has(each.name), mirrors?.get(each.name) ?? [], input),
  );
  const refilled = new Set(
    plan.flatMap(({ name, action, backup }) => (action !== 'none' && backup?.messages ? name : [])),
  );
  const revised = plan.map((repair): StreamRepair => {
    const config = repair.actionIfNamed === 'replaceEmpty' ? live?.streams.get(repair.name)?.config : undefined;
    if (config === undefined) return repair;
    const origins = originStreamNamesOf(config);
    if (canFetchAgain(config, input)) {
      // The retention of an external origin is unknown, so the user confirms such a stream by name.
      const isLocal = origins.length > 0 && origins.length === mirrorAndSourcesOf(config).length;
      return isLocal ? { ...repair, holdsOnlyCopies: true } : repair;
    }
    // A stream that reads a repaired one is no longer empty when its turn comes.
    const isFilled = origins.some((origin) => refilled.has(origin));
    return isFilled && options.existing !== 'replace' ? { ...repair, ...filledFirst } : repair;
  });
  const used = plan.flatMap(({ name, isRecreated, actionIfNamed, backup, loss, mismatch }) =>
    loss && !mismatch && backup && isRecreated && actionIfNamed === 'none'
      ? (live?.streams.get(name)?.config ?? [])
      : [],
  );
  return {
    plan: markUsedFollowers(revised, used, input),
    unrecordedLosses: live === undefined ? { observations: [], findings: [] } : toRecords(decisions, live),
  };
}

function toRecords(decisions: readonly Decision[], { streams, time }: LiveAccount): LossRecords {
  const records: LossRecords = { observations: [], findings: [] };
  for (const { name: stream, choice, unrecordedLoss: loss } of decisions) {
    const info = streams.get(stream);
    const state = info && { sample: encodeLiveSample(info) };
    if (loss?.seenAt === time) records.observations.push({ stream, time, ...state, isConfirmed: false, loss });
    // A backup has already saved the new stream without an alarm. A finding has no target, so it must raise none either.
    else if (loss && choice.base)
      records.findings.push({ stream, kind: 'partialLoss', lastSeen: choice.base.time, ...loss });
  }
  return records;
}

function toStreamRepair(
  decision: Decision,
  isNamed: boolean,
  mirrors: readonly StreamInfo[],
  { catalog, live, mismatches, existing }: RepairInput,
): StreamRepair {
  const { name, history, presence, choice, remedy, restraint, loss, isFresh, overlap } = decision;
  const info = live?.streams.get(name);
  const mismatch = restraint?.reason === 'mismatch' ? mismatches.get(name) : undefined;
  const foreignSet = mismatch?.isOtherDomain ? undefined : describeForeignSet(choice.base?.set, live?.deployment);
  const isHeldBack = restraint !== undefined && !isNamed;
  const advice = isHeldBack && remedy.action !== 'none' ? 'It is repaired only if you select it by name.' : remedy.why;
  const isMerging = remedy.action !== 'none';
  const kept =
    remedy.action !== 'replace' && !isMqttStream(name)
      ? listKeptPoints(catalog, history, choice, live?.deployment)
      : [];
  const keptUntil = kept.at(-1)?.time ?? 0;
  const isCovered = (time: number) => time > (choice.base?.time ?? 0) && time <= keptUntil;
  const offers = listOffers(catalog, history, choice, info).filter(
    ({ backup }) => !isCovered(Date.parse(backup.takenAt)),
  );
  const otherAccount = [choice.base ?? history.points.at(-1), ...kept]
    .map((point) => describeOtherAccount(point?.set.verdict?.deployment, live?.deployment))
    .find((text) => text !== undefined);
  const doubts = [isNamed && mismatch?.text, choice.base && describeNameChange(choice.base.set, live?.deployment)];
  const cautions =
    remedy.reason === 'intact'
      ? []
      : [
          ...listCautions(catalog, history, choice, { action: remedy.action, otherAccount, foreignSet, doubts }),
          ...(mismatch ? [] : warnOfEarlierRepair(decision, live)),
        ];
  const hasOnlyConfiguration = presence.kind === 'missing' && !history.points.some(isDataRestorePoint);
  const configuration =
    hasOnlyConfiguration && history.points.findLast((point) => catalog.isGood(point))?.set.directory;
  const isInMemory = info ? info.config.storage === 'memory' : choice.point?.sample.isInMemory;
  const usesMirror = isMerging && existing !== 'replace' && !mismatch;
  const mirror = usesMirror && choice.point && selectMirror(catalog, choice.point, info, mirrors);
  return {
    name,
    action: isHeldBack ? 'none' : remedy.action,
    actionIfNamed: remedy.action,
    reason: isHeldBack ? restraint.reason : remedy.reason,
    why: [
      // For a named stream, a mismatch is a caution, which no front end shortens.
      !(mismatch && isNamed) && (restraint?.why ?? decision.evidence),
      isHeldBack && foreignSet,
      configuration ? 'Only its configuration was backed up.' : advice,
    ]
      .filter(Boolean)
      .join(' '),
    ...(choice.point && { backup: toVerifiedBackup(choice.point) }),
    ...(configuration && { configuration }),
    ...(loss && { loss }),
    ...(mismatch && { mismatch }),
    ...(otherAccount && { otherAccount }),
    ...(presence.kind === 'unresponsive' && presence.offlineReason !== undefined && { isKeptOffline: true }),
    ...(info && findMergeObstacle(info.config) !== undefined && { isUnmergeable: true }),
    ...(isInMemory && live?.supportsMemorySnapshots === false && { needsFileStorage: true }),
    ...(info && !info.config.subjects?.length && { withoutSubjects: true }),
    ...(overlap && { overlap }),
    ...(isFresh && { isRecreated: true }),
    ...(isMerging && kept.length > 0 && { keptBackups: kept.map((each) => toKeptBackup(catalog, each)) }),
    ...(mirror && { mirror }),
    cautions,
    offers: isMerging ? offers : [...kept.map(toKeptOffer), ...offers],
  };
}

const filledFirst: Remedy & Pick<StreamRepair, 'actionIfNamed'> = {
  action: 'none',
  actionIfNamed: 'none',
  reason: 'unmergeable',
  why: 'The stream lost data. It receives messages as soon as its origins are repaired, and cannot be merged.',
};

interface CautionFacts {
  action: RepairAction;
  otherAccount: string | undefined;
  foreignSet: string | undefined;
  doubts: (string | false | undefined)[];
}

/** Returns the facts that the user should know before an action uses the chosen restore point. */
function listCautions(
  catalog: Catalog,
  history: StreamHistory,
  { point, base }: RepairChoice,
  { action, otherAccount, foreignSet, doubts }: CautionFacts,
): RepairCaution[] {
  if (point === undefined || base === undefined) return [];
  const createsStream = action !== 'merge' && action !== 'none';
  const serverChange = history.resets
    .map(({ before, after }) => describeServerChange(before?.set, after?.set.verdict?.deployment))
    .findLast((text) => text !== undefined);
  const texts: [RepairCaution['kind'], string | false | undefined][] = [
    ['otherServer', [otherAccount ?? serverChange ?? foreignSet, ...doubts].filter(Boolean).join(' ')],
    ['olderBackup', describeUnusableBackup(catalog, history, base, point)],
    ['noConsumers', createsStream && point.consumers === undefined && 'The backup was taken without consumers.'],
  ];
  return texts.flatMap(([kind, text]) => (text ? { kind, text } : []));
}

/** Returns the caution for a queue whose reported loss may have been repaired without a record. */
function warnOfEarlierRepair(
  { name, history, choice, loss }: Decision,
  live: LiveAccount | undefined,
): RepairCaution[] {
  const isReported = loss ? !loss.isUnrecorded : history.partialLosses.length > 0;
  const state = live ? liveSampleOf(live, name) : history.latest?.sample;
  const text = isReported && adviseOnRepairedQueue(loss ? 'reset' : 'partialLoss', choice.base, state);
  return text ? [{ kind: 'mayBeRepaired', text }] : [];
}

/** Describes the newest backup from before the loss that has further messages, but cannot be used. */
function describeUnusableBackup(
  catalog: Catalog,
  history: StreamHistory,
  base: DataRestorePoint,
  { sample: chosen }: DataRestorePoint,
): string | undefined {
  const lossTime = (history.resets.at(-1) ?? history.partialLosses.find(({ before }) => before === base))?.seenAt;
  const unusable = listRegularPoints(history)
    .filter(({ time }) => time > base.time && time < (lossTime ?? Infinity))
    .filter(
      ({ sample }) => sample.messages > 0 && !(Date.parse(sample.lastTime ?? '') <= Date.parse(chosen.lastTime ?? '')),
    )
    .findLast((point) => !point.isComplete || !catalog.isGood(point));
  return unusable && `An older backup is used, because a newer one is damaged or incomplete: ${unusable.set.directory}`;
}
