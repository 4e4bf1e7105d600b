import { isDeepStrictEqual } from 'node:util';
import type { SourceStream } from '../../../backupSet/read/source';
import type { DownloadedArchive } from '../../../backupSet/remote/downloadArchive';
import { BackupError, isCancelled, isDamageCode, toBackupError } from '../../../errors';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import type { RunProgress, TransferProgress } from '../../../progress';
import type { ArchiveChanges } from '../../../transfer/threads/rewriteTask';
import type { VerifyTaskResult } from '../../../transfer/threads/transferTasks';
import type { WorkerPool } from '../../../transfer/threads/workerPool';
import { withOverrides } from '../../configuration/plan/overrides';
import type { OperationContext } from '../../run/operationContext';
import { chainBytesOf } from '../../run/remoteArchive';
import { RunMeter } from '../../run/runMeter';
import { buildVerifyTask } from '../../verify/archiveStatistics';
import { checkAgainstDeclaredState, checkAgainstFileName } from '../../verify/compareArchive';
import { scheduleVerification } from '../../verify/scheduleVerification';
import {
  toReadableSource,
  type PlannedUpload,
  type ReadableSource,
  type RestoreRequest,
  type RewrittenUpload,
} from './restorePlan';
import { discardRewrittenArchive, type RewrittenArchive, type RewrittenArchives } from '../rewrite/rewrittenArchives';
import { VerificationLog } from '../../../catalog/verificationLog';
import { recordDamage, recordDecryptedStreams, recordGap } from '../../verify/recordVerification';
import { withDownloads, type Downloads } from '../../run/downloads';

/** A source stream with its verification result, or the error that prevents restoring it. */
export type SourceVerification = VerifiedSource | { name: string; error: BackupError };

export interface VerifiedSource extends Pick<PlannedUpload, 'download'> {
  /** The stream in the backup. With `rewritten`, its `state` is that of the copy. */
  source: ReadableSource;
  /** The archive to upload. */
  found: VerifyTaskResult;
  rewritten?: RewrittenUpload;
}

/** Decides which archives need changes, and writes their copies. */
export interface Rewriting {
  archives: RewrittenArchives;
  /**
   * Returns the changes that a stream's archive needs, or undefined if it can be uploaded as it is.
   *
   * @param summary The archive's summary, if it is already known.
   */
  findChanges(source: SourceStream, summary?: ArchiveSummary): ArchiveChanges | undefined;
}

interface VerificationRun {
  pool: WorkerPool;
  downloads: Downloads;
  reportProgress: (progress: RunProgress) => void;
  signal: AbortSignal;
}

/**
 * Verifies each archive to its last record, and counts the messages that the limits of the new configuration would
 * remove. Remote archives are downloaded and increments are merged first, and their copies are kept for the caller.
 *
 * @param pool Worker pool, which the caller must close.
 * @throws BackupError `cancelled`, `diskFull`, `changedMeanwhile`, or a failure of the store. A problem with an individual stream is reported in its result.
 */
export async function verifySources(
  chosen: SourceStream[],
  request: Pick<RestoreRequest, 'overrides' | 'parallel'>,
  pool: WorkerPool,
  ctx: OperationContext,
  rewriting?: Rewriting,
): Promise<SourceVerification[]> {
  const reportProgress = (progress: RunProgress) => ctx.emit({ kind: 'progress', progress });
  return await withDownloads(ctx, async (downloads) => {
    await downloads.fetch(chosen);
    const verified = await verifyLocalCopies(
      chosen,
      request,
      { pool, downloads, reportProgress, signal: ctx.signal },
      rewriting,
    );
    await recordDecryptedStreams(verified.flatMap((each) => ('error' in each ? [] : each.source)));
    return verified;
  });
}

async function verifyLocalCopies(
  chosen: SourceStream[],
  request: Pick<RestoreRequest, 'overrides' | 'parallel'>,
  { pool, downloads, reportProgress, signal }: VerificationRun,
  rewriting: Rewriting | undefined,
): Promise<SourceVerification[]> {
  const meter = new RunMeter(
    'verify',
    chosen.map((source) => [source.name, chainBytesOf(source)]),
  );
  const verifications = new VerificationLog();
  return await scheduleVerification(chosen, request.parallel, async (source, isSmall): Promise<SourceVerification> => {
    const sent = withOverrides(source.config ?? { name: source.name }, request.overrides);
    const onProgress = (progress: TransferProgress) => reportProgress(meter.report(progress));
    const verify = () => pool.run({ ...buildVerifyTask(downloads.toLocal(source)), sent, isSmall }, onProgress, signal);
    try {
      const copy = downloads.copyOf(source.archivePath);
      // A server's count of a stream's bytes can be off, so a merged archive has its own state.
      const described = copy?.merged === undefined ? source : { ...source, state: copy.merged.state };
      // A rewrite verifies the archive itself.
      const isRewritten = rewriting?.findChanges(source) !== undefined;
      const found = isRewritten ? undefined : (findMergeVerification(copy, sent) ?? (await verify()));
      const changes = rewriting?.findChanges(source, found?.summary);
      if (rewriting === undefined || changes === undefined) {
        const verified = found ?? (await verify());
        await recordGap(source, verified.summary, verifications);
        return {
          source: checkSource(described, verified.summary),
          found: verified,
          ...(copy && { download: { path: copy.path, sha256: copy.sha256 } }),
        };
      }
      const write = (applied: ArchiveChanges) =>
        rewriting.archives
          .write(downloads.toLocal(source), applied, sent, onProgress)
          .catch(async (error: unknown) => await rethrowRewriteError(source, error, verify));
      let archive = await write(changes);
      // Only the copy shows whether the messages that a filter keeps need another format.
      const { format = archive.copy.summary.format } = rewriting.findChanges(source, archive.copy.summary) ?? {};
      if (format !== archive.copy.summary.format) {
        await discardRewrittenArchive(archive);
        archive = await write({ ...changes, format });
      }
      await recordGap(source, archive.original, verifications);
      return toRewrittenSource(described, archive);
    } catch (error) {
      if (isCancelled(error)) throw error;
      const problem = downloads.toRemoteError(error, [source.archivePath ?? source.folder]);
      await recordDamage(source, problem, verifications);
      return { name: source.name, error: problem };
    } finally {
      reportProgress(meter.end(source.name));
    }
  });
}

/** Returns the result of the verification that was part of a merge, if it applies to the configuration to send. */
function findMergeVerification(copy: DownloadedArchive | undefined, sent: StreamConfig): VerifyTaskResult | undefined {
  if (copy?.merged === undefined || !isDeepStrictEqual(copy.merged.sent, sent)) return undefined;
  return { summary: copy.merged.summary, sha256: copy.sha256, identity: copy.identity };
}

/**
 * Checks a verified archive against its file name and declared state. The details of a standalone archive are known
 * only after verification.
 *
 * @throws BackupError `archiveMismatch`, `notABackup`
 */
function checkSource(source: SourceStream, summary: ArchiveSummary): ReadableSource {
  checkAgainstFileName(source, summary);
  checkAgainstDeclaredState(source.name, source.state ?? {}, summary);
  return toReadableSource(source, summary);
}

function toRewrittenSource(source: SourceStream, archive: RewrittenArchive): VerifiedSource {
  const original = checkSource(source, archive.original);
  const rewritten = { ...archive, originalState: original.state };
  return { source: { ...original, state: archive.state }, found: archive.copy, rewritten };
}

/** Reports damage only if the original fails verification, so that a faulty copy never marks a backup as damaged. */
async function rethrowRewriteError(
  source: SourceStream,
  thrown: unknown,
  verify: () => Promise<unknown>,
): Promise<never> {
  const error = toBackupError(thrown);
  if (!isDamageCode(error.code)) throw error;
  await verify();
  const text = `The backup of stream ${source.name} is intact, but its changed copy could not be written. ${error.message}`;
  throw new BackupError('internal', text, { cause: error });
}
