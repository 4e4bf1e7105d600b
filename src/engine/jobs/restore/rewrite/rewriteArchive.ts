import { tmpdir } from 'node:os';
import type { SourceStream } from '../../../backupSet/read/source';
import { readFreeDiskBytes } from '../../../disk/freeSpace';
import type { TemporaryEntry } from '../../../disk/temporary/temporaryFolder';
import { BackupError } from '../../../errors';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import type { TransferProgress } from '../../../progress';
import type { ArchiveChanges, RewriteTaskResult } from '../../../transfer/threads/rewriteTask';
import type { WorkerPool } from '../../../transfer/threads/workerPool';
import { maxSmallStreamBytes } from '../../run/inFlightLimiter';
import { buildVerifyTask } from '../../sets/verify/archiveStatistics';
import { chainBytesOf } from '../../source/fetchArchives';
import type { OpenedBackup } from '../../source/openBackup';
import { findStoredBucket } from './renameBucket';

/** A temporary copy of an archive with the changes that a restore needs. */
export interface RewrittenArchive extends RewriteTaskResult, TemporaryEntry {
  changes: ArchiveChanges;
}

interface RewriteRun {
  backup: OpenedBackup;
  pool: WorkerPool;
  onProgress: (progress: TransferProgress) => void;
  signal: AbortSignal;
}

/**
 * Verifies a stream's archive and writes a changed copy, which the backup's handle owns. A server aborts a restore after
 * five seconds without data, so a filter cannot run during the upload.
 *
 * @param sent The configuration that the restore will send.
 * @throws BackupError if the archive is damaged or the copy cannot be written.
 */
export async function rewriteArchive(
  source: SourceStream,
  changes: ArchiveChanges,
  sent: StreamConfig,
  { backup, pool, onProgress, signal }: RewriteRun,
): Promise<RewrittenArchive> {
  const { name, config, state } = source;
  const original = { ...buildVerifyTask(source), ...(config && { config }), ...(state && { state }) };
  const file = await backup.createTemporaryFile(`write a temporary copy of stream ${name}`);
  try {
    const omittedConsumers = source.missingConsumers.map((each) => each.name);
    const bucketKind = findStoredBucket(config ?? { name })?.kind;
    const task = {
      ...original,
      kind: 'rewrite' as const,
      sent,
      changes,
      bucketKind,
      omittedConsumers,
      path: file.path,
      isSmall: isSmallSource(source),
    };
    return { ...(await pool.run(task, onProgress, signal)), changes, ...file };
  } catch (error) {
    await file.remove();
    throw error;
  }
}

/** Returns whether a stream and its archives are small. A small archive can hold a large stream that compresses well. */
export function isSmallSource(source: SourceStream): boolean {
  return Math.max(chainBytesOf(source), Number(source.state?.['bytes'] ?? Infinity)) <= maxSmallStreamBytes;
}

/**
 * Checks that a copy which a restore can do without leaves room for the stream, because the server may share the disk.
 *
 * @throws BackupError `diskFull`
 */
export async function assertRoomForCopy({ archiveBytes }: ArchiveSummary): Promise<void> {
  if ((await readFreeDiskBytes(tmpdir())) < 2 * archiveBytes)
    throw new BackupError('diskFull', `${tmpdir()} has too little free space.`);
}
