import { BackupError, toPlainError, type PlainError } from '../../errors';
import type { BackupResult, StreamRestoreResult } from '../../results/runResults';
import { createNotRestoredResult, createRejectedStream } from './plan/restorePlan';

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
    if (error !== undefined) return createFailedResult(name, error);
    if (outcome !== 'backedUp') {
      const text = `Stream ${name} in ${from} was not copied because its messages cannot be backed up.`;
      return createFailedResult(name, toPlainError(new BackupError('notSupported', text)));
    }
    if (directory !== undefined) return [];
    return createFailedResult(name, toPlainError(new BackupError('cancelled', `Copying stream ${name} was canceled.`)));
  });
}

function createFailedResult(name: string, error: PlainError): StreamRestoreResult {
  const result = createNotRestoredResult(createRejectedStream(name, new BackupError(error.code, error.message)));
  return { ...result, outcome: error.code === 'cancelled' ? 'cancelled' : 'failed', error };
}
