import { createPlaceholderSubjectError } from '../../../config/names/pausedSubject';
import type { ConnectionSettings } from '../../../model';
import { neverAborted } from '../../../util/async/abort';
import { closeOperation, listPausedStreams, readInterruptedOperation } from '../../journal/findOperations';
import { withApi } from '../../server/withApi';

/**
 * Removes the record of an interrupted operation without changing the server. Succeeds even if the stream cannot be
 * queried, because the server or the user's access to it may no longer exist.
 *
 * @param settings Undefined if the operation's context no longer exists.
 * @throws BackupError if the operation is still running, or if the stream still has the placeholder subject that blocks
 * publishers.
 */
export async function dismissOperation(folder: string, settings: ConnectionSettings | undefined): Promise<void> {
  const operation = await readInterruptedOperation(folder);
  const { stream } = operation;
  const paused = listPausedStreams(operation);
  if (settings !== undefined && paused.length > 0) {
    const live = await withApi({ settings }, neverAborted, (api) => api.findStream(stream)).catch(() => undefined);
    if (paused.some(({ pausedSubject }) => live?.config.subjects?.includes(pausedSubject)))
      throw createPlaceholderSubjectError(stream);
  }
  await closeOperation(operation);
}
