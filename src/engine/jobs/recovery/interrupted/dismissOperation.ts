import { dirname } from 'node:path';
import { createPlaceholderSubjectError, isClosedUpload } from '../../../config/names/pausedSubject';
import { BackupError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { throwIfAborted } from '../../../util/async/abort';
import { fenceNameOf } from '../../../util/fenceName';
import { closeOperation, listPausedStreams, readUnfinishedOperation } from '../../journal/findOperations';
import { inProgressError } from '../../journal/takeover';
import type { OperationContext } from '../../run/operationContext';
import { belongsTo, guardsUpload } from '../../journal/fenceState';
import { isUnreachable, readAvailability } from '../../server/streamAvailability';
import { withApi } from '../../server/withApi';
import { awaitAbandonedOperation, findAvailableFence, takeOverOperation } from './abandonedOperation';

interface DismissRequest {
  /** Absolute path of the operation's folder. */
  folder: string;
  /** Undefined if the operation's context no longer exists. */
  settings: ConnectionSettings | undefined;
}

/**
 * Removes the record and the fence of an interrupted operation, without changing its stream. Succeeds even if the stream
 * cannot be queried, because the server or the user's access to it may no longer exist.
 *
 * @returns A warning if a fence may remain.
 * @throws BackupError if the operation is still running, or if it has left the stream paused or half uploaded.
 */
export async function dismissOperation({ folder, settings }: DismissRequest, ctx: OperationContext): Promise<string[]> {
  const operation = await readUnfinishedOperation(folder);
  const { stream, kind } = operation;
  const read = (api: JetStreamApi) =>
    Promise.all([readAvailability(api, stream), findAvailableFence(api, stream, ctx.signal)]);
  const found = settings && (await withApi({ settings }, ctx.signal, read).catch(() => undefined));
  throwIfAborted(ctx.signal, `Dismissing the operation on stream ${stream}`);
  if (settings === undefined || found === undefined) {
    if (operation.isRunning) throw inProgressError(stream);
    await closeOperation(operation);
    const text = `The server could not be checked. If it has the stream ${fenceNameOf(stream)}, delete that with the NATS CLI, because it blocks the subjects of ${stream}.`;
    return kind === 'replace' || kind === 'merge' ? [text] : [];
  }
  const [live, fence] = found;
  const { subjects = [] } = 'info' in live ? live.info.config : {};
  if (listPausedStreams(operation).some(({ pausedSubject }) => subjects.includes(pausedSubject)))
    throw createPlaceholderSubjectError(stream);
  if ('info' in live ? isClosedUpload(live.info) : isUnreachable(live) && guardsUpload(fence)) {
    const text = `Cannot dismiss: stream ${stream} is an upload that may be incomplete, and it rejects publishers. Resolve the operation, or delete the stream first.`;
    throw new BackupError('notSupported', text, {
      steps: [{ kind: 'resolve', stream, resolution: 'finish', location: dirname(dirname(folder)) }],
    });
  }
  if (operation.isRunning || (fence !== undefined && belongsTo(fence, operation))) {
    const { heartbeat } = await withApi({ settings }, ctx.signal, (api) =>
      awaitAbandonedOperation(api, operation, ctx),
    );
    const warning = await (await takeOverOperation({ settings }, operation, heartbeat, ctx))?.remove();
    if (warning !== undefined) throw new BackupError('serverError', warning.text);
  }
  await closeOperation(operation);
  return [];
}
