import { createChangeObservations } from '../../catalog/recordObservations';
import { toPlainError, type ErrorCode } from '../../errors';
import type { StreamInfo } from '../../model';
import type { RemovedFrom, RemoveResult } from '../../results/runResults';
import { throwIfAborted } from '../../util/async/abort';
import { backUpAndDelete } from '../restore/replace/backUpAndDelete';
import type { OperationContext } from '../run/operationContext';
import { recordStreamChanges, type SafetyBackupRequest } from '../safety/createSafetyBackup';
import { withoutStreamIdentity, deleteStream, withDeleteLock } from '../safety/deleteStreamIfUnchanged';
import { DeletionUnknownError } from '../safety/deletionErrors';
import { SafeDeletion } from '../safety/safeDeletion';
import { assertSameStream, identifyServer, type KnownServer } from '../server/knownServer';
import { withApi } from '../server/withApi';
import { removeWithinStream, type InStreamRemoval } from './removeWithinStream';

/** The data to delete: an entire stream, its messages, a single message, or a consumer. */
export type Removal = { kind: 'stream' } | InStreamRemoval;

export interface RemoveRequest extends SafetyBackupRequest {
  streams: string[];
  removal: Removal;
  /**
   * Whether to create a verified backup of each stream first. If the backup fails, nothing is deleted from that stream.
   */
  backUpFirst: boolean;
}

/**
 * Deletes streams, or data in them, one stream at a time. Keeps messages that arrive after the safety backup, and keeps
 * a stream that changes during every backup attempt. A failure in one stream does not stop the others.
 */
export async function removeFromStreams(request: RemoveRequest, ctx: OperationContext): Promise<RemoveResult> {
  const startTime = performance.now();
  const streams: RemovedFrom[] = [];
  let target = request;
  for (const name of request.streams) {
    const result = await removeFromStream(target, name, ctx);
    streams.push(result);
    if (request.removal.kind === 'stream' && result.outcome === 'removed') target = withoutStreamIdentity(target, name);
  }
  return { streams, seconds: (performance.now() - startTime) / 1000 };
}

async function removeFromStream(request: RemoveRequest, name: string, ctx: OperationContext): Promise<RemovedFrom> {
  const { removal, backUpFirst } = request;
  let saved: { savedIn?: string } = {};
  let deletion: SafeDeletion | undefined;
  const recordDeletion = (server: KnownServer, original: StreamInfo | undefined) =>
    recordStreamChanges(request, { server }, createChangeObservations(name, original));
  try {
    throwIfAborted(ctx.signal, `Deleting from stream ${name}`);
    if (removal.kind !== 'stream') {
      const onSaved = (savedIn: string) => (saved = { savedIn });
      const removed = await removeWithinStream({ ...request, removal }, name, onSaved, ctx);
      return { name, outcome: 'removed', ...removed, ...saved };
    }
    if (!backUpFirst) {
      await withDeleteLock(request, name, ctx, async (api) => {
        // This request also prevents a nonexistent stream from being reported as deleted.
        const info = await api.streamInfo(name);
        if (request.server !== undefined) assertSameStream(request.server, info);
        await deleteStream(api, request, name, ctx.emit);
        await recordDeletion(identifyServer(api, []), info);
      });
      return { name, outcome: 'removed' };
    }
    const server =
      request.server ??
      (await withApi(request, ctx.signal, async (api) => identifyServer(api, [await api.streamInfo(name)])));
    deletion = new SafeDeletion({ ...request, server }, name, 'delete', ctx);
    await backUpAndDelete(deletion);
    await deletion.end();
    await recordDeletion(server, deletion.original);
    return { name, outcome: 'removed', ...deletion.report };
  } catch (thrown) {
    const isOutcomeKnown = !(thrown instanceof DeletionUnknownError);
    const plainError = toPlainError(thrown);
    const error = isOutcomeKnown
      ? { ...plainError, message: `${plainError.message} ${describeNothingDeleted(name, plainError.code)}` }
      : plainError;
    ctx.emit({ kind: 'message', level: 'error', text: error.message });
    const outcome = !isOutcomeKnown ? 'unknown' : error.code === 'cancelled' ? 'cancelled' : 'failed';
    return { name, outcome, error, ...saved, ...deletion?.report };
  }
}

/**
 * Returns a note that nothing was deleted. If the stream cannot be backed up, suggests deleting it without a backup.
 */
function describeNothingDeleted(stream: string, code: ErrorCode): string {
  if (code === 'streamNotFound') return 'Nothing was deleted.';
  const advice = code === 'notSupported' ? ' If you do not need the data, delete it without a backup.' : '';
  return `Nothing was deleted from ${stream}.${advice}`;
}
