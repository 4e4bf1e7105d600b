import type { Bucket } from '../../model';
import type { BucketArchive, BucketServer, BucketTask } from '../../transfer/threads/bucketTasks';
import type { TransferResult, VerifyTask } from '../../transfer/threads/transferTasks';
import type { WriteOutput } from '../../transfer/threads/workerPool';
import { streamNameOf } from '../../util/bucketNames';
import type { OperationContext } from '../run/operationContext';
import type { OpenedBackup } from '../source/openBackup';
import type { BucketPlace, LiveBucket } from './bucketRequests';
import { findBucketArchive } from './findBucketArchive';

/** One operation of a `BucketClient`. */
export interface BucketRun extends OperationContext {
  /** Runs a task in the client's worker, and reports its progress. */
  runTask: <T extends BucketTask<VerifyTask>>(task: T, write?: WriteOutput) => Promise<TransferResult<T>>;
  /** Returns the handle of the backup that the operation reads. */
  open: (source: string) => OpenedBackup;
}

/** Returns the fields that every task for a bucket has. */
export function taskBaseOf(bucket: Bucket): { bucket: Bucket; stream: string } {
  return { bucket, stream: streamNameOf(bucket) };
}

export function serverOf({ settings, force = false }: LiveBucket): BucketServer {
  return { settings, force };
}

/** Converts a location to the form that a worker reads. */
export async function resolveLocation(
  location: BucketPlace,
  run: BucketRun,
): Promise<BucketServer | BucketArchive<VerifyTask>> {
  return 'source' in location ? await findBucketArchive(location, run) : serverOf(location);
}
