import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, toBackupError } from '../../../errors';
import { offlineDetectionTimeoutMs } from '../../../nats/cluster/replicaHealth';
import { retry } from '../../../util/async/retry';
import { withoutCancellation, type OperationContext } from '../../run/operationContext';
import { undecryptableSafetyBackupError } from '../../safety/assertKeyAvailable';
import { withDeleteLock } from '../../safety/deleteStreamIfUnchanged';
import { unusableSafetyBackupError } from '../../safety/deletionErrors';
import { retryWhileUnavailable, type ServerTarget } from '../../server/withApi';
import { planRestore } from '../plan/planRestore';
import type { EmptyOriginal, PlannedStream, PlannedUpload, RestoreRequest } from '../plan/restorePlan';
import { uploadStreams } from '../upload/uploadStreams';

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
 * @returns The next steps of the restore, such as setting a limit back.
 */
export async function rollBackStream(
  request: RollbackRequest,
  source: string,
  stream: string,
  { upload, removeLeftover }: FailedUpload,
  cancelableContext: OperationContext,
): Promise<string[]> {
  const ctx = withoutCancellation(cancelableContext);
  const restoreRequest = buildRollbackRequest(request, source, stream);
  const { safetyFolder } = request;
  const uploadRequest = { ...restoreRequest, ...(safetyFolder !== undefined && { safetyFolder }) };
  let unfinishedUpload = upload;
  const attempt = async () => {
    if (unfinishedUpload !== undefined) await removeLeftover(unfinishedUpload);
    unfinishedUpload = undefined;
    const plan = await planRestore(restoreRequest, ctx);
    const [result] = (await uploadStreams(uploadRequest, { ...plan, server: request.server ?? plan.server }, ctx))
      .streams;
    if (result?.outcome === 'restored') return result.nextSteps ?? [];
    if (result?.leftBehind !== 'nothing') unfinishedUpload = plan.streams[0]?.upload;
    const { code = 'internal', message = `Stream ${stream} was not restored.` } = result?.error ?? {};
    throw new BackupError(code, message, result?.error);
  };
  // A cluster can assign each attempt to a crashed server until it reports that server offline.
  const deadline = performance.now() + (request.serverAwayMs ?? offlineDetectionTimeoutMs);
  return await retry(() => retryWhileUnavailable(request, `Stream ${stream} will be rolled back`, ctx.emit, attempt), {
    delayMs: 0,
    shouldRetry: (error) =>
      unfinishedUpload !== undefined && toBackupError(error).code === 'timeout' && performance.now() < deadline,
  });
}

/** Creates a deleted empty stream again, with its durable consumers. Like {@link rollBackStream}, ignores cancellation. */
export async function recreateEmptyStream(
  target: ServerTarget,
  { fingerprint, consumers }: EmptyOriginal,
  ctx: OperationContext,
): Promise<void> {
  const { config } = fingerprint.info;
  await retryWhileUnavailable(target, `Stream ${config.name} will be rolled back`, ctx.emit, () =>
    // Creating a stream during a restore endangers a standalone server as much as deleting one.
    withDeleteLock(target, config.name, withoutCancellation(ctx), async (api) => {
      await api.createStream(withoutServerMetadata(config));
      for (const consumer of consumers) await api.createConsumer(config.name, withoutServerMetadata(consumer));
    }),
  );
}

/** Returns a request that restores a stream from its safety backup without overrides. */
export function buildRollbackRequest(
  { settings, parallel }: RollbackRequest,
  source: string,
  stream: string,
): RestoreRequest {
  const options = { settings, parallel, askServer: false, followsDeletion: true };
  return { ...options, source, streams: [stream], existing: 'fail', overrides: {}, confirmedDeletions: [stream] };
}
