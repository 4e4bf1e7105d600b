import { BackupError, toPlainError, type PlainError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import type { BackupResult, RestoreResult, StreamRestoreResult } from '../../results/runResults';
import { backup } from '../backup/backup';
import { temporaryBackupOptions } from '../backup/backupRequest';
import type { OperationContext } from '../run/operationContext';
import { planRestore } from './plan/planRestore';
import {
  createNotRestoredResult,
  createRejectedStream,
  discardRestorePlan,
  type RestorePlan,
} from './plan/restorePlan';
import type { ReplaceRequest } from './replace/replaceStream';
import { restore } from './restore';
import { consumeTemporaryBackup } from './temporaryBackup';

/** A copy into the context of `settings`. The temporary backup is written to `safetyFolder`. */
export interface CopyStreamsRequest extends Omit<ReplaceRequest, 'source' | 'streams' | 'existing' | 'plannedEarlier'> {
  /** Connection to the account that has the streams. */
  from: ConnectionSettings;
  streams: string[];
  /** Action if the target stream exists. See `RestoreRequest.existing`. */
  existing: 'fail' | 'replace' | 'replace-empty';
  /** Inspects the plan and throws to prevent it from being applied. */
  checkPlan?: (plan: RestorePlan) => void;
  /** Runs the plan, for a caller that first shows it to the user. Default: `restore`. */
  runPlan?: typeof restore;
}

/**
 * Copies streams through a temporary, verified backup. Streams that cannot be backed up appear in the result like streams
 * that fail later.
 *
 * @throws BackupError if the backup or the restore cannot start.
 */
export async function copyStreams(
  { from, checkPlan, runPlan = restore, ...request }: CopyStreamsRequest,
  ctx: OperationContext,
): Promise<RestoreResult> {
  const startTime = performance.now();
  const { streams, safetyFolder: backupFolder, parallel, toolVersion } = request;
  const backupRequest = { settings: from, streams, backupFolder, parallel, toolVersion };
  const saved = await backup({ ...backupRequest, ...temporaryBackupOptions }, ctx);
  return await consumeTemporaryBackup(saved, async () => {
    const { directory } = saved;
    const results = buildNotCopiedResults(from.context, { directory, streams: saved.streams });
    const notCopied = new Set(results.map(({ name }) => name));
    const toRestore = saved.streams.map(({ name }) => name).filter((name) => !notCopied.has(name));
    if (directory !== undefined && toRestore.length > 0) {
      const restoreRequest = { ...request, source: directory, streams: toRestore };
      const plan = await planRestore(restoreRequest, ctx);
      try {
        checkPlan?.(plan);
      } catch (error) {
        await discardRestorePlan(plan);
        throw error;
      }
      results.unshift(...(await runPlan(restoreRequest, plan, ctx)).streams);
    }
    return { streams: results, seconds: (performance.now() - startTime) / 1000 };
  });
}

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
