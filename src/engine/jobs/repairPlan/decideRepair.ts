import type { Catalog } from '../../catalog/catalog';
import { findOverlap, hasSurvived } from '../../catalog/judgement/compareStates';
import { selectPartialLoss, supersededReason } from '../../catalog/judgement/partialLosses';
import type { StreamFinding } from '../../catalog/judgement/records';
import type { StreamHistory } from '../../catalog/judgement/streamHistory';
import { expectsResets, liveSampleOf, type LiveAccount } from '../../catalog/liveState';
import { isSalvaged } from '../../catalog/restorePoint';
import { hasLimitsRetention, toLiveSample } from '../../catalog/streamSample';
import type { OpenLoss, StreamMismatch, StreamRepair } from '../../results/recoveryResults';
import { bucketOf } from '../../util/bucketNames';
import { dayMs } from '../../util/dayMs';
import type { StreamSelection } from '../../util/streamSelection';
import { countOf, joinFirstNames } from '../../util/text/format';
import { isUnusedStream } from '../server/emptyStreams';
import { describeKeptOffline } from '../server/findAssignedStream';
import { findMergeObstacle } from './findMergeObstacle';
import { findFreshStart, hasStartedEmpty, type FreshStart } from './findFreshStart';
import { selectRepairPoint, type RepairChoice } from './selectRepairPoint';

/** Age from which a loss counts as old if the stream is in use again. */
const oldLossAgeMs = dayMs;

/** The state of a stream on the server. */
type Presence =
  | { kind: 'missing' | 'unused' }
  | { kind: 'unresponsive'; offlineReason?: string | undefined }
  | { kind: 'used'; messages: number; mergeObstacle?: string | undefined };

export type Remedy = Pick<StreamRepair, 'action' | 'reason' | 'why'>;
type Restraint = Omit<Remedy, 'action'>;

export interface RepairOptions extends StreamSelection {
  /** The action for a lost stream that has been used since. Default: `merge`. */
  existing?: 'merge' | 'replace' | undefined;
}

/** The facts from which the repairs of an account are decided. */
export interface RepairInput extends RepairOptions {
  /** The catalog, with the findings that a backup would record now. */
  catalog: Catalog;
  live: LiveAccount | undefined;
  /** Time of the account's latest loss, in milliseconds since 1970. */
  latestLoss: number;
  /** The streams that do not seem to be the ones that were backed up, by name. */
  mismatches: ReadonlyMap<string, StreamMismatch>;
  /** The durable consumers that each fresh stream lacks, by its name. Default: none are known. */
  lostConsumers?: ReadonlyMap<string, readonly string[]> | undefined;
}

/** The repair that one stream needs. */
export interface Decision {
  name: string;
  history: StreamHistory;
  presence: Presence;
  choice: RepairChoice;
  remedy: Remedy;
  loss?: OpenLoss | undefined;
  /** A certain loss that no backup has recorded. */
  unrecordedLoss?: Pick<StreamFinding, 'seenAt' | 'reason'> | undefined;
  /** The sentence that states what the stream has lost. */
  evidence?: string | undefined;
  /** The reason why the stream is left out unless the user names it. */
  restraint?: Restraint | undefined;
  isFresh?: boolean;
  overlap?: StreamRepair['overlap'];
}

/** Decides which backup and which action one stream needs. */
export function decideRepair(name: string, history: StreamHistory, input: RepairInput): Decision {
  const decision = decideByLoss(name, history, input);
  const mismatch = input.mismatches.get(name);
  if (mismatch === undefined || decision.remedy === intact || decision.presence.kind === 'unresponsive')
    return decision;
  const { remedy, choice } = decision;
  const sample = input.live && liveSampleOf(input.live, name);
  const isBucket = bucketOf(name) !== undefined;
  const needsOrder = remedy.action === 'merge' && !isBucket;
  return {
    ...decision,
    remedy: { ...remedy, why: explainForOtherStream(remedy, isBucket) },
    restraint: { reason: 'mismatch', why: mismatch.text },
    overlap: needsOrder ? choice.point && sample && findOverlap(choice.point, sample) : undefined,
  };
}

/** Explains a remedy for a stream whose own messages can be older than those of the backup. */
function explainForOtherStream({ action, why }: Remedy, isBucket: boolean): string {
  if (action === 'replace') return 'A replace moves all its current messages to a safety backup.';
  if (action !== 'merge') return why;
  return isBucket
    ? 'A merge adds the entries of the backup, and overwrites those that are older on this server.'
    : 'A merge keeps its current messages, and adds those of the backup.';
}

function decideByLoss(name: string, history: StreamHistory, input: RepairInput): Decision {
  const { catalog, live, latestLoss, existing } = input;
  const presence = live === undefined ? findRecordedPresence(history) : findLivePresence(name, live);
  const isAvailable = presence.kind === 'used' || presence.kind === 'unused';
  const stream = { name, history, presence };
  const freshStart = live && findFreshStart(catalog, name, live);
  const quietLoss = freshStart && decideFreshStart(stream, freshStart, input);
  if (quietLoss !== undefined) return quietLoss;

  const info = live?.streams.get(name);
  const choice = selectRepairPoint(
    history,
    isAvailable,
    live && info && { sample: toLiveSample(info), time: live.time },
  );
  const partialLoss = selectPartialLoss(history.partialLosses);
  const hasRemedy = partialLoss !== undefined && (partialLoss.reason !== supersededReason || existing === 'replace');
  if (isAvailable && history.resets.length === 0 && !hasRemedy) return { ...stream, choice, remedy: intact };
  const loss = findOpenLoss(history, presence, { now: catalog.input.now, latestLoss, live: live?.time });
  const sample = live && liveSampleOf(live, name);
  const isExpected = loss && sample && choice.base && expectsResets(name, history) && hasSurvived(choice.base, sample);
  // A missing stream that had no messages stays lost without a record.
  const needsRecord = loss?.isUnrecorded && !isExpected && (isAvailable || choice.point?.sample.messages !== 0);
  return {
    ...stream,
    choice,
    loss,
    unrecordedLoss: needsRecord ? { seenAt: Date.parse(loss.seenAt), reason: loss.reason } : undefined,
    remedy: chooseRemedy(presence, choice.point !== undefined, existing),
    evidence: loss && `The stream lost data: ${loss.reason}${loss.isUnrecorded ? '' : ` (as of ${loss.seenAt})`}.`,
    restraint: isExpected ? expectedPurge : findRestraint(history, presence, loss),
    isFresh: Boolean(loss && sample && choice.base && hasStartedEmpty(choice.base.sample, sample)),
  };
}

const expectedPurge: Restraint = { reason: 'expectedReset', why: 'It was purged, which its backups expect.' };

/** Returns the repair of a fresh stream that raises no alarm, if it has lost a backlog or durable consumers. */
function decideFreshStart(
  stream: Pick<Decision, 'name' | 'history' | 'presence'>,
  { point, isCertain, seenAt }: FreshStart,
  { lostConsumers, existing }: RepairInput,
): Decision | undefined {
  const { name, history, presence } = stream;
  const consumers = lostConsumers?.get(name) ?? [];
  const backlog = hasLimitsRetention(point.sample) ? 0 : point.sample.messages;
  if (backlog + consumers.length === 0) return undefined;
  const lost =
    backlog > 0 ? `its backlog of ${countOf(backlog, 'message')}` : `these consumers: ${joinFirstNames(consumers, 10)}`;
  const remedy = chooseRemedy(presence, true, existing);
  const decision = { ...stream, choice: { point, base: point }, remedy, isFresh: true };
  if (!isCertain || expectsResets(name, history)) {
    const why = `It was created again. Unless that was a restore or was intended, it has lost ${lost}.${backlog > 0 ? ' After a restore, a repair would repeat finished jobs.' : ''}`;
    return { ...decision, restraint: { reason: 'possibleLoss', why } };
  }
  return {
    ...decision,
    evidence: `It was created again, and has lost ${lost}.`,
    unrecordedLoss: backlog > 0 ? { seenAt, reason: `it was created again without ${lost}` } : undefined,
  };
}

function findLivePresence(stream: string, { streams, isComplete, keptOffline = {} }: LiveAccount): Presence {
  if (Object.hasOwn(keptOffline, stream)) return { kind: 'unresponsive', offlineReason: keptOffline[stream] };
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
): Restraint | undefined {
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

export const replacement: Remedy = {
  action: 'replace',
  reason: 'used',
  why: 'A replace moves the messages that it has received since to a safety backup.',
};

export function chooseRemedy(presence: Presence, hasBackup: boolean, existing?: RepairOptions['existing']): Remedy {
  if (presence.kind === 'unresponsive') {
    const why =
      presence.offlineReason === undefined
        ? 'It does not respond, and may still have its messages. Recover its servers first.'
        : describeKeptOffline(presence.offlineReason);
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
  if (existing === 'replace') return replacement;
  const { mergeObstacle } = presence;
  if (mergeObstacle !== undefined)
    return { action: 'none', reason: 'unmergeable', why: `It cannot be merged, because ${mergeObstacle}.` };
  return { action: 'merge', reason: 'used', why: 'A merge keeps the messages that it has received since.' };
}
