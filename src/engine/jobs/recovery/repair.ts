import { Catalog } from '../../catalog/catalog';
import type { StreamObservation } from '../../catalog/judgement/records';
import { BackupError, messageOf, toBackupError } from '../../errors';
import type { NextStep } from '../../nextStep';
import type { RepairAction, StreamRepair } from '../../results/recoveryResults';
import type { RepairResult } from '../../results/repairResults';
import type { StreamRestoreResult } from '../../results/runResults';
import type { StreamSelection } from '../../util/streamSelection';
import { joinFirstNames } from '../../util/text/format';
import { optionName } from '../../util/userTerms';
import { isOvertaken, listSecondAttempts } from '../repairPlan/isOvertaken';
import { describeRestorePlan } from '../restore/assessRestore';
import { mayRemoveMessages } from '../restore/outlinePlan';
import { planRestoreFromSources } from '../restore/plan/planRestoreFromSources';
import {
  createNotRestoredResult,
  discardRestorePlan,
  isChanged,
  needsConfirmation,
  type RestorePlan,
} from '../restore/plan/restorePlan';
import type { ReplaceRequest } from '../restore/replace/replaceStream';
import { restore } from '../restore/restore';
import type { OperationContext } from '../run/operationContext';
import { describeLeftOut, offerReplacement } from './assessRepair';
import { compareWithBackups, type RepairComparison, type ComparisonRequest } from './compareWithBackups';
import { finishInterrupted, type Proposal } from './finishInterrupted';
import { createFinishedWork, listStillReserved, type FinishedWork } from './interrupted/finishedWork';
import { toDetail } from '../run/planNotes';
import { describeDiscardedRestore } from './interrupted/reopenStreams';

export interface RepairRequest
  extends
    RepairTarget,
    Omit<ComparisonRequest, 'obstacles' | 'isFollowUp'>,
    Pick<ReplaceRequest, 'otherLocations' | 'toolVersion'> {
  /** Whether to plan the repair and change nothing. Default: false. */
  dryRun?: boolean | undefined;
  /** Whether the backups may be those of another account than the target. Default: false. */
  allowOtherAccount?: boolean | undefined;
  /**
   * Returns once the user has approved a plan and has confirmed its names, and throws otherwise. It is called again if
   * an application creates or uses a stream first, so that the stream needs another action.
   */
  approve(proposal: RepairProposal): Promise<void>;
  /** Returns the lines with which a dry run shows a plan. Default: the full text. */
  formatPreview?: ((restorePlan: RestorePlan, omissions: string[]) => string[]) | undefined;
}

export interface RepairProposal extends Proposal {
  /** Absent if the proposal finishes an interrupted operation. */
  restorePlan?: RestorePlan;
  /** The entries of `lines` about the streams and backups that `restorePlan` leaves out. */
  omissions?: string[];
  /** The commands that the user can run instead. */
  alternatives?: NextStep[];
}

type RepairRun = RepairRequest &
  ComparisonRequest &
  Pick<FinishedWork, 'obstacles'> & { recordedChanges: StreamObservation[]; repairStarted: string };

type Comparison = Pick<RepairResult, 'plan' | 'gaps'>;

/** The actions in the order in which a running application makes them necessary. */
const escalation: readonly RepairAction[] = ['restore', 'replaceEmpty', 'merge', 'replace'];

/**
 * Finishes interrupted merges, compares a server with its backups, brings the lost messages back, and compares again.
 * Removes no message, unless `existing` is `replace`.
 *
 * @throws BackupError if the server or the backups cannot be read, or the first plan is not approved.
 */
export async function repair(options: RepairRequest, ctx: OperationContext): Promise<RepairResult> {
  const work = createFinishedWork();
  const request: RepairRun = {
    ...options,
    obstacles: work.obstacles,
    recordedChanges: [],
    repairStarted: new Date().toISOString(),
  };
  let result: RepairResult;
  try {
    await finishInterrupted(request, work, ctx).finally(() =>
      work.finished.push(...[...work.discarded, ...work.reserved.keys()].map(describeDiscardedRestore)),
    );
    result = await repairLosses(request, ctx);
  } catch (error) {
    // A machine without the operation's record may have no backups either.
    const hasFinding = work.obstacles.size > 0 && toBackupError(error).code === 'notABackup';
    if (work.finished.length + work.streams.length === 0 && !hasFinding) throw error;
    const unfinished = [...work.obstacles.values()];
    result = {
      plan: [],
      streams: [],
      remaining: [],
      gaps: [`The other streams were not repaired: ${messageOf(error)}`],
      unfinished,
      seconds: 0,
    };
  }
  const reserved = listStillReserved(work, result.streams);
  return {
    ...result,
    ...(reserved.length > 0 && { unfinished: [...(result.unfinished ?? []), ...reserved] }),
    streams: [...result.streams, ...work.streams],
    seconds: result.seconds + work.seconds,
    ...(work.finished.length > 0 && { finished: work.finished }),
    ...(work.unreached.length > 0 && { unreached: work.unreached }),
    ...(work.preview.length > 0 && { preview: [...work.preview, ...(result.preview ?? [])] }),
  };
}

async function repairLosses(request: RepairRun, ctx: OperationContext): Promise<RepairResult> {
  const { unrecordedLosses, ...comparison } = await compare(request, ctx);
  const remaining = selectRemaining(
    comparison.plan.filter((each) => isLeftOut(each) || hasOtherLoss(each)),
    request,
    [],
  );
  const result: RepairResult = { ...comparison, streams: [], remaining, seconds: 0 };
  assertOwnBackups(comparison, request);
  if (comparison.plan.every(isLeftOut)) return result;
  if (request.dryRun) return { ...result, ...(await preview(comparison, request, ctx)) };

  Object.assign(result, await approveAndRestore({ ...comparison, unrecordedLosses }, request, ctx));
  const repaired = new Set(result.streams.flatMap(({ name, error }) => (error === undefined ? name : [])));
  const unrepaired = result.plan.filter((each) => !repaired.has(each.name) || hasOtherLoss(each));
  result.remaining = selectRemaining(unrepaired, request, result.streams);
  if (result.streams.some(({ outcome }) => outcome === 'cancelled')) return result;
  try {
    await followUp(result, request, ctx);
  } catch (error) {
    // The server has changed, so the caller needs the result.
    result.gaps.push(`The repair could not continue: ${messageOf(error)}`);
  }
  return result;
}

async function compare(request: RepairRun, ctx: OperationContext): Promise<Omit<RepairComparison, 'catalog'>> {
  const readBackups = async () => {
    const backups = await request.readBackups();
    return { ...backups, catalog: await withOwnChanges(backups.catalog, request) };
  };
  const { plan, gaps, unfinished, absences, unrecordedLosses } = await compareWithBackups(
    { ...request, readBackups },
    ctx,
  );
  return { plan, gaps, unfinished, unrecordedLosses, ...(absences && { absences }) };
}

/** Adds the records that a read-only location could not store. Only its record shows that a bucket has been merged. */
async function withOwnChanges(catalog: Catalog, { recordedChanges }: RepairRun): Promise<Catalog> {
  const { log } = catalog.input;
  const keyOf = ({ stream, time }: StreamObservation) => `${stream} ${time}`;
  const stored = new Set(log.observations.map(keyOf));
  const unstored = recordedChanges.filter((each) => !stored.has(keyOf(each)));
  if (unstored.length === 0) return catalog;
  return await Catalog.build({ ...catalog.input, log: { ...log, observations: [...log.observations, ...unstored] } });
}

async function preview(comparison: Comparison, request: RepairRun, ctx: OperationContext) {
  const restorePlan = await planRepairRestore(comparison.plan, request, ctx);
  await discardRestorePlan(restorePlan);
  const lines =
    request.formatPreview && restorePlan.streams.some(isChanged)
      ? request.formatPreview(withReasons(restorePlan, comparison), describeOmissions(comparison))
      : describeRepairPlan(comparison, restorePlan);
  return {
    preview: lines,
    streams: restorePlan.streams.filter(({ action }) => action === 'refused').map(createNotRestoredResult),
  };
}

async function approveAndRestore(
  comparison: Comparison & Pick<RepairComparison, 'unrecordedLosses'>,
  request: RepairRun,
  ctx: OperationContext,
) {
  const { settings, overrides, parallel, safetyFolder, otherLocations = [], toolVersion, recordedChanges } = request;
  assertOwnBackups(comparison, request);
  const restorePlan = await planRepairRestore(comparison.plan, request, ctx);
  const toConfirm = restorePlan.streams.filter(needsConfirmation).map(({ name }) => name);
  const streams = restorePlan.streams.filter(isChanged).map(({ name }) => name);
  try {
    if (streams.length > 0)
      await request.approve({
        lines: describeRepairPlan(comparison, restorePlan),
        restorePlan: withReasons(restorePlan, comparison),
        omissions: describeOmissions(comparison),
        streams,
        toConfirm,
        merged: restorePlan.streams.flatMap((planned) => (mayRemoveMessages(planned) ? [] : planned.name)),
        alternatives: offerReplacement(
          restorePlan.streams.map(({ name, merge }) => ({ name, merged: merge?.report })),
          request,
        ),
      });
  } catch (error) {
    await discardRestorePlan(restorePlan);
    throw error;
  }
  const target = { settings, overrides, parallel, safetyFolder, otherLocations, toolVersion, recordedChanges };
  return await restore(
    {
      ...target,
      repairStarted: request.repairStarted,
      unrecordedLosses: comparison.unrecordedLosses,
      source: restorePlan.source,
      existing: 'fail',
      confirmedDeletions: toConfirm,
    },
    restorePlan,
    ctx,
  );
}

/** Rejects a plan that would give one account's streams to another without the user's consent, or advise that. */
function assertOwnBackups({ plan }: Comparison, { allowOtherAccount }: RepairRun): void {
  const foreign = plan.filter((each) => each.otherAccount !== undefined && (!isLeftOut(each) || each.configuration));
  if (allowOtherAccount || foreign.length === 0) return;
  const names = joinFirstNames(
    foreign.map(({ name }) => name),
    3,
  );
  const text = `Nothing was repaired. ${foreign[0]?.otherAccount} Check the credentials. If ${names} should move to that account, pass ${optionName('allowOtherAccount')}.`;
  throw new BackupError('invalidOption', text, { option: 'allowOtherAccount' });
}

/** Adds the losses that remain to a result, and repairs the streams that an application created or used first. */
async function followUp(result: RepairResult, request: RepairRun, ctx: OperationContext): Promise<void> {
  const { plan, gaps, unfinished, unrecordedLosses } = await compare({ ...request, isFollowUp: true }, ctx);
  result.gaps = [...new Set([...result.gaps, ...gaps])];
  result.unfinished = unfinished;
  // A stream can still look unused, because it takes a while to reconnect to a repaired origin.
  const unmergeable = result.plan.filter(({ reason }) => reason === 'unmergeable');
  result.remaining = selectRemaining(replaceByName(plan, unmergeable), request, result.streams);
  const names = listSecondAttempts(
    result.streams,
    plan.flatMap((current) => (wasOvertaken(current, result) ? current.name : [])),
  );
  const overtaken = plan.filter((current) => names.includes(current.name) && !isLeftOut(current));
  if (overtaken.length === 0) return;
  const { streams, seconds } = await approveAndRestore({ plan: overtaken, gaps: [], unrecordedLosses }, request, ctx);
  result.plan = replaceByName(result.plan, overtaken);
  result.streams = replaceByName(result.streams, streams);
  result.seconds += seconds;
  await followUp(result, request, ctx);
}

function wasOvertaken({ name, action }: StreamRepair, { plan, streams }: RepairResult): boolean {
  const tried = plan.find((each) => each.name === name)?.action ?? 'none';
  const error = streams.find((each) => each.name === name)?.error;
  return isOvertaken({ error }) && escalation.indexOf(action) > escalation.indexOf(tried);
}

/** Returns the streams that have an open loss, that could not be checked, or that were named but not repaired. */
function selectRemaining(
  plan: readonly StreamRepair[],
  { streams: named = [] }: StreamSelection,
  results: readonly StreamRestoreResult[],
): StreamRepair[] {
  const repaired = new Set(results.flatMap(({ name, error }) => (error === undefined ? name : [])));
  return plan.filter(
    ({ name, loss, reason, action }) =>
      loss !== undefined ||
      ['unresponsive', 'mqtt', 'mismatch'].includes(reason) ||
      (reason !== 'intact' && (action !== 'none' || named.includes(name)) && !repaired.has(name)),
  );
}

function isLeftOut({ action }: StreamRepair): boolean {
  return action === 'none';
}

function hasOtherLoss({ loss, offers }: StreamRepair): boolean {
  return (loss?.count ?? 0) > 1 && offers.some(({ kind }) => kind === 'otherLoss');
}

function replaceByName<T extends { name: string }>(items: readonly T[], replacements: readonly T[]): T[] {
  const byName = new Map(replacements.map((each) => [each.name, each]));
  return items.map((each) => byName.get(each.name) ?? each);
}

/** Returns the lines of a repair plan: each action with its reason, cautions and effects, then the omissions. */
function describeRepairPlan(comparison: Comparison, restorePlan: RestorePlan): string[] {
  return [...describeRestorePlan(withReasons(restorePlan, comparison)), ...describeOmissions(comparison)];
}

function describeOmissions({ plan, gaps }: Comparison): string[] {
  return [...describeLeftOut(plan.filter(isLeftOut)), ...gaps];
}

/** Adds the reason, the cautions and the offers of each repair to the warnings of its stream. */
function withReasons(restorePlan: RestorePlan, { plan }: Comparison): RestorePlan {
  const reasons = new Map(
    plan.map(({ name, why, cautions, offers }) => {
      const own = [...cautions, ...offers];
      return [name, [toDetail(why), ...own.map(({ text }) => text)]];
    }),
  );
  const streams = restorePlan.streams.map((planned) => ({
    ...planned,
    warnings: [...(reasons.get(planned.name) ?? []), ...planned.warnings],
  }));
  return { ...restorePlan, streams };
}

/** The server and the options of a repair. */
type RepairTarget = Pick<ReplaceRequest, 'settings' | 'overrides' | 'nextSequence' | 'parallel' | 'safetyFolder'>;

const existingModes = { restore: 'fail', replaceEmpty: 'replace-empty', merge: 'merge', replace: 'replace' } as const;

/**
 * Verifies the backups of a repair plan, and plans its actions as one restore.
 *
 * @throws BackupError as {@link planRestoreFromSources}
 */
async function planRepairRestore(
  repairs: readonly StreamRepair[],
  { settings, overrides, nextSequence, parallel, safetyFolder }: RepairTarget,
  ctx: OperationContext,
): Promise<RestorePlan> {
  const sources = repairs.flatMap(({ name, action, backup }) =>
    action === 'none' || backup === undefined
      ? []
      : { name, source: backup.directory, existing: existingModes[action] },
  );
  const request = { settings, overrides, nextSequence, parallel, safetyFolder, sources, confirmedDeletions: [] };
  return await planRestoreFromSources(
    { ...request, isRepair: true, repairs: new Map(repairs.map((each) => [each.name, each])) },
    ctx,
  );
}
