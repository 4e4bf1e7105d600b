import { basename } from 'node:path';
import { BackupError } from '../../../errors';
import type { StreamInfo } from '../../../model';
import { orDenial } from '../../../nats/api/orDenial';
import { createSafetyMergeStep, stepsFieldOf, type Advice, type NextStep } from '../../../nextStep';
import type { RemoveResult, RestoreResult } from '../../../results/runResults';
import { removeFromStreams } from '../../delete/removeFromStreams';
import { endBucketWithMessage } from '../../entries/endBucketWithMessage';
import {
  closeOperation,
  hasRecord,
  listPausedStreams,
  readUnfinishedOperation,
  type UnfinishedOperation,
} from '../../journal/findOperations';
import { planRestore } from '../../restore/plan/planRestore';
import { restore } from '../../restore/restore';
import { assertStaysEncrypted } from '../../run/assertStaysEncrypted';
import type { OperationContext } from '../../run/operationContext';
import { recordStreamChanges, type SafetyBackupRequest } from '../../safety/createSafetyBackup';
import { findFenceOrDeleteLost } from '../../safety/fence';
import { readVerifiedStream, restoreOriginalSubjects } from '../../safety/intakePause';
import { describeCrashRisk, protectUpdatedStream } from '../../server/crashProtection';
import { omitStreamFromIdentity } from '../../server/knownServer';
import { withApi, type ServerTarget } from '../../server/withApi';
import { takeOverOperation } from './abandonedOperation';
import { warnOfDeletedSequences } from '../../restore/plan/effects/deletedSequences';
import type { UnreachedStreams } from './findUnreachedStreams';
import { applyLimitReset } from './limitReset';
import { resetLimitsBeforeMerge, runMerges } from './mergeResolution';
import type { ResolutionPlan, ResolutionRequest } from './planResolution';
import { deleteLeftover } from './uploadLeftover';

export interface ResolutionResult {
  /**
   * Whether the operation was finished or rolled back. If false, the restore or deletion failed and the operation's
   * record is kept.
   */
  isResolved: boolean;
  /** Set if the stream was opened without a replica or its protection from a crash. `warnings` has the details. */
  isIncomplete?: true;
  restore?: RestoreResult;
  removal?: RemoveResult;
  /** Reused sequences of the deleted stream, and the safety backups of earlier attempts. Absent if there are none. */
  warnings?: string[];
  steps?: NextStep[];
  /** Present in the last result of a _Finish_ if the interrupted run had not reached all its streams. */
  unreached?: UnreachedStreams;
}

/**
 * Finishes or rolls back an operation as planned, and removes its record. An existing stream of the same name is
 * replaced or deleted like any other, with its own safety backup.
 *
 * @param request.confirmed Must contain the stream's name if the plan deletes the stream or some of its messages.
 * @throws BackupError `confirmationRequired`, or the error that prevented restoring the subjects.
 */
export async function resolveOperation(
  request: Omit<ResolutionRequest, 'folder' | 'resolution'> & { confirmed: readonly string[] },
  plan: ResolutionPlan,
  ctx: OperationContext,
): Promise<ResolutionResult> {
  if (!hasRecord(plan.operation)) return await finishUnrecordedRestore(request, plan, ctx);
  // Fails if another window has resolved the operation since it was planned.
  const operation = { ...(await readUnfinishedOperation(plan.operation.folder)), server: plan.operation.server };
  const { stream, server, folder } = operation;
  if (plan.deletesStream && !request.confirmed.includes(stream)) {
    const text = `Resolving this operation deletes stream ${stream}. Confirm the deletion by specifying the stream's name.`;
    throw new BackupError('confirmationRequired', text, { option: 'confirm' });
  }
  const { settings, safetyFolder: location } = request;
  const streams = plan.deletesStream ? [stream] : [];
  await assertStaysEncrypted({ context: settings.context, streams, location, purpose: 'safetyBackup' }, ctx);
  const resolves = { id: basename(folder), hasOriginal: plan.original !== undefined };
  const attempt = { ...request, resolves, isForRollback: plan.isRollback };
  const target = { ...attempt, ...(plan.original && { server: plan.original.server }) };
  const removeLeftover = () =>
    deleteLeftover({ ...request, server: omitStreamFromIdentity(server, stream) }, stream, ctx);
  const { advice: released, shortfalls } = await releaseStream(request, { ...plan, operation }, removeLeftover, ctx);
  const warnings = [...shortfalls, ...released.map(({ text }) => text)];
  if (plan.original === undefined && plan.verified === undefined) await recordOriginalState(request, operation);
  let result: ResolutionResult = { isResolved: true, ...(shortfalls.length > 0 && { isIncomplete: true }) };
  if (plan.verified !== undefined) {
    await recordStreamChanges(request, { server, ...operation.replacement }, plan.verified.observations);
    const { advice } = await endBucketWithMessage(request, stream, ctx.emit);
    if (advice !== undefined) warnings.push(advice.text);
  } else if (plan.limitReset !== undefined) {
    await withApi(request, ctx.signal, (api) =>
      applyLimitReset(api, plan.operation, request.confirmed.includes(stream), ctx),
    );
  } else if (plan.merges !== undefined) {
    if (operation.limits !== undefined && !plan.isVacant)
      await withApi(request, ctx.signal, (api) => resetLimitsBeforeMerge(api, operation, request.safetyFolder, ctx));
    const merged = await runMerges(attempt, plan.merges.requests, ctx);
    result = { isResolved: merged.streams.every(({ error }) => error === undefined), restore: merged };
  } else if (plan.restore !== undefined) {
    const replaceRequest = { ...attempt, ...plan.restore.request, settings: request.settings };
    let restorePlan = plan.restore.plan;
    if (restorePlan === undefined) {
      await removeLeftover();
      // The user confirmed the deletion of the leftover only, not of a stream that has taken its name since.
      restorePlan = await planRestore({ ...plan.restore.request, existing: 'fail' }, ctx);
    }
    warnings.push(...warnOfDeletedSequences(replaceRequest.deletedLastSeq, restorePlan.streams));
    const restored = await restore(replaceRequest, restorePlan, ctx);
    result = { isResolved: restored.streams.every(({ outcome }) => outcome === 'restored'), restore: restored };
  } else if (plan.deletesStream) {
    const removeRequest = { ...target, streams: [stream], removal: { kind: 'stream' as const }, backUpFirst: true };
    const removal = await removeFromStreams(removeRequest, ctx);
    result = { isResolved: removal.streams.every(({ outcome }) => outcome === 'removed'), removal };
  }
  if (!result.isResolved) return result;
  await closeOperation(operation);
  const advice = plan.merges === undefined ? describeAttempts(operation) : [];
  warnings.push(...advice.map(({ text }) => text));
  return { ...result, ...(warnings.length > 0 && { warnings }), ...stepsFieldOf([...released, ...advice]) };
}

async function finishUnrecordedRestore(
  request: ServerTarget & { confirmed: readonly string[] },
  { operation, mayBeRunning, limitReset }: ResolutionPlan,
  ctx: OperationContext,
): Promise<ResolutionResult> {
  const isConfirmed = request.confirmed.includes(operation.stream);
  if (mayBeRunning && !isConfirmed) {
    const text = `The restore of stream ${operation.stream} may still be running. Confirm that it has ended by specifying the stream's name.`;
    throw new BackupError('confirmationRequired', text, { option: 'confirm' });
  }
  const acceptsRemoval = isConfirmed && (!mayBeRunning || limitReset?.removesMessages === true);
  // The planned values must not be set back in a stream that has lost its mark since.
  await withApi(request, ctx.signal, (api) => applyLimitReset(api, { ...operation, limits: [] }, acceptsRemoval, ctx));
  return { isResolved: true };
}

/**
 * Takes the operation over, and gives a stream that may be used its subjects. The fence of a vacant name is left for the
 * restore. Returns advice if any other fence remains, and what an opened upload lacks.
 */
async function releaseStream(
  request: ServerTarget,
  plan: ResolutionPlan,
  removeLeftover: () => Promise<void>,
  ctx: OperationContext,
): Promise<{ advice: Advice[]; shortfalls: string[] }> {
  const { operation, original, verified } = plan;
  const fence = await takeOverOperation(request, operation, plan.heartbeat, ctx);
  if (plan.isVacant) {
    await fence?.abandon();
    return { advice: [], shortfalls: [] };
  }
  const shortfalls: string[] = [];
  try {
    if (plan.merges?.hasLeftover === true) await removeLeftover();
    await withApi({ ...request, ...(original && { server: original.server }) }, ctx.signal, async (api) => {
      if (verified)
        shortfalls.push(...describeOmittedReplicas(operation, await readVerifiedStream(api, verified.closed)));
      await (fence ? fence.lower(api) : orDenial(findFenceOrDeleteLost(api, operation.stream)));
      const isReplaced = original ?? plan.merges ?? plan.restore?.plan?.streams[0]?.replaces;
      for (const { config, pausedSubject } of verified
        ? [verified.closed]
        : isReplaced
          ? listPausedStreams(operation)
          : [])
        await restoreOriginalSubjects(api, config, pausedSubject);
      if (verified && !(await protectUpdatedStream(api, operation.stream, ctx.emit)))
        shortfalls.push(describeCrashRisk([operation.stream]));
    });
  } catch (error) {
    await fence?.abandon();
    throw error;
  }
  const warning = await fence?.remove();
  return { advice: warning === undefined ? [] : [warning], shortfalls };
}

/** Reports the replicas that `omitDownReplicas` has left out of an upload. */
function describeOmittedReplicas({ stream, replacement }: UnfinishedOperation, { config }: StreamInfo): string[] {
  const { num_replicas: replicas = 1 } = config;
  const planned = replacement?.overrides.replicas ?? replicas;
  return planned > replicas
    ? [
        `Stream ${stream} has ${replicas} instead of ${planned} replicas. Once every server is running, set its num_replicas to ${planned}.`,
      ]
    : [];
}

/** Keeps the evidence that a stream had been rewound, which a rollback removes by skipping the upload's sequences. */
async function recordOriginalState(
  request: Omit<SafetyBackupRequest, 'server'>,
  { stream, server, startedAt, original, replacement }: UnfinishedOperation,
): Promise<void> {
  if (original?.sample === undefined || replacement?.rollbackSequence === undefined) return;
  const observation = { stream, time: Date.parse(startedAt), sample: original.sample, isConfirmed: false };
  await recordStreamChanges(request, { server, source: replacement.source }, [observation]);
}

/** Names the safety backups of streams that took the original's name. No other backup has their messages. */
function describeAttempts({ stream, original, attempts = [] }: UnfinishedOperation): Advice[] {
  return attempts
    .flatMap((attempt) => attempt.original?.savedIn ?? [])
    .filter((savedIn) => savedIn !== original?.savedIn)
    .map((savedIn) => ({
      text: `An earlier attempt to resolve this operation saved messages that stream ${stream} may no longer have. Its safety backup is ${savedIn}`,
      steps: [createSafetyMergeStep(stream, savedIn)],
    }));
}
