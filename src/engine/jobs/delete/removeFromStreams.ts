import { createChangeObservations } from '../../catalog/recordObservations';
import { BackupError, toBackupError, toPlainError, type ErrorCode } from '../../errors';
import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { assertCanReadMessages, canReadMessages } from '../../nats/api/leafNodeLimits';
import { readNextMessage } from '../../nats/messages/storedMessages';
import type { RemovedFrom, RemoveResult } from '../../results/runResults';
import { throwIfAborted } from '../../util/async/abort';
import { stringifyJson } from '../../util/json/losslessJson';
import { backUpAndDelete } from '../restore/replace/backUpAndDelete';
import { assertRollbackPossible } from '../restore/replace/rollback';
import { assertStaysEncrypted } from '../run/assertStaysEncrypted';
import type { OperationContext } from '../run/operationContext';
import { createSafetyBackup, recordStreamChanges, type SafetyBackupRequest } from '../safety/createSafetyBackup';
import { withoutStreamIdentity, deleteStream, withDeleteLock } from '../safety/deleteStreamIfUnchanged';
import { DeletionUnknownError } from '../safety/deletionErrors';
import { SafeDeletion } from '../safety/safeDeletion';
import { assertSameStream, identifyServer, type KnownServer } from '../server/knownServer';
import { withApi } from '../server/withApi';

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
 * Deletes streams, or data in them, one stream at a time. A purge keeps messages that arrive after the safety backup. Keeps
 * a stream that changes during every backup attempt. A failure in one stream does not stop the others.
 *
 * @throws BackupError as {@link assertStaysEncrypted}
 */
export async function removeFromStreams(request: RemoveRequest, ctx: OperationContext): Promise<RemoveResult> {
  const startTime = performance.now();
  const { settings, safetyFolder: location } = request;
  const saved = request.backUpFirst ? request.streams : [];
  await assertStaysEncrypted({ context: settings.context, streams: saved, location, purpose: 'safetyBackup' }, ctx);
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

/** The data to delete from a stream that is itself kept. */
type InStreamRemoval =
  /**
   * A purge of the stream's messages.
   *
   * @param subject Restricts the purge to this subject, which may contain the wildcards `*` and `>`.
   */
  | { kind: 'messages'; subject?: string }
  /**
   * The deletion of a single message.
   *
   * @param time Timestamp of the message that the user saw. A recreated stream has a different message at the same
   * sequence.
   */
  | { kind: 'message'; seq: bigint; time?: string }
  | { kind: 'consumer'; consumer: string };

/** State of the data to delete, read before the backup. */
interface RemovalState {
  info: StreamInfo;
  /** A value that changes if the removal would delete data that the backup may not contain. */
  stamp: string;
}

/** Error codes that mean a request was sent and may have taken effect. */
const noReplyCodes: readonly ErrorCode[] = ['timeout', 'connectionLost', 'cancelled'];

const safetyReasons = { messages: 'purge', message: 'deleteMessage', consumer: 'deleteConsumer' } as const;

/**
 * Deletes messages or a consumer from a stream. If a backup is created first, deletes only data that existed before the
 * backup.
 *
 * @param onSaved Called with the backup's folder.
 * @throws BackupError if nothing was deleted, or {@link DeletionUnknownError} if that is unknown.
 */
async function removeWithinStream(
  request: SafetyBackupRequest & { removal: InStreamRemoval; backUpFirst: boolean },
  stream: string,
  onSaved: (directory: string) => void,
  ctx: OperationContext,
): Promise<{ messages?: number }> {
  const { removal, backUpFirst } = request;
  const before = backUpFirst
    ? await withApi(request, ctx.signal, (api) => readRemovalState(api, stream, removal))
    : undefined;
  if (backUpFirst) {
    const directory = await createSafetyBackup(request, stream, safetyReasons[removal.kind], ctx);
    onSaved(directory);
    await assertRollbackPossible(request, directory, stream, ctx);
  }
  return await withApi(request, ctx.signal, async (api) => {
    const { stamp, info } = await readRemovalState(api, stream, removal);
    if (before !== undefined && stamp !== before.stamp) {
      const text =
        `Stream ${stream} changed during its safety backup, so the backup may not contain the data to be deleted. ` +
        `Stop the clients that change it, then try again.`;
      throw new BackupError('changedMeanwhile', text);
    }
    throwIfAborted(ctx.signal, `Deleting from stream ${stream}`);
    const removed = await sendRemovalRequest(api, stream, removal, before?.info.state.lastSeq).catch(
      (thrown: unknown) => {
        const error = toBackupError(thrown);
        throw noReplyCodes.includes(error.code)
          ? new DeletionUnknownError(error.code, error.message, { cause: error })
          : error;
      },
    );
    const after = removal.kind === 'consumer' ? undefined : await api.streamInfo(stream).catch(() => undefined);
    if (after !== undefined)
      await recordStreamChanges(
        request,
        { server: identifyServer(api, []) },
        createChangeObservations(stream, info, after),
      );
    return removed;
  });
}

/**
 * Reads the current state of the data to delete.
 *
 * @throws BackupError if the stream, consumer or message does not exist.
 */
async function readRemovalState(api: JetStreamApi, stream: string, removal: InStreamRemoval): Promise<RemovalState> {
  const info = await api.streamInfo(stream);
  const { created, state } = info;
  const buildState = (...parts: unknown[]) => ({ info, stamp: stringifyJson([created, ...parts]) });
  if (removal.kind === 'messages') return buildState();
  if (removal.kind === 'consumer') {
    const consumer = await api.findConsumer(stream, removal.consumer);
    if (consumer === undefined) {
      const text = `Stream ${stream} has no consumer ${removal.consumer}.`;
      throw new BackupError('invalidOption', text, { option: 'consumer' });
    }
    // An interest stream also drops the messages that arrive during the backup and that no other consumer needs. It would do the
    // same if they were published after the deletion, so they are no reason to keep the consumer.
    return buildState(consumer.created, consumer.config);
  }
  const { seq, time } = removal;
  if (seq <= state.lastSeq) {
    // Without a time to compare, the message does not have to be read. The server rejects a missing sequence.
    if (time === undefined && !(await canReadMessages(api, info))) return buildState();
    await assertCanReadMessages(api, info);
  }
  const message = seq > state.lastSeq ? undefined : await readNextMessage(api, stream, seq);
  if (message?.seq !== seq) {
    throw new BackupError('invalidOption', `Stream ${stream} has no message ${seq}.`, { option: 'seq' });
  }
  if (time === undefined || time === message.time) return buildState(message.time);
  const text = `Message ${seq} of stream ${stream} is not the one that was shown. Read the messages again.`;
  throw new BackupError('changedMeanwhile', text);
}

/**
 * Sends the purge or delete request.
 *
 * @param lastSeq The highest sequence to purge.
 */
async function sendRemovalRequest(
  api: JetStreamApi,
  stream: string,
  removal: InStreamRemoval,
  lastSeq: bigint | undefined,
): Promise<{ messages?: number }> {
  switch (removal.kind) {
    case 'messages': {
      // nats-server 2.9 purges all messages if the request is to purge those before sequence 1.
      if (lastSeq === 0n) return { messages: 0 };
      const before = lastSeq === undefined ? {} : { before: lastSeq + 1n };
      return { messages: await api.purgeStream(stream, { ...removal, ...before }) };
    }
    case 'consumer':
      await api.deleteConsumer(stream, removal.consumer);
      return {};
    case 'message':
      await api.deleteMessage(stream, removal.seq);
      return { messages: 1 };
  }
}
