import { createChangeObservations } from '../../../catalog/recordObservations';
import { BackupError, toBackupError, toPlainError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { createCorrectedStep, stepsFieldOf, withoutPlacement, type Advice, type NextStep } from '../../../nextStep';
import type { Emit } from '../../../progress';
import type { ReplacedStream, StreamRestoreResult } from '../../../results/runResults';
import { optionName } from '../../../util/userTerms';
import type { Replacement } from '../../journal/operationRecord';
import type { OperationContext } from '../../run/operationContext';
import { recordStreamChanges, type SafetyBackupRequest } from '../../safety/createSafetyBackup';
import { withHomePlacement } from '../../safety/homePlacement';
import { SafeDeletion } from '../../safety/safeDeletion';
import type { KnownServer } from '../../server/knownServer';
import { isOutage } from '../../server/outages';
import { withApi } from '../../server/withApi';
import { withConnectionReserve } from '../../server/withConnectionReserve';
import { hasEquivalentV1 } from '../plan/copyUpload';
import { mayDropByTtl } from '../plan/effects/describeUploadLoss';
import { probePlacement, provePlacement } from '../plan/probePlacement';
import {
  createFailedResult,
  createRejectedStream,
  findBackupPath,
  mirrorReportOf,
  needsConfirmation,
  type PlannedStream,
  type RestorePlan,
  type RestoreRequest,
} from '../plan/restorePlan';
import { findReusedSequences, offerBackupSequences, resolveNextSequence } from '../rewrite/nextSequence';
import { backUpAndDelete, discardSafetyBackup, type SavedOriginal } from './backUpAndDelete';
import { continueSequences } from './continueSequences';
import { createStabilityCheck } from './createStabilityCheck';
import { findPublisherObstacle } from './findPublisherObstacle';
import { prepareV1Copy } from './prepareV1Copy';
import { ReplacementSpace } from './replacementSpace';
import { buildMergeObservations, buildRestoreObservations, sampleOfUpload } from './restoreObservations';
import { rollBackReplacement } from './rollBackReplacement';
import { uploadClosed } from './uploadClosed';

export type ReplaceRequest = RestoreRequest & Omit<SafetyBackupRequest, 'server'>;

/** The archive that takes the place of a stream. */
interface PlannedArchive {
  plan: RestorePlan;
  planned: PlannedStream;
}

/** The part in which a replace, a rollback, a merge and a recreation differ. */
interface ArchiveSource {
  stream: string;
  kind: 'replace' | 'merge';
  /** The archive that the user has reviewed. Undefined if it exists only after the safety backup. */
  reviewed?: PlannedArchive;
  /** The new configuration, if the stream is recreated from its own safety backup. */
  recreatedAs?: StreamConfig;
  /** Does the work that need not wait for the pause. Runs after each safety backup of an open stream. */
  prepare?(): Promise<void>;
  /** Returns the archive for the stream as it was saved. Throws to prevent the deletion. `ctx` has the swap's worker. */
  update(saved: SavedOriginal, ctx: OperationContext): Promise<PlannedArchive>;
  /** See `backUpAndDelete`. */
  acceptDamage?: (copy: string) => Promise<boolean>;
}

/** The stream exists and is unchanged, and a check shows that it should not be replaced after all. */
export class DeclinedReplacementError extends BackupError {}

/** Replaces a stream with its backup. */
export async function replaceStream(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  let continued = planned;
  const source: ArchiveSource = {
    stream: planned.name,
    kind: 'replace',
    reviewed: { plan, planned },
    prepare: async () => {
      const { upload } = continued;
      if (upload === undefined || upload.preparedV1) return;
      if (!hasEquivalentV1({ ...continued, upload }) && !(mayDropByTtl(upload) && continued.v1Variants?.length)) return;
      continued = { ...continued, upload: { ...upload, preparedV1: await prepareV1Copy(plan, upload, ctx) } };
    },
    update: async ({ lastSeq }) => ({
      plan,
      planned: (continued = await continueSequences(plan, continued, lastSeq, ctx).catch((error: unknown) => {
        throw offerBackupSequences(error, lastSeq);
      })),
    }),
    acceptDamage: (copy) => isDamageAccepted(request, planned.name, copy),
  };
  try {
    return await replaceWithArchive({ ...request, server: plan.server }, source, ctx);
  } finally {
    await continued.upload?.preparedV1?.remove();
  }
}

/**
 * Backs a stream up unless it is empty or lost, deletes it, uploads an archive in its place, and rolls the stream back if
 * that fails. The stream is closed to publishers from before its deletion until its successor has been checked.
 */
export async function replaceWithArchive(
  target: Omit<ReplaceRequest, 'source'> & { server: KnownServer },
  source: ArchiveSource,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  return await withConnectionReserve(target.settings, ctx, (shared, reserve) => swap(target, source, reserve, shared));
}

async function swap(
  target: Omit<ReplaceRequest, 'source'> & { server: KnownServer },
  source: ArchiveSource,
  reserveConnections: (stream: string) => Promise<void>,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  const { stream, kind, reviewed, recreatedAs, acceptDamage } = source;
  const successor = recreatedAs
    ? { config: recreatedAs, isRecreation: true as const }
    : { config: reviewed?.planned.upload?.config, isRepair: reviewed?.planned.isRepair };
  const deletion = new SafeDeletion(target, stream, kind, ctx, successor);
  const awaitStableCluster = createStabilityCheck(target, ctx);
  const space = new ReplacementSpace(target, stream, ctx);
  const checkPlacement = async (planned: PlannedStream) => {
    const { needsPlacementProbe, needsPlacementProof, upload } = planned;
    if (!(needsPlacementProbe || needsPlacementProof) || upload === undefined) return;
    const config = withHomePlacement(upload.config, space.home);
    await withApi(target, ctx.signal, (api) =>
      needsPlacementProof
        ? provePlacement(api, config, listUnplacedRestores(planned, target), ctx.emit)
        : probePlacement(api, config, ctx.emit),
    );
  };
  const checkPublishers = async (planned: PlannedStream) => {
    const obstacle = await findPublisherObstacle(target, planned, ctx);
    if (obstacle !== undefined) throw new DeclinedReplacementError('notSupported', obstacle);
  };
  let archive = reviewed;
  const planReplacement = async (saved: SavedOriginal) => {
    if (!saved.isPaused) await source.prepare?.();
    // An outdated safety backup only serves as a test, so an archive for it would never be uploaded.
    if (archive === undefined || !saved.isOutdated) archive = await source.update(saved, ctx);
    // A server can crash during the safety backup too.
    await awaitStableCluster(archive.planned, saved.isPaused);
    if (reviewed === undefined) await checkPlacement(archive.planned);
    if (reviewed === undefined && !saved.isPaused) await checkPublishers(archive.planned);
    await space.checkSafetyBackup(archive.planned, saved.rollback);
    return buildReplacement(archive);
  };
  // A stream is not paused until its transfers can run.
  await ctx.slot?.acquire();
  try {
    const isConfirmed = target.confirmedDeletions.includes(stream);
    if (reviewed !== undefined) {
      if (needsConfirmation(reviewed.planned) && !isConfirmed) throw notConfirmedError(stream, kind);
      await awaitStableCluster(reviewed.planned);
      await checkPlacement(reviewed.planned);
      await checkPublishers(reviewed.planned);
    }
    await reserveConnections(stream);
    await space.checkEstimate(reviewed?.planned, successor.config);
    deletion.guard.home = space.home;
    if (reviewed?.planned.unanswered) await deletion.deleteWithoutBackup(reviewed.planned, buildReplacement(reviewed));
    else if (reviewed?.planned.emptyOriginal)
      await deletion.deleteEmptyStream(
        reviewed.planned.emptyOriginal.fingerprint,
        buildReplacement(reviewed),
        isConfirmed,
      );
    else
      await backUpAndDelete(deletion, {
        replacement: reviewed && buildReplacement(reviewed),
        planReplacement,
        acceptDamage,
      });
  } catch (thrown) {
    // After any other failure, the server may have lost the stream, so its backup is kept.
    if (thrown instanceof DeclinedReplacementError) await discardSafetyBackup(deletion);
    const planned = reviewed?.planned ?? createRejectedStream(stream, toBackupError(thrown));
    return reportFailedDeletion(deletion, planned, thrown, ctx.emit);
  }
  if (archive === undefined) throw new BackupError('internal', `Stream ${stream} was deleted without a plan.`);
  const plan = { ...archive.plan, server: target.server };
  return await restoreDeletedStream({ ...target, source: plan.source }, plan, archive.planned, deletion, ctx);
}

/** Returns the step that replaces a lost stream without its placement, unless the user has chosen that placement. */
function listUnplacedRestores({ name }: PlannedStream, { overrides }: Pick<RestoreRequest, 'overrides'>): NextStep[] {
  if (overrides.tags !== undefined || overrides.cluster !== undefined) return [];
  return [
    {
      ...createCorrectedStep(name, withoutPlacement),
      existing: 'replace',
      assumeLost: [name],
      goal: `restore ${name} on any server, without its placement`,
    },
  ];
}

async function isDamageAccepted(request: ReplaceRequest, stream: string, copy: string): Promise<boolean> {
  return request.acceptDamaged?.includes(stream) === true || (await request.confirmDamaged?.(stream, copy)) === true;
}

/** Logs why a stream was not deleted for its replacement, and returns its result. */
function reportFailedDeletion(
  deletion: SafeDeletion,
  planned: PlannedStream,
  thrown: unknown,
  emit: Emit,
): StreamRestoreResult {
  const error = toPlainError(thrown);
  const { savedIn, unfinished } = deletion.report;
  // If another client deleted the stream, the safety backup may be its only copy.
  const isDeleted = error.code === 'streamNotFound' && savedIn !== undefined;
  const isUnchanged = !isDeleted && unfinished === undefined;
  const sentences = [error.message];
  if (isDeleted) sentences.push(`Its safety backup is ${savedIn}`);
  if (isUnchanged) sentences.push(`Stream ${planned.name} is unchanged.`);
  emit({ kind: 'message', level: 'error', text: sentences.join(' '), isOutage: isOutage(error) });
  const replaced = buildReplacedReport(deletion, isUnchanged ? 'asItWas' : 'unknown');
  return { ...createFailedResult(planned, thrown), replaced, ...adviseResolution(deletion) };
}

/** Returns the step that resolves an operation which stays unfinished. */
function adviseResolution({ stream, report, request, steps }: SafeDeletion): Pick<StreamRestoreResult, 'steps'> {
  if (report.unfinished === undefined) return {};
  const isUnsaved = report.savedIn === undefined && steps.some(({ step }) => step === 'restore');
  return {
    steps: [
      { kind: 'resolve', stream, resolution: isUnsaved ? 'finish' : 'roll-back', location: request.safetyFolder },
    ],
  };
}

function buildReplacedReport({ steps, report }: SafeDeletion, now: ReplacedStream['now']): ReplacedStream {
  return { steps, now, ...report };
}

/** Restores the replacement of a deleted stream, and rolls the deletion back if that fails. */
async function restoreDeletedStream(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  deletion: SafeDeletion,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  const { name } = planned;
  const deletionObservations = createChangeObservations(name, deletion.original);
  const consumersInUse = [...new Set([...(planned.consumersInUse ?? []), ...deletion.consumersInUse])];
  const time = Date.now();
  const { merge, upload } = planned;
  const observe = (uploaded: StreamRestoreResult) =>
    merge && upload
      ? buildMergeObservations(merge, {
          before: deletion.original ?? merge.live,
          after: sampleOfUpload(upload),
          time,
          isIntact: uploaded.outcome === 'restored',
        })
      : [...deletionObservations, ...buildRestoreObservations([planned], [uploaded], time)];
  const { guard } = deletion;
  const result = await uploadClosed(
    {
      request: { ...request, followsDeletion: true },
      plan,
      planned,
      guard,
      observe,
      canRollBack: deletion.report.savedIn !== undefined,
    },
    ctx,
  );
  deletion.steps.push({ step: 'restore', ...(result.error === undefined ? {} : { error: result.error }) });
  // A stream that the server accepted is kept even if it differs from the backup. The result reports the differences.
  if (result.actual !== undefined) {
    deletion.endPause();
    await recordStreamChanges(request, plan, observe(result));
    const steps = stepsFieldOf([result, ...listFenceSteps(planned, await deletion.end())]);
    const ends = { restored: BigInt(planned.expected.lastSeq), live: deletion.original?.state.lastSeq ?? 0n };
    const reusedSequences = planned.upload && findReusedSequences(planned.upload.config, ends);
    const setAsideMessages = countSetAsideMessages(planned, deletion);
    const replaced = {
      ...buildReplacedReport(deletion, 'replaced'),
      ...(setAsideMessages > 0 && { setAsideMessages }),
      ...(reusedSequences && { reusedSequences }),
    };
    return { ...result, ...steps, consumersInUse, replaced, ...(merge && { merged: merge.report }) };
  }
  // The rollback skips the upload's sequences, so only the earlier state shows that the stream had been rewound.
  if (deletion.original !== undefined && guard.readableLastSeq > deletion.original.state.lastSeq)
    await recordStreamChanges(
      request,
      plan,
      deletionObservations.filter(({ isConfirmed }) => !isConfirmed),
    );
  const { now, nextSteps: rollbackSteps, steps } = await rollBackReplacement(planned, result, deletion, ctx);
  const { nextSteps: leftoverSteps = [], ...failure } = result;
  const nextSteps = now === 'putBack' ? rollbackSteps : [...leftoverSteps, ...rollbackSteps];
  return {
    ...failure,
    ...(now === 'putBack' && { leftBehind: 'nothing', consumersInUse }),
    ...(nextSteps.length > 0 && { nextSteps }),
    ...stepsFieldOf([{ steps }, adviseResolution(deletion)]),
    // A lost or damaged stream has no safety backup, so its only copy is the backup that was to be restored.
    replaced: { ...(now === 'onlyInBackup' && { savedIn: plan.source }), ...buildReplacedReport(deletion, now) },
  };
}

/** Returns the advice about a fence that remains, unless its command would resolve an earlier operation instead. */
export function listFenceSteps({ unfinished }: PlannedStream, warnings: Advice[]): Advice[] {
  return unfinished === undefined ? warnings : [];
}

/** Adds the messages that arrived after the plan to those that it expected to remove. */
function countSetAsideMessages({ replaces }: PlannedStream, { original, report }: SafeDeletion): number {
  if (replaces === undefined || original === undefined || report.savedIn === undefined) return 0;
  const { messages, lastSeq } = original.state;
  return Math.min(messages, replaces.lostMessages + Math.max(0, Number(lastSeq - replaces.state.lastSeq)));
}

export function notConfirmedError(stream: string, kind: ArchiveSource['kind'] = 'replace'): BackupError {
  const text = `${kind === 'merge' ? 'Merging' : 'Replacing'} stream ${stream} deletes it first. To confirm, specify its name in the option ${optionName('confirm')}.`;
  return new BackupError('confirmationRequired', text, { option: 'confirm' });
}

/**
 * Returns the details needed to plan the restore of this stream again. A plan can combine streams from several sources.
 */
export function buildReplacement({ plan, planned }: { plan: RestorePlan; planned: PlannedStream }): Replacement {
  const { name, renamedFrom = name, upload, nextSequence, merge, replaces, fullReplicas } = planned;
  if (upload === undefined) return { source: plan.source, stream: renamedFrom, overrides: {} };
  const clearedFields = Object.fromEntries(Object.keys(upload.source.config).map((field) => [field, null]));
  const { filter = merge?.options.filter, rename, consumers } = upload.rewritten?.changes ?? {};
  const { until, subjects } = filter ?? {};
  const { lastSeq } = upload.summary;
  const original = merge?.live ?? replaces;
  const mirror = mirrorReportOf(planned);
  // A merge is repeated with the stream as it is then, so it records the user's options instead of their effect.
  const nextSeq = merge ? resolveNextSequence(merge.options.nextSequence)?.seq : nextSequence && lastSeq + 1n;
  return {
    source: findBackupPath(plan, upload),
    stream: renamedFrom,
    overrides: {
      ...(merge?.options.overrides ?? { config: { ...clearedFields, ...upload.config } }),
      ...(fullReplicas && { replicas: fullReplicas }),
    },
    inactive: planned.outputs === 'inactive',
    ...(merge?.options.repairs?.get(name)?.isRecreated && { isRecreated: true }),
    ...(mirror?.returned && { mirror: { name: mirror.name, isProven: true } }),
    ...(consumers && { consumers }),
    ...(rename && { renameBuckets: true }),
    ...(until && { until: 'seq' in until ? String(until.seq) : until.time }),
    ...(subjects && { subjects }),
    nextSequence: String(nextSeq ?? 'backup'),
    ...(original && lastSeq > original.state.lastSeq && { rollbackSequence: String(lastSeq + 1n) }),
    ...(merge?.report.appendedAt !== undefined && { isAppended: true }),
  };
}
