import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, messageOf, toBackupError } from '../../../errors';
import { offlineDetectionTimeoutMs } from '../../../nats/cluster/replicaHealth';
import type { StreamRestoreResult } from '../../../results/runResults';
import { neverAborted } from '../../../util/async/abort';
import { retry } from '../../../util/async/retry';
import { withoutCancellation, withoutRepeatedOutages, type OperationContext } from '../../run/operationContext';
import { undecryptableSafetyBackupError } from '../../safety/assertKeyAvailable';
import { withDeleteLock } from '../../safety/deleteStreamIfUnchanged';
import { unusableSafetyBackupError } from '../../safety/deletionErrors';
import type { SwapGuard } from '../../safety/swapGuard';
import { describeCrashRisk } from '../../server/crashProtection';
import { isFailedDial } from '../../server/outages';
import { retryWhileUnavailable, withApi, type ServerTarget } from '../../server/withApi';
import { planRestore } from '../plan/planRestore';
import type { EmptyOriginal, PlannedStream, PlannedUpload, RestoreRequest } from '../plan/restorePlan';
import { autoNextSequence } from '../rewrite/nextSequence';
import { describeDifference } from '../upload/diffValues';
import { continueSequences } from './continueSequences';
import { uploadClosed } from './uploadClosed';

/** Connection and upload options for a rollback. */
type RollbackRequest = ServerTarget & Pick<RestoreRequest, 'parallel' | 'safetyFolder'>;

/**
 * Checks that the safety backup can be restored. A server can reject even an intact archive, and that must be detected
 * while the stream still exists. This also decrypts all of an encrypted backup, which only the user's private key can do.
 *
 * @returns The planned rollback.
 * @throws BackupError if the restore would fail.
 */
export async function assertRollbackPossible(
  request: RollbackRequest,
  savedIn: string,
  stream: string,
  ctx: OperationContext,
): Promise<PlannedStream | undefined> {
  const rollback = { ...buildRollbackRequest(request, savedIn, stream), existing: 'replace' as const, isTrial: true };
  const [planned] = (await planRestore(rollback, ctx)).streams;
  if (planned?.error?.code === 'keyRequired') throw undecryptableSafetyBackupError(stream, planned.error.message);
  if (planned?.error !== undefined)
    throw unusableSafetyBackupError(stream, 'would fail to restore', planned.error.message);
  return planned;
}

/** An upload that may have left a half-created stream, and the function that removes it. */
export interface FailedUpload {
  /** Undefined if the upload left nothing. */
  upload: PlannedUpload | undefined;
  removeLeftover: (upload: PlannedUpload) => Promise<void>;
}

/**
 * Restores a deleted stream from its safety backup, after removing what a failed upload left. Ignores cancellation, so
 * that the user is not left without the stream, and waits for an unreachable server to return.
 *
 * The stream continues after the sequences that the failed upload may have delivered, or their readers would skip new messages.
 *
 * @returns The differences from the safety backup, and the next steps of the restore.
 */
export async function rollBackStream(
  guard: SwapGuard,
  source: string,
  { upload, removeLeftover }: FailedUpload,
  cancelableContext: OperationContext,
): Promise<string[]> {
  const ctx = withoutRepeatedOutages(withoutCancellation(cancelableContext));
  const { target: request, stream, readableLastSeq: lastSeq } = guard;
  const restoreRequest = buildRollbackRequest(request, source, stream);
  const uploadRequest = { ...restoreRequest, safetyFolder: request.safetyFolder };
  let unfinishedUpload = upload;
  const attempt = async () => {
    // Check the server before the slot, or the rollbacks of a wave would wait for an unreachable one in turn.
    await withApi(request, neverAborted, () => Promise.resolve());
    await ctx.slot?.acquire();
    if (unfinishedUpload !== undefined) await removeLeftover(unfinishedUpload);
    unfinishedUpload = undefined;
    const plan = await planRestore(restoreRequest, ctx);
    let [planned] = plan.streams;
    // The user has seen no plan of the rollback, which may have to change the stream's configuration.
    const problems = planned?.displaced ? (planned.advice ?? []).map(({ text }) => `${stream}: ${text}`) : [];
    if (planned !== undefined) {
      try {
        planned = await continueSequences(plan, { ...planned, nextSequence: autoNextSequence }, lastSeq, ctx);
      } catch (error) {
        problems.push(`${describeReadersAhead(guard)} ${messageOf(error)}`);
      }
    }
    const result = planned && (await uploadClosed({ request: uploadRequest, plan, planned, guard }, ctx));
    await planned?.upload?.rewritten?.remove();
    if (result?.outcome === 'restored') return [...problems, ...listRollbackProblems(result)];
    if (result?.leftBehind !== 'nothing') unfinishedUpload = planned?.upload;
    const { code = 'internal', message = `Stream ${stream} was not restored.` } = result?.error ?? {};
    throw new BackupError(code, message, result?.error);
  };
  // A cluster can assign each attempt to a crashed server until it reports that server offline.
  const deadline = performance.now() + (request.serverAwayMs ?? offlineDetectionTimeoutMs);
  return await retry(() => retryWhileUnavailable(request, `Stream ${stream} will be rolled back`, ctx.emit, attempt), {
    delayMs: 0,
    shouldRetry: (error) =>
      unfinishedUpload !== undefined &&
      toBackupError(error).code === 'timeout' &&
      !isFailedDial(toBackupError(error)) &&
      performance.now() < deadline,
  });
}

/** Returns the warning for a stream that does not continue after the sequences of the failed upload. */
export function describeReadersAhead({ stream, readableLastSeq }: SwapGuard): string {
  return `The mirrors, sourcing streams and ordered consumers of ${stream} may skip its new messages up to sequence ${readableLastSeq}.`;
}

/**
 * Returns why a stream without a safety backup stays closed after a failed upload, as after a kill. An empty stream would use
 * the upload's sequences again.
 */
export function findReasonToStayClosed(
  { name, isFollowed, isRepair, mirroredSeq }: PlannedStream,
  { error }: StreamRestoreResult,
  guard: SwapGuard,
): string | undefined {
  // Like the leftover of an open upload, the fence of a plain restore is kept only for a mirror.
  const isAtRisk = guard.hasRecord || isRepair ? isFollowed : mirroredSeq !== undefined;
  if (!isAtRisk || guard.readableLastSeq === 0n || !guard.fence?.isRaised || error?.code === 'streamExists')
    return undefined;
  return `Stream ${name} stays closed until you ${guard.hasRecord ? 'finish' : 'repeat'} the operation, because its mirrors and sourcing streams may have read the failed upload, and would skip new messages.`;
}

function listRollbackProblems({
  restoredAs: stream,
  differences,
  notComparedBecause,
  nextSteps = [],
  mayBeLostInCrash,
}: StreamRestoreResult): string[] {
  return [
    ...differences.map((each) => `The rollback differs from the safety backup. ${describeDifference(stream, each)}.`),
    ...(notComparedBecause === undefined
      ? []
      : [`The rollback of stream ${stream} was not checked. ${notComparedBecause}`]),
    ...nextSteps,
    ...(mayBeLostInCrash ? [describeCrashRisk([stream])] : []),
  ];
}

/** Creates a deleted empty stream again, with its durable consumers. Like {@link rollBackStream}, ignores cancellation. */
export async function recreateEmptyStream(
  guard: SwapGuard,
  { fingerprint, consumers }: EmptyOriginal,
  ctx: OperationContext,
): Promise<void> {
  const { config, state } = fingerprint.info;
  const { target } = guard;
  const withRetries = <T>(work: () => Promise<T>) =>
    retryWhileUnavailable(target, `Stream ${config.name} will be rolled back`, ctx.emit, work);
  const closed = await withRetries(() => guard.close(config, state.lastSeq, undefined, neverAborted));
  await withRetries(() =>
    // Creating a stream during a restore endangers a standalone server as much as deleting one.
    withDeleteLock(target, config.name, withoutCancellation(ctx), async (api) => {
      await api.createStream(withoutServerMetadata(closed ?? config));
      for (const consumer of consumers) await api.createConsumer(config.name, withoutServerMetadata(consumer));
    }),
  );
  if (closed !== undefined) await guard.open(config, closed);
}

/** Returns a request that restores a stream from its safety backup as it is, so that no full disk can fail its plan. */
export function buildRollbackRequest(
  { settings, parallel }: RollbackRequest,
  source: string,
  stream: string,
): RestoreRequest {
  const options = { settings, parallel, askServer: false, followsDeletion: true, nextSequence: 'backup' as const };
  return { ...options, source, streams: [stream], existing: 'fail', overrides: {}, confirmedDeletions: [stream] };
}
