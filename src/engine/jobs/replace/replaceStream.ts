import { BackupError, toPlainError, type PlainError } from '../../errors';
import { type Emit } from '../../progress';
import type { ReplacedStream, StreamRestoreResult } from '../../results/runResults';
import { isInsideFolder } from '../../util/isInsideFolder';
import { optionName } from '../../util/userTerms';
import { probePlacement } from '../restore/plan/probePlacement';
import { uploadStreams } from '../restore/upload/uploadStreams';
import {
  createNotRestoredResult,
  needsConfirmation,
  type PlannedStream,
  type RestorePlan,
  type RestoreRequest,
} from '../restore/plan/restorePlan';
import { ServerMismatchError } from '../run/knownServer';
import { withoutStreamIdentity } from '../delete/deleteStreamIfUnchanged';
import type { Replacement } from '../operations/record/operationRecord';
import { backUpAndDelete, type SavedStream } from '../delete/backUpAndDelete';
import { findReusedSequences } from '../restore/rewrite/nextSequence';
import { SafeDeletion } from '../delete/safeDeletion';
import { recordStreamChanges, type SafetyBackupRequest } from '../delete/createSafetyBackup';
import { withApi } from '../delete/withApi';
import type { StreamObservation } from '../../catalog/judgement/records';
import { createChangeObservations } from '../../catalog/recordObservations';
import { encodeArchiveSample } from '../../catalog/streamSample';
import type { OperationContext } from '../run/operationContext';
import { continueSequences } from './continueSequences';
import { createStabilityCheck } from './createStabilityCheck';
import { rollBackReplacement } from './rollBackReplacement';
import { ReplacementSpace } from './replacementSpace';

export type ReplaceRequest = RestoreRequest & Omit<SafetyBackupRequest, 'server'>;

/**
 * Replaces one stream: backs it up unless it is empty or lost, deletes it, restores it from the plan, and rolls it back
 * if that fails.
 */
export async function replaceStream(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  const { name } = planned;
  const target = { ...request, server: plan.server };
  const replacement = buildReplacement(plan, planned);
  const awaitStableCluster = createStabilityCheck(target, ctx);
  const space = new ReplacementSpace(target, name, ctx);
  let continued = planned;
  const planReplacement = async ({ lastSeq, rollback, isPaused }: SavedStream) => {
    continued = await continueSequences(plan, continued, lastSeq, ctx);
    // A server can crash during the safety backup too.
    await awaitStableCluster(continued, isPaused);
    await space.checkSafetyBackup(continued, rollback);
    return buildReplacement(plan, continued);
  };
  const acceptDamage = (copy: string) => isDamageAccepted(request, name, copy);
  const deletion = new SafeDeletion(target, name, 'replace', ctx);
  try {
    const isConfirmed = request.cleanUp.includes(name);
    if (needsConfirmation(planned) && !isConfirmed) throw notConfirmedError(name);
    await awaitStableCluster(planned);
    if (planned.needsPlacementProbe === true) await withApi(target, ctx.signal, (api) => probePlacement(api, planned));
    await space.checkEstimate(planned);
    if (planned.unanswered === true) await deletion.deleteWithoutBackup(planned, replacement);
    else if (planned.emptyOriginal === undefined)
      await backUpAndDelete(deletion, { replacement, planReplacement, acceptDamage });
    else await deletion.deleteEmptyStream(planned.emptyOriginal.fingerprint, replacement, isConfirmed);
  } catch (thrown) {
    return reportFailedDeletion(deletion, planned, thrown, ctx.emit);
  }
  return await restoreDeletedStream(request, plan, continued, deletion, ctx);
}

async function isDamageAccepted(request: ReplaceRequest, stream: string, copy: string): Promise<boolean> {
  return request.acceptDamaged?.includes(stream) === true || (await request.confirmDamaged?.(stream, copy)) === true;
}

/** Logs why a stream was not deleted for its replacement, and returns its result. */
export function reportFailedDeletion(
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
  emit({ kind: 'message', level: 'error', text: sentences.join(' ') });
  const replaced = buildReplacedReport(deletion, isUnchanged ? 'asItWas' : 'unknown');
  return { ...createNotRestoredResult(planned), outcome: outcomeOf(error), error, replaced };
}

function buildReplacedReport({ steps, report }: SafeDeletion, now: ReplacedStream['now']): ReplacedStream {
  return { steps, now, ...report };
}

/** Restores the replacement of a deleted stream, and rolls the deletion back if that fails. */
export async function restoreDeletedStream(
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
  const targetAfterDelete = withoutStreamIdentity({ ...request, server: plan.server }, name);
  const singleStreamPlan = {
    ...plan,
    server: targetAfterDelete.server,
    streams: [{ ...planned, action: 'restore' as const }],
  };
  const [result = createNotRestoredResult(planned)] = await tryRestore(request, singleStreamPlan, ctx);
  deletion.steps.push({ step: 'restore', ...(result.error === undefined ? {} : { error: result.error }) });
  // A stream that the server accepted is kept even if it differs from the backup. The result reports the differences.
  if (result.outcome === 'restored' || result.actual !== undefined) {
    await deletion.end();
    await recordStreamChanges(request, plan, [
      ...deletionObservations,
      ...buildRestoreObservations([planned], [result], time),
    ]);
    const ends = { restored: BigInt(planned.expected.lastSeq), live: deletion.original?.state.lastSeq ?? 0n };
    const reusedSequences = planned.upload && findReusedSequences(planned.upload.config, ends);
    const replaced = { ...buildReplacedReport(deletion, 'replaced'), ...(reusedSequences && { reusedSequences }) };
    return { ...result, consumersInUse, replaced };
  }
  const {
    now,
    nextSteps: rollbackSteps,
    steps,
  } = await rollBackReplacement(targetAfterDelete, planned, result, deletion, ctx);
  const { nextSteps: leftoverSteps = [], ...failure } = result;
  const nextSteps = now === 'putBack' ? rollbackSteps : [...leftoverSteps, ...rollbackSteps];
  return {
    ...failure,
    ...(now === 'putBack' && { leftBehind: 'nothing', consumersInUse }),
    ...(nextSteps.length > 0 && { nextSteps }),
    ...(steps && { steps }),
    // A lost or damaged stream has no safety backup, so its only copy is the backup that was to be restored.
    replaced: { ...(now === 'onlyInBackup' && { savedIn: plan.source }), ...buildReplacedReport(deletion, now) },
  };
}

/**
 * Returns the details needed to plan the restore of this stream again. A plan can combine streams from several sources.
 */
export function buildReplacement({ source, backups }: RestorePlan, planned: PlannedStream): Replacement {
  const { name, renamedFrom = name, upload, nextSequence } = planned;
  if (upload === undefined) return { source, stream: renamedFrom, overrides: {} };
  const clearedFields = Object.fromEntries(Object.keys(upload.source.config).map((field) => [field, null]));
  const { archivePath, folder } = upload.source;
  const { filter: { until, subjects } = {}, rename } = upload.rewritten?.changes ?? {};
  return {
    // The record must outlive the temporary copy of a packed backup.
    source:
      backups.find((backup) => backup.contains(archivePath))?.packedFile ??
      (isInsideFolder(source, archivePath) ? source : folder),
    stream: renamedFrom,
    overrides: { config: { ...clearedFields, ...upload.config } },
    inactive: planned.outputs === 'inactive',
    ...(rename && { renameBuckets: true }),
    ...(until && { until: 'seq' in until ? String(until.seq) : until.time }),
    ...(subjects && { subjects }),
    ...(nextSequence && { nextSequence: String(upload.summary.lastSeq + 1n) }),
  };
}

async function tryRestore(
  request: ReplaceRequest,
  plan: RestorePlan,
  ctx: OperationContext,
): Promise<StreamRestoreResult[]> {
  try {
    return (await uploadStreams({ ...request, followsDeletion: true }, plan, ctx)).streams;
  } catch (thrown) {
    const error = toPlainError(thrown instanceof ServerMismatchError ? changedAfterDeleteError(thrown) : thrown);
    return plan.streams.map((planned) => ({ ...createNotRestoredResult(planned), outcome: outcomeOf(error), error }));
  }
}

function changedAfterDeleteError({ difference }: ServerMismatchError): BackupError {
  const text = `The stream was deleted but not restored, because the context now connects to a different server: ${difference}.`;
  return new BackupError('changedMeanwhile', text);
}

/**
 * Returns the state of each restored stream, which the catalog uses to resolve a reset and to detect a new one before
 * the next backup.
 */
export function buildRestoreObservations(
  streams: readonly PlannedStream[],
  results: readonly StreamRestoreResult[],
  time: number,
): StreamObservation[] {
  const restoredNames = new Set(
    results.filter(({ outcome }) => outcome === 'restored').map(({ restoredAs }) => restoredAs),
  );
  return streams.flatMap(({ name: stream, upload }) => {
    if (upload === undefined || !restoredNames.has(stream)) return [];
    return [
      {
        stream,
        time,
        sample: encodeArchiveSample(upload.config, upload.source.state, upload.summary),
        isConfirmed: false,
        isRestored: true,
      },
    ];
  });
}

function outcomeOf({ code }: PlainError): 'cancelled' | 'failed' {
  return code === 'cancelled' ? 'cancelled' : 'failed';
}

export function notConfirmedError(stream: string): BackupError {
  const text = `Replacing stream ${stream} deletes it first. To confirm, specify its name in the option ${optionName('confirm')}.`;
  return new BackupError('confirmationRequired', text, { option: 'confirm' });
}
