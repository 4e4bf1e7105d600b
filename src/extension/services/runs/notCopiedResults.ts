import {
  BackupError,
  toPlainError,
  type BackupResult,
  type PlainError,
  type StreamRestoreResult,
} from '../../../engine';
import { t } from '../../ui/l10n';

/**
 * Returns a failed or canceled restore result for each stream that could not be copied because it was not backed up. A
 * canceled backup keeps no streams, not even those that were complete.
 *
 * @param from The source context.
 */
export function buildNotCopiedResults(
  from: string,
  { directory, streams }: { directory: string | undefined; streams: BackupResult['streams'] },
): StreamRestoreResult[] {
  return streams.flatMap(({ name, outcome, error }) => {
    if (outcome !== 'backedUp' || error !== undefined)
      return [createFailedResult(name, error ?? messagesNotBackedUpError(name, from))];
    return directory === undefined ? [createFailedResult(name, copyCanceledError(name))] : [];
  });
}

function createFailedResult(name: string, error: PlainError): StreamRestoreResult {
  return {
    name,
    restoredAs: name,
    outcome: error.code === 'cancelled' ? 'cancelled' : 'failed',
    expected: { messages: 0, bytes: 0, firstSeq: '0', lastSeq: '0', consumers: 0 },
    compared: 'notCompared',
    notComparedBecause: t('Nothing was restored.'),
    differences: [],
    explained: [],
    leftBehind: 'nothing',
    error,
  };
}

function messagesNotBackedUpError(name: string, from: string): PlainError {
  const message = t('Stream {0} in {1} was not copied because its messages cannot be backed up.', name, from);
  return toPlainError(new BackupError('notSupported', message));
}

function copyCanceledError(name: string): PlainError {
  return toPlainError(new BackupError('cancelled', t('Copying stream {0} was canceled.', name)));
}
