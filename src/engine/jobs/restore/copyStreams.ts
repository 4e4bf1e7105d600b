import type { ConnectionSettings } from '../../model';
import type { RestoreResult } from '../../results/runResults';
import { backup } from '../backup/backup';
import type { OperationContext } from '../run/operationContext';
import { buildNotCopiedResults } from './notCopiedResults';
import { planRestore } from './plan/planRestore';
import { discardRestorePlan, type RestorePlan } from './plan/restorePlan';
import type { ReplaceRequest } from './replace/replaceStream';
import { restore } from './restore';
import { consumeTemporaryBackup, temporaryBackupOptions } from './temporaryBackup';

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
