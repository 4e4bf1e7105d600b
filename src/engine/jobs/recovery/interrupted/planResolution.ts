import {
  createPlaceholderSubjectError,
  hasPlaceholderSubject as hasPausedSubject,
  isClosedUpload,
} from '../../../config/names/pausedSubject';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { withWorkers, type WorkerPool } from '../../../transfer/threads/workerPool';
import { joinNames } from '../../../util/text/format';
import { listPausedStreams, readUnfinishedOperation, type UnfinishedOperation } from '../../journal/findOperations';
import { isFinishedByRepair, resolutionsOf, type Resolution } from '../../journal/resolutionsOf';
import { chooseStreams } from '../../restore/plan/chooseStreams';
import { planRestore } from '../../restore/plan/planRestore';
import type { RestorePlan, RestoreRequest } from '../../restore/plan/restorePlan';
import { verifySources } from '../../restore/plan/verifySources';
import { buildRollbackRequest } from '../../restore/replace/rollback';
import { isAutoNextSequence, type NextSequenceOption } from '../../restore/rewrite/nextSequence';
import { parseMessageFilter } from '../../restore/rewrite/parseMessageFilter';
import { withoutMessages, type OperationContext } from '../../run/operationContext';
import type { SafetyBackupRequest } from '../../safety/createSafetyBackup';
import { guardsUpload, type FoundFence } from '../../journal/fenceState';
import { findStreamWithLeader, hasVerifiedState } from '../../safety/intakePause';
import { planIntakeWarnings } from '../../safety/intakeWarnings';
import {
  assertSameServer,
  identifyServer,
  omitStreamFromIdentity,
  renewIdentity,
  type KnownServer,
} from '../../server/knownServer';
import { awaitStreamLeader, isUnreachable, readAvailability } from '../../server/streamAvailability';
import { withApi } from '../../server/withApi';
import { openBackup } from '../../source/openBackup';
import { awaitAbandonedOperation } from './abandonedOperation';
import { readDeletedLastSequence, warnOfDeletedSequences } from '../../restore/plan/effects/deletedSequences';
import { planLimitReset, type LimitReset } from './limitReset';
import { listSafetyMerges, type MergeResolution } from './mergeResolution';
import { describeLeftover } from './uploadLeftover';
import { toDetail, type PlanWarning } from '../../run/planNotes';

export interface ResolutionRequest extends Omit<SafetyBackupRequest, 'server'>, Pick<RestoreRequest, 'nextSequence'> {
  /** Absolute path of the operation's folder. */
  folder: string;
  resolution: Resolution;
}

/** The steps needed to finish or roll back an operation, given the current state of its stream. */
export interface ResolutionPlan {
  operation: UnfinishedOperation;
  /** Present if the plan undoes the operation. */
  isRollback?: true;
  /**
   * State of the original stream, if it still exists. If `isPaused` is true, it has a placeholder subject and its own
   * subjects are restored first.
   */
  original?: { server: KnownServer; isPaused: boolean };
  /** The restore to run, if any. `plan` is undefined if a leftover of the interrupted upload must be deleted first. */
  restore?: { request: RestoreRequest; plan?: RestorePlan };
  merges?: MergeResolution;
  /** The only step for an interrupted restore, with either resolution. */
  limitReset?: LimitReset;
  /** Present if only the user can know that the operation has ended, which requires confirmation. */
  mayBeRunning?: true;
  /** Present if the replacement has passed its checks, so that the stream only has to be opened. */
  verified?: NonNullable<UnfinishedOperation['verified']>;
  /** The operation's heartbeat, which must still be the same when the plan runs. */
  heartbeat: string;
  /** Whether the stream is missing or is an upload that was never opened, so that its fence must stay raised. */
  isVacant: boolean;
  /** True if the resolution deletes the existing stream, which requires confirmation. */
  deletesStream: boolean;
  warnings: PlanWarning[];
}

interface UploadState extends Pick<ResolutionPlan, 'isVacant'> {
  hasUpload: boolean;
}

/**
 * Plans how to resolve an unfinished operation. Changes nothing.
 *
 * @throws BackupError if the operation is still running, the context connects to a different server, or the restore is
 * rejected.
 */
export async function planResolution(request: ResolutionRequest, ctx: OperationContext): Promise<ResolutionPlan> {
  const recorded = await readUnfinishedOperation(request.folder);
  const { server, heartbeat, verified, ...state } = await withApi(request, ctx.signal, async (api) => {
    const { fence, heartbeat } = await awaitAbandonedOperation(api, recorded, ctx);
    // The resolution can remove the fence before its last check of the server.
    const server = fence === undefined ? recorded.server : await renewIdentity(recorded.server, api);
    return { server, heartbeat, ...(await inspectUpload(api, recorded, fence, request.resolution, ctx.signal)) };
  });
  const operation = { ...recorded, server };
  const choice = request.resolution === 'rollBack' && { isRollback: true as const };
  if (verified)
    return { operation, ...choice, heartbeat, verified, isVacant: false, deletesStream: false, warnings: [] };
  const steps = await planSteps(request, operation, state, ctx);
  const warnings = [...(state.hasUpload ? [discardedUploadWarning] : []), ...steps.warnings];
  return { ...steps, ...choice, warnings, heartbeat, isVacant: state.isVacant };
}

const notRecreatedWarning = 'The stream keeps its previous configuration. Apply the new one again.';

const discardedUploadWarning =
  'The interrupted upload has accepted no message from publishers, and will be deleted. Messages that consumers have read from it are delivered again.';

/** Determines what the interrupted operation has left under the stream's name. */
async function inspectUpload(
  api: JetStreamApi,
  operation: UnfinishedOperation,
  fence: FoundFence | undefined,
  resolution: Resolution,
  signal: AbortSignal,
): Promise<UploadState & Pick<ResolutionPlan, 'verified'>> {
  const { stream, verified } = operation;
  // An unverified upload is deleted whether or not it elects a leader.
  const found = await (fence && fence.state.phase !== 'uploading'
    ? awaitStreamLeader(api, stream, signal)
    : readAvailability(api, stream));
  const hasUpload = 'info' in found ? isClosedUpload(found.info) : isUnreachable(found) && guardsUpload(fence);
  const state = { hasUpload, isVacant: hasUpload || found.kind === 'deleted' };
  if (verified === undefined || found.kind !== 'available' || !hasVerifiedState(found.info, verified.closed))
    return state;
  const { config, created } = found.info;
  const isClosed = config.subjects?.includes(verified.closed.pausedSubject) === true;
  const isOpened = !hasPausedSubject(config) && created === verified.created;
  // Rolling back a merge keeps the returned messages too. A replace may have been rolled back to a stream with the same time.
  const isDone = isFinishedByRepair(operation)
    ? isClosed || isOpened
    : resolution === 'finish' &&
      (isClosed || (isOpened && fence?.state.closed?.pausedSubject === verified.closed.pausedSubject));
  return isDone ? { ...state, verified } : state;
}

async function planSteps(
  request: ResolutionRequest,
  operation: UnfinishedOperation,
  state: UploadState,
  ctx: OperationContext,
): Promise<Omit<ResolutionPlan, 'heartbeat' | 'isVacant'>> {
  const { resolution } = request;
  if (operation.kind === 'restore') {
    const limitReset = await withApi(request, ctx.signal, (api) => planLimitReset(api, operation));
    return { operation, limitReset, deletesStream: false, warnings: limitReset.warnings };
  }
  if (!resolutionsOf(operation).includes(resolution))
    throw resolution === 'finish' ? nothingToFinishError(operation) : noSafetyBackupError(operation);
  const found = await withApi(request, ctx.signal, (api) =>
    findOriginalStream(api, { ...operation, isDeleted: operation.isDeleted || state.isVacant }),
  );
  const originalField = found && { original: { server: found.server, isPaused: found.isPaused } };
  if (found !== undefined && resolution === 'rollBack')
    return { operation, ...originalField, deletesStream: false, warnings: [] };
  if (found !== undefined && operation.isRecreation)
    return { operation, ...originalField, deletesStream: false, warnings: [notRecreatedWarning] };
  const warnings = found?.warnings ?? [];
  const recorded = buildResolutionRestoreRequest(request, operation);
  if (recorded === undefined) return { operation, ...originalField, deletesStream: found !== undefined, warnings };
  if (isFinishedByRepair(operation)) {
    const planned = await planMergeResolution(
      request,
      operation,
      recorded,
      { ...state, isOriginalDeleted: found === undefined },
      ctx,
    );
    return { operation, ...originalField, ...planned, warnings: [...planned.warnings, ...warnings] };
  }
  const deleted = found === undefined ? await readDeletedLastSequence(operation) : { lastSeq: 0n, warnings: [] };
  const restore = { ...recorded, deletedLastSeq: deleted.lastSeq };
  const leftover =
    operation.isDeleted && !state.isVacant ? await describeLeftover(request, operation.stream, ctx) : undefined;
  if (leftover !== undefined) {
    await assertSourceReadable(restore, ctx);
    return { operation, restore: { request: restore }, deletesStream: true, warnings: [leftover, ...deleted.warnings] };
  }
  const plan = await planRestore(restore, ctx);
  const [planned] = plan.streams;
  if (planned?.error !== undefined) throw new BackupError(planned.error.code, planned.error.message, planned.error);
  return {
    operation,
    ...originalField,
    restore: { request: restore, plan },
    deletesStream: planned?.action === 'replace',
    warnings: [
      ...(planned?.warnings ?? []),
      ...warnings,
      ...deleted.warnings,
      ...warnOfDeletedSequences(deleted.lastSeq, plan.streams),
    ],
  };
}

/** @param recorded The restore that would resolve a replace in the same way. */
async function planMergeResolution(
  request: ResolutionRequest,
  operation: UnfinishedOperation,
  recorded: RestoreRequest,
  { isOriginalDeleted, isVacant }: UploadState & { isOriginalDeleted: boolean },
  ctx: OperationContext,
): Promise<Pick<ResolutionPlan, 'merges' | 'deletesStream' | 'warnings'>> {
  const { stream, replacement } = operation;
  const isFinish = request.resolution === 'finish';
  // Followers may have read the upload. A merge that renumbers moves all new messages behind its sequences by itself.
  const mustContinue = !isFinish || replacement?.isAppended === true;
  const nextSequence = mustContinue ? chooseNextSequence(undefined, replacement?.rollbackSequence) : undefined;
  // The replacement of a recreation is its safety backup.
  const requests =
    isOriginalDeleted && !(isFinish && isVacant && operation.isRecreation)
      ? listSafetyMerges(request, operation, nextSequence)
      : [];
  if (isFinish) requests.push({ ...recorded, existing: 'merge' });
  for (const each of requests) await assertSourceReadable(each, ctx);
  const leftover = isOriginalDeleted && !isVacant ? await describeLeftover(request, stream, ctx) : undefined;
  const warnings = [
    ...(leftover === undefined ? [] : [leftover]),
    toDetail(
      `Stream ${stream} keeps any messages that it has now, and gets the missing ones from ${joinNames(requests.map(({ source }) => source))}.`,
    ),
    'Newer messages may be renumbered, consumers may receive messages again, and jobs that a work queue has finished since the interruption return.',
  ];
  // The first merge into a vacant name is a restore.
  const deletesStream = !isVacant || requests.length > 1;
  return { merges: { requests, hasLeftover: leftover !== undefined }, deletesStream, warnings };
}

/**
 * Verifies the backup of a restore that can be planned only after an earlier step, so that nothing is deleted if
 * the backup is damaged or its private key is missing.
 */
async function assertSourceReadable(request: RestoreRequest, ctx: OperationContext): Promise<void> {
  const backup = openBackup(request.source);
  const verify = async (pool: WorkerPool) => {
    const { chosen } = await chooseStreams(backup, request.streams, ctx.signal);
    return await verifySources(chosen, { ...request, backup, pool }, withoutMessages(ctx));
  };
  const [verified] = await backup
    .read(() => withWorkers(ctx, 'verify', verify), ctx.signal)
    .finally(() => backup.release());
  if (verified !== undefined && 'error' in verified) throw verified.error;
}

/** Verifies the server's identity, and returns the original stream if the operation did not delete it. */
async function findOriginalStream(api: JetStreamApi, operation: UnfinishedOperation) {
  const { kind, stream, server, original, isDeleted } = operation;
  const live = original === undefined || isDeleted ? undefined : await findStreamWithLeader(api, stream);
  const isPaused = original !== undefined && live?.config.subjects?.includes(original.pausedSubject) === true;
  // The placeholder subject that blocks publishers is unique to this operation. If the stream has it, that identifies
  // the server, even if all other streams have been recreated.
  if (!isPaused) await assertSameServer({ server: omitStreamFromIdentity(server, stream) }, api);
  const isOwnPause = listPausedStreams(operation).some(({ pausedSubject }) =>
    live?.config.subjects?.includes(pausedSubject),
  );
  // The stream has the placeholder subject of another operation, which must be resolved first.
  if (!isOwnPause && live !== undefined && hasPausedSubject(live.config)) throw createPlaceholderSubjectError(stream);
  if (original === undefined || live === undefined || (!isPaused && live.created !== original.created))
    return undefined;
  const config: StreamConfig = isPaused ? { ...live.config, subjects: original.config.subjects ?? [] } : live.config;
  return {
    server: identifyServer(api, [live]),
    isPaused,
    warnings: await planIntakeWarnings(api, config, kind === 'delete' ? kind : 'replace'),
  };
}

function nothingToFinishError({ stream }: UnfinishedOperation): BackupError {
  const text = `Cannot finish: the operation on stream ${stream} ended before its safety backup was complete. Roll it back, then start it again.`;
  return new BackupError('notSupported', text);
}

function noSafetyBackupError({ stream, original }: UnfinishedOperation): BackupError {
  const text = `Cannot roll back: stream ${stream} was ${original === undefined ? 'lost' : 'empty, damaged or deleted by another client'} and has no safety backup. Finish replacing it instead.`;
  return new BackupError('notSupported', text);
}

/** Returns the user's choice, or else the recorded one. The stream may have passed a recorded number since. */
function chooseNextSequence(
  requested: NextSequenceOption | undefined,
  recorded: string | undefined,
): NextSequenceOption | undefined {
  if (recorded === undefined || !isAutoNextSequence(requested)) return requested;
  return recorded === 'backup' ? (requested ?? recorded) : { seq: BigInt(recorded), isExact: false };
}

/** Returns the restore that a resolution needs. Finishing a deletion needs none. */
function buildResolutionRestoreRequest(
  request: ResolutionRequest,
  operation: UnfinishedOperation,
): RestoreRequest | undefined {
  const { stream, original, replacement } = operation;
  if (request.resolution === 'rollBack') {
    if (original?.savedIn === undefined) throw noSafetyBackupError(operation);
    const recorded = replacement?.rollbackSequence ?? replacement?.nextSequence;
    const nextSequence = chooseNextSequence(request.nextSequence, recorded);
    return { ...buildRollbackRequest(request, original.savedIn, stream), existing: 'replace', nextSequence };
  }
  if (replacement === undefined) return undefined;
  const filter = parseMessageFilter(replacement.until, replacement.subjects, { until: 'until', subjects: 'subjects' });
  return {
    ...buildRollbackRequest(request, replacement.source, replacement.stream),
    existing: 'replace',
    overrides: replacement.overrides,
    inactive: replacement.inactive === true,
    renameBuckets: replacement.renameBuckets === true,
    consumers: replacement.consumers,
    isRecreation: operation.isRecreation === true,
    deletedCreated: original?.created,
    repairs: new Map([[stream, replacement]]),
    confirmedDeletions: [stream],
    nextSequence: chooseNextSequence(request.nextSequence, replacement.nextSequence),
    ...(filter && { filter }),
    ...(replacement.stream === stream ? {} : { renameTo: stream }),
  };
}
