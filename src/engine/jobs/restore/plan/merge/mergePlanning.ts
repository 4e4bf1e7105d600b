import type { SourceStream } from '../../../../backupSet/read/source';
import { subjectsOverlap } from '../../../../config/names/subjects';
import type { Bucket, StreamConfig } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import type { BucketResultsByKind } from '../../../../transfer/threads/bucketTasks';
import type { TransferResult, TransferTask } from '../../../../transfer/threads/transferTasks';
import type { WorkerPool } from '../../../../transfer/threads/workerPool';
import { bucketOf, bucketSubjectsOf } from '../../../../util/bucketNames';
import { fetchBucketArchive } from '../../../entries/bucketRun';
import { maxSmallStreamBytes } from '../../../run/inFlightLimiter';
import { reportProgress, type OperationContext } from '../../../run/operationContext';
import { RunMeter } from '../../../run/runMeter';
import { chainBytesOf } from '../../../source/fetchArchives';
import type { OpenedBackup } from '../../../source/openBackup';
import { isSmallSource } from '../../rewrite/rewriteArchive';
import type { PlannedMerge, RestoreRequest } from '../restorePlan';

/** The plan that a merge is a part of. */
export interface MergePlanning {
  request: RestoreRequest;
  /** The backup to merge. It must be in use, and it owns the merged archives. */
  backup: OpenedBackup;
  pool: WorkerPool;
  api: JetStreamApi;
  /** The result of `readFollowerEnds`. */
  followerEnds: ReadonlyMap<string, bigint>;
  /** The names of the streams that have followers, on the server or in the backup. */
  followed: ReadonlySet<string>;
  /** Time at which the existing streams were listed, in milliseconds since the Unix epoch. */
  plannedAt: number;
  /** Temporary backups of existing streams, by name. A stream without one is backed up separately. */
  snapshots?: ReadonlyMap<string, SourceStream>;
}

/** Returns whether both sides of a merge are small. */
export function isSmallMerge(source: SourceStream, liveBytes: number): boolean {
  return isSmallSource(source) && liveBytes <= maxSmallStreamBytes;
}

/** Runs a task for one stream of a backup, and reports its progress. */
export async function runMergeTask<Task extends TransferTask>(
  pool: WorkerPool,
  task: Task,
  source: SourceStream,
  ctx: OperationContext,
): Promise<TransferResult<Task>> {
  const meter = new RunMeter('verify', [[source.name, chainBytesOf(source)]]);
  return await pool.run(task, (progress) => reportProgress(ctx, meter.report(progress)), ctx.signal);
}

/** Plans the entries that a bucket lacks. Call it while `backup` is in use. */
export async function findMissingEntries(
  { settings, filter = {}, repairs }: Pick<RestoreRequest, 'settings' | 'filter' | 'repairs'>,
  { backup, pool }: Pick<MergePlanning, 'backup' | 'pool'>,
  { source, live }: Pick<PlannedMerge, 'source' | 'live'>,
  bucket: Bucket,
  ctx: OperationContext,
): Promise<BucketResultsByKind['planBucketMerge']> {
  const { name: stream, config } = source;
  const from = await fetchBucketArchive(backup, source, ctx);
  const server = { settings, force: false };
  const { loss, mismatch, cautions = [] } = repairs?.get(stream) ?? {};
  // A standby that was restored from a V1 archive has the creation time of the backup too.
  const mayBeStandby = mismatch !== undefined || cautions.some(({ kind }) => kind === 'otherServer');
  const isRewound = loss !== undefined && !mayBeStandby && live.created === source.manifestEntry?.sample?.['created'];
  return await runMergeTask(
    pool,
    { kind: 'planBucketMerge', stream, bucket, from, server, config, filter, isRewound },
    source,
    ctx,
  );
}

/** Returns the bucket that a stream holds. A stream that is only named like one is merged like any other. */
export function findBucket({ name, subjects = [] }: StreamConfig): Bucket | undefined {
  const bucket = bucketOf(name);
  const own = bucket === undefined ? [] : bucketSubjectsOf(bucket);
  return subjects.some((subject) => own.some((each) => subjectsOverlap(subject, each))) ? bucket : undefined;
}
