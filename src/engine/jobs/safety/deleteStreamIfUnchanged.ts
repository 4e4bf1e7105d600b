import { BackupError, toBackupError } from '../../errors';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { type Emit } from '../../progress';
import { neverAborted, throwIfAborted } from '../../util/async/abort';
import type { OperationContext } from '../run/operationContext';
import { findAssignedStream, leaderlessStreamError } from '../server/findAssignedStream';
import { omitStreamFromIdentity } from '../server/knownServer';
import { ServerLock } from '../server/serverLock';
import { retryWhileUnavailable, withApi, type ServerTarget } from '../server/withApi';
import { DeletionPendingError, DeletionUnknownError } from './deletionErrors';
import type { IntakePause } from './intakePause';
import { isStreamUnchanged, readFingerprint, type StreamFingerprint } from './streamFingerprint';

interface CheckedDeletion {
  target: ServerTarget;
  before: StreamFingerprint;
  pause: IntakePause;
  assertOwner: (api: JetStreamApi) => Promise<void>;
}

/**
 * Blocks publishers with `pause`, unless it has already started, then deletes the stream if it still
 * matches `before`. The caller holds the server lock, and must restore the subjects of a stream that is not deleted.
 *
 * @returns False if the stream has changed.
 * @throws BackupError if the stream still exists, or {@link DeletionUnknownError} if that is unknown. Never throws once
 * the deletion is confirmed.
 */
export async function deleteStreamIfUnchanged(
  api: JetStreamApi,
  { target, before, pause, assertOwner }: CheckedDeletion,
  ctx: OperationContext,
): Promise<boolean> {
  const { name } = before.info.config;
  // Replacing the subjects sends the entire configuration, which would undo any change made since the backup.
  if (!(await isStreamUnchanged(api, before.info, await api.streamInfo(name), pause.config))) return false;
  throwIfAborted(ctx.signal, `Deleting stream ${name}`);
  await pause.start(api);
  const currentFingerprint = await readFingerprint(api, name);
  // A replica without a leader may report an old sequence.
  const leaderlessError = leaderlessStreamError(currentFingerprint.info);
  if (leaderlessError !== undefined) throw leaderlessError;
  if (currentFingerprint.consumers !== before.consumers) return false;
  if (!(await isStreamUnchanged(api, before.info, currentFingerprint.info, pause.config))) return false;
  throwIfAborted(ctx.signal, `Deleting stream ${name}`);
  await assertOwner(api);
  await deleteStream(api, target, name, ctx.emit);
  return true;
}

/**
 * Runs `work` like `withApi`. On a standalone server, holds the lock that keeps other processes on this machine
 * from restoring a stream concurrently.
 */
export async function withDeleteLock<T>(
  target: ServerTarget,
  stream: string,
  ctx: OperationContext,
  work: (api: JetStreamApi) => Promise<T>,
): Promise<T> {
  return await withApi(target, ctx.signal, (api) =>
    new ServerLock(api, ctx).runLocked(
      `Deleting stream ${stream}`,
      () => undefined,
      () => work(api),
    ),
  );
}

/**
 * Deletes a stream. A request that gets no reply may still have taken effect, so the server is then polled, even after
 * cancellation.
 *
 * @throws BackupError if the stream still exists, or {@link DeletionUnknownError} if that is unknown.
 */
export async function deleteStream(api: JetStreamApi, target: ServerTarget, stream: string, emit: Emit): Promise<void> {
  try {
    await api.deleteStream(stream);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (!(await checkStreamExists(withoutStreamIdentity(target, stream), stream, emit))) return;
    const isPending = api.clustered && (error.code === 'timeout' || error.code === 'connectionLost');
    throw new (isPending ? DeletionPendingError : BackupError)(error.code, error.message, error);
  }
}

/**
 * Returns the target with `stream` excluded from the server identity check, because the stream may have been deleted.
 */
export function withoutStreamIdentity<T extends ServerTarget>(target: T, stream: string): T {
  return target.server === undefined ? target : { ...target, server: omitStreamFromIdentity(target.server, stream) };
}

async function checkStreamExists(target: ServerTarget, stream: string, emit: Emit): Promise<boolean> {
  const checkExists = () =>
    withApi(target, neverAborted, async (api) => (await findAssignedStream(api, stream)) !== undefined);
  try {
    return await retryWhileUnavailable(target, `The deletion of stream ${stream} will be checked`, emit, checkExists);
  } catch (thrown) {
    const { code, message } = toBackupError(thrown);
    const text = `Could not determine whether stream ${stream} was deleted. Check it when the server is back. ${message}`;
    throw new DeletionUnknownError(code, text, { cause: thrown });
  }
}
