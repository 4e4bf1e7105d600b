import type { SourceStream } from '../../../backupSet/read/source';
import { isCancelled, toBackupError, type BackupError } from '../../../errors';
import type { RunProgress } from '../../../progress';
import type { VerifyTaskResult } from '../../../transfer/threads/transferTasks';
import type { WorkerPool } from '../../../transfer/threads/workerPool';
import { withOverrides } from '../../configuration/plan/overrides';
import { RunMeter } from '../../run/runMeter';
import { buildVerifyTask } from '../../verify/archiveStatistics';
import { checkAgainstDeclaredState, checkAgainstFileName } from '../../verify/compareArchive';
import { scheduleVerification } from '../../verify/scheduleVerification';
import { toReadableSource, type PlanEvent, type ReadableSource, type RestoreRequest } from './restorePlan';
import { VerificationLog } from '../../../catalog/verificationLog';
import { recordDamage } from '../../verify/recordVerification';

/** A source stream with its verification result, or the error that prevents restoring it. */
export type SourceVerification =
  { source: ReadableSource; found: VerifyTaskResult } | { name: string; error: BackupError };

/**
 * Verifies each archive to its last record, and counts the messages that the limits of the new configuration would
 * remove.
 *
 * @param pool Worker pool, which the caller must close.
 * @throws BackupError `cancelled`. A problem with an individual stream is reported in its result.
 */
export async function verifySources(
  chosen: SourceStream[],
  request: Pick<RestoreRequest, 'overrides' | 'parallel'>,
  pool: WorkerPool,
  emit: (event: PlanEvent) => void,
  signal: AbortSignal,
): Promise<SourceVerification[]> {
  const meter = new RunMeter(
    'verify',
    chosen.map((source) => [source.name, source.archiveBytes]),
  );
  const verifications = new VerificationLog();
  const reportProgress = (progress: RunProgress) => emit({ kind: 'progress', progress });
  return await scheduleVerification(chosen, request.parallel, async (source, isSmall): Promise<SourceVerification> => {
    const sent = withOverrides(source.config ?? { name: source.name }, request.overrides);
    try {
      const task = { ...buildVerifyTask(source), sent, isSmall };
      return checkVerifiedSource(
        source,
        await pool.run(task, (progress) => reportProgress(meter.report(progress)), signal),
      );
    } catch (error) {
      if (isCancelled(error)) throw error;
      const problem = toBackupError(error);
      await recordDamage(source, problem, verifications);
      return { name: source.name, error: problem };
    } finally {
      reportProgress(meter.end(source.name));
    }
  });
}

/**
 * Checks a verified archive against its file name and declared state. The details of a standalone archive are known
 * only after verification.
 *
 * @throws BackupError `archiveMismatch`, `notABackup`
 */
function checkVerifiedSource(source: SourceStream, found: VerifyTaskResult): SourceVerification {
  checkAgainstFileName(source, found.summary);
  checkAgainstDeclaredState(source.name, source.state ?? {}, found.summary);
  return { source: toReadableSource(source, found.summary), found };
}
