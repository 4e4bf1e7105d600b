import type { Catalog } from '../../catalog/catalog';
import { selectPartialLoss } from '../../catalog/judgement/partialLosses';
import { listRegularPoints, type StreamHistory } from '../../catalog/judgement/streamHistory';
import { addLiveFindings, type LiveAccount } from '../../catalog/liveState';
import { describeForeignSet, describeServerChange } from '../../catalog/queries/describeServerChange';
import { isDataRestorePoint, isSalvaged, toVerifiedBackup, type DataRestorePoint } from '../../catalog/restorePoint';
import { hasLimitsRetention } from '../../catalog/streamSample';
import { originStreamNamesOf } from '../../config/names/origins';
import type { StreamConfig } from '../../model';
import { compareNames } from '../../nats/api/jetstreamApi';
import type { OpenLoss, RepairAction, RepairCaution, StreamRepair } from '../../results/recoveryResults';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { dayMs } from '../../util/dayMs';
import { isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import { isUnusedStream } from '../server/emptyStreams';
import { findMergeObstacle } from './findMergeObstacle';
import { listOffers } from './listOffers';
import { selectRepairPoint, type RepairChoice } from './selectRepairPoint';

/** Age from which a loss counts as old if the stream is in use again. */
const oldLossAgeMs = dayMs;

/** The state of a stream on the server. */
type Presence =
  | { kind: 'unresponsive' | 'missing' | 'unused' }
  | { kind: 'used'; messages: number; mergeObstacle?: string | undefined };

type Remedy = Pick<StreamRepair, 'action' | 'reason' | 'why'>;

/**
 * Decides which backup and which action each stream needs. Lists the selected streams that are lost, deleted,
 * unresponsive or named, sorted by name. The result depends only on the arguments.
 *
 * @param live The state of the server. Default: the state that was last recorded.
 */
export async function planRepair(
  recorded: Catalog,
  live?: LiveAccount,
  selection: StreamSelection = {},
): Promise<StreamRepair[]> {
  const catalog = live === undefined ? recorded : await addLiveFindings(recorded, live);
  const times = {
    now: catalog.input.now,
    latestLoss: catalog.findLatestResetTime(catalog.histories.keys()) ?? Infinity,
    live: live?.time,
  };
  const named = new Set(selection.streams);
  const repairs = await mapYielding(catalog.histories, ([name, history]): StreamRepair[] => {
    if (!isStreamSelected(name, selection)) return [];
    const presence = live === undefined ? findRecordedPresence(history) : findLivePresence(name, live);
    const isAvailable = presence.kind === 'used' || presence.kind === 'unused';
    const isIntact = isAvailable && history.resets.length + history.partialLosses.length === 0;
    if (isIntact && !named.has(name)) return [];

    const loss = findOpenLoss(history, presence, times);
    const choice = selectRepairPoint(history, isAvailable);
    const remedy = isIntact ? intact : chooseRemedy(presence, choice.point !== undefined);
    const restraint = isIntact ? undefined : findRestraint(history, presence, loss);
    const config = live?.streams.get(name)?.config;
    const foreignSet = describeForeignSet(choice.base?.set, live?.deployment);
    const isHeldBack = restraint !== undefined && !named.has(name);
    const advice =
      isHeldBack && remedy.action !== 'none' ? 'It is repaired only if you select it by name.' : remedy.why;
    const evidence =
      restraint?.why ??
      (loss && `The stream lost data: ${loss.reason}${loss.isUnrecorded ? '' : ` (as of ${loss.seenAt})`}.`);
    return [
      {
        name,
        action: isHeldBack ? 'none' : remedy.action,
        actionIfNamed: remedy.action,
        reason: isHeldBack ? restraint.reason : remedy.reason,
        why: [evidence, isHeldBack && foreignSet, advice].filter(Boolean).join(' '),
        ...(choice.point && { backup: toVerifiedBackup(choice.point) }),
        ...(loss && { loss }),
        ...(config && findMergeObstacle(config) !== undefined && { isUnmergeable: true }),
        cautions: isIntact ? [] : listCautions(catalog, history, choice, { action: remedy.action, foreignSet }),
        offers: listOffers(catalog, history, choice, live?.streams.get(name)),
      },
    ];
  });
  const plan = repairs.flat().sort((a, b) => compareNames(a.name, b.name));
  const refilled = new Set(
    plan.flatMap(({ name, action, backup }) => (action !== 'none' && backup?.messages ? name : [])),
  );
  return plan.map((repair) => {
    const config = repair.actionIfNamed === 'replaceEmpty' ? live?.streams.get(repair.name)?.config : undefined;
    return config !== undefined && mayLoseMessages(config, refilled, catalog) ? { ...repair, ...filledFirst } : repair;
  });
}

const filledFirst: Remedy & Pick<StreamRepair, 'actionIfNamed'> = {
  action: 'none',
  actionIfNamed: 'none',
  reason: 'unmergeable',
  why: 'The stream lost data. It receives messages as soon as its origins are repaired, and cannot be merged.',
};

/**
 * Returns whether the replace of an unused stream could remove a message. A stream that reads a repaired one is no longer
 * empty when its turn comes. That is harmless only if it holds nothing but copies that it can fetch again.
 */
function mayLoseMessages(config: StreamConfig, refilled: ReadonlySet<string>, { histories }: Catalog): boolean {
  const origins = originStreamNamesOf(config);
  const keepsMessages = (origin: string) => {
    const point = histories.get(origin)?.points.findLast(isDataRestorePoint);
    return point !== undefined && hasLimitsRetention(point.sample);
  };
  const hasOnlyCopies = (config.subjects ?? []).length === 0 && origins.every(keepsMessages);
  return !hasOnlyCopies && origins.some((origin) => refilled.has(origin));
}

function findLivePresence(stream: string, { streams, isComplete }: LiveAccount): Presence {
  const info = streams.get(stream);
  if (info === undefined) return { kind: isComplete && !streams.has(stream) ? 'missing' : 'unresponsive' };
  if (isUnusedStream(info)) return { kind: 'unused' };
  return { kind: 'used', messages: info.state.messages, mergeObstacle: findMergeObstacle(info.config) };
}

function findRecordedPresence({ missingSince, baseline, latest }: StreamHistory): Presence {
  if (missingSince !== undefined) return { kind: 'missing' };
  const state = baseline ?? latest?.sample;
  return state?.serverLastSeq === '0' ? { kind: 'unused' } : { kind: 'used', messages: latest?.sample.messages ?? 0 };
}

/** @param times The current time, and those of the account's latest loss and of the live state, in milliseconds since 1970. */
function findOpenLoss(
  { resets }: StreamHistory,
  presence: Presence,
  times: { now: number; latestLoss: number; live: number | undefined },
): OpenLoss | undefined {
  const last = resets.at(-1);
  if (last === undefined) return undefined;
  const { seenAt, after, reason } = last;
  const isEarlier = (after?.set.started ?? seenAt) < times.latestLoss;
  const isAged = times.now - seenAt > oldLossAgeMs;
  const hasMessages = presence.kind === 'used' && presence.messages > 0;
  // Restoring a missing stream disturbs no client, so it takes more to leave one out.
  const isOld = presence.kind === 'missing' ? isEarlier && isAged : isEarlier || (isAged && hasMessages);
  return {
    reason,
    seenAt: new Date(seenAt).toISOString(),
    isOld,
    count: resets.length,
    ...(seenAt === times.live && { isUnrecorded: true }),
  };
}

/** Returns the reason why a stream is repaired only if the user names it, if there is one. */
function findRestraint(
  { onlyCopy, partialLosses, resets }: StreamHistory,
  { kind }: Presence,
  loss: OpenLoss | undefined,
): Omit<Remedy, 'action'> | undefined {
  const last = resets.at(-1);
  if (kind === 'used' && last?.hadMessages && last.before === undefined && resets.some(({ before }) => before))
    return { reason: 'oldLoss', why: `The stream lost data: ${last.reason}. Only an earlier loss has a good backup.` };
  if (kind === 'unresponsive' || loss?.isOld === false) return undefined;
  if (loss !== undefined)
    return { reason: 'oldLoss', why: `It has an earlier data loss, from ${loss.seenAt}: ${loss.reason}.` };
  if (kind !== 'missing') {
    const { isEstimate, reason } = selectPartialLoss(partialLosses) ?? {};
    return { reason: 'partialLoss', why: `A check found a ${isEstimate ? 'possible ' : ''}partial loss (${reason}).` };
  }
  if (onlyCopy === undefined)
    return { reason: 'deleted', why: 'It no longer exists, and seems to have been deleted on purpose.' };
  const copy = isSalvaged(onlyCopy) ? 'was salvaged from a store directory' : 'is a safety backup';
  return { reason: 'onlyCopy', why: `It no longer exists, and its only copy ${copy}.` };
}

const intact: Remedy = { action: 'none', reason: 'intact', why: 'It has no open data loss.' };

function chooseRemedy(presence: Presence, hasBackup: boolean): Remedy {
  if (presence.kind === 'unresponsive') {
    const why = 'It does not respond, and may still have its messages. Recover its servers first.';
    return { action: 'none', reason: 'unresponsive', why };
  }
  if (!hasBackup) return { action: 'none', reason: 'noBackup', why: 'No good backup has its earlier messages.' };
  if (presence.kind === 'missing') return { action: 'restore', reason: 'missing', why: 'A restore creates it again.' };
  if (presence.kind !== 'used')
    return {
      action: 'replaceEmpty',
      reason: 'unused',
      why: 'It has held no message since, so the backup replaces it.',
    };
  const { mergeObstacle } = presence;
  if (mergeObstacle !== undefined)
    return { action: 'none', reason: 'unmergeable', why: `It cannot be merged, because ${mergeObstacle}.` };
  return { action: 'merge', reason: 'used', why: 'A merge keeps the messages that it has received since.' };
}

export const copyStoreAdvice =
  "Copy the server's data directory before you restore: if the server skipped a stream at startup, its files may hold " +
  'newer messages, and a restore can overwrite them.';

/** Returns the facts that the user should know before an action uses the chosen restore point. */
function listCautions(
  catalog: Catalog,
  history: StreamHistory,
  { point, base }: RepairChoice,
  { action, foreignSet }: { action: RepairAction; foreignSet: string | undefined },
): RepairCaution[] {
  if (point === undefined || base === undefined) return [];
  const createsStream = action === 'restore' || action === 'replaceEmpty';
  const serverChange = history.resets
    .map(({ before, after }) => describeServerChange(before?.set, after?.set.verdict?.deployment))
    .findLast((text) => text !== undefined);
  const texts: [RepairCaution['kind'], string | false | undefined][] = [
    ['copyStore', action === 'restore' && !point.sample.isInMemory && copyStoreAdvice],
    ['otherServer', serverChange ?? foreignSet],
    ['olderBackup', describeUnusableBackup(catalog, history, base, point)],
    ['noConsumers', createsStream && point.consumers === undefined && 'The backup was taken without consumers.'],
  ];
  return texts.flatMap(([kind, text]) => (text ? { kind, text } : []));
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
