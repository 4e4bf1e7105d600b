import { isPartial } from '../../backupSet/manifest/manifest';
import { inspectSource } from '../../backupSet/read/inspectSource';
import type { SourceStream } from '../../backupSet/read/source';
import { BackupError } from '../../errors';
import type { Bucket } from '../../model';
import type { BucketArchive, BucketServer, BucketTask } from '../../transfer/threads/bucketTasks';
import type { TransferResult, VerifyTask } from '../../transfer/threads/transferTasks';
import type { WriteOutput } from '../../transfer/threads/workerPool';
import { bucketOf, streamNameOf } from '../../util/bucketNames';
import { joinNames } from '../../util/text/format';
import type { OperationContext } from '../run/operationContext';
import { buildVerifyTask } from '../sets/verify/archiveStatistics';
import type { OpenedBackup } from '../source/openBackup';
import type { BackedUpBucket, BucketPlace, LiveBucket } from './bucketRequests';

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

/**
 * Finds the archive of a bucket in a backup, and downloads it if it is remote.
 *
 * @throws BackupError as {@link findBucketStream}, or an error of the download
 */
export async function findBucketArchive(
  { source, bucket }: BackedUpBucket,
  run: OperationContext & { open: (source: string) => OpenedBackup },
): Promise<BucketArchive<VerifyTask>> {
  const backup = run.open(source);
  return await fetchBucketArchive(backup, await findBucketStream(backup, bucket, run), run);
}

/** Returns the archive of a bucket's stream in the form that a worker reads. Downloads it if it is remote. */
export async function fetchBucketArchive(
  backup: OpenedBackup,
  stream: SourceStream,
  ctx: OperationContext,
): Promise<BucketArchive<VerifyTask>> {
  const archives = await backup.fetch([stream], ctx);
  return { source: backup.path, archive: buildVerifyTask(archives.toLocal(stream)) };
}

/**
 * Finds the stream of a bucket in a backup, and warns if the backup is known to be incomplete.
 *
 * @throws BackupError `streamNotFound`, or as `inspectSource`
 */
export async function findBucketStream(
  backup: OpenedBackup,
  bucket: Bucket,
  { emit, signal }: OperationContext,
): Promise<SourceStream> {
  const source = backup.path;
  const stream = streamNameOf(bucket);
  const found = (await backup.inspect([stream], signal)).streams.find(({ name }) => name === stream);
  if (found?.manifestEntry !== undefined && isPartial(found.manifestEntry)) {
    const text = `The backup of bucket ${bucket.name} in ${source} is incomplete, so entries may be missing from it.`;
    emit({ kind: 'message', level: 'warning', text, affectsResult: true });
  }
  if (found !== undefined) return found;
  const text = `${source} contains no data of bucket ${bucket.name} (stream ${stream}). Choose another backup.`;
  throw new BackupError('streamNotFound', text);
}

/**
 * Finds a bucket in a backup by its name, or else by the name of its stream.
 *
 * @throws BackupError `streamNotFound`; `invalidOption` if a KV bucket and an object store both have the name
 */
export async function findBucketByName(source: string, name: string, signal: AbortSignal): Promise<Bucket> {
  const { streams } = await inspectSource(source, signal);
  return selectBucket(
    streams.map((stream) => stream.name),
    name,
    source,
  );
}

/**
 * Selects a bucket among the streams of a backup or a location, which is `source`.
 *
 * @throws BackupError as {@link findBucketByName}
 */
export function selectBucket(streams: Iterable<string>, name: string, source: string): Bucket {
  const buckets = [...streams].flatMap((stream) => bucketOf(stream) ?? []);
  const [named, other] = buckets.filter((bucket) => bucket.name === name);
  if (other !== undefined) {
    const text = `${source} has both a KV bucket and an object store named ${name}. Specify KV_${name} or OBJ_${name}.`;
    throw new BackupError('invalidOption', text, { option: 'bucket' });
  }
  const found = named ?? buckets.find((bucket) => streamNameOf(bucket) === name);
  if (found !== undefined) return found;
  const names = buckets.map((bucket) => bucket.name);
  const advice = names.length === 0 ? 'It has no buckets. Choose another backup.' : `Its buckets: ${joinNames(names)}.`;
  throw new BackupError('streamNotFound', `${source} contains no data of bucket ${name}. ${advice}`);
}
