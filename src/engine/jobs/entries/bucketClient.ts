import type { Writable } from 'node:stream';
import { BackupError, toBackupError } from '../../errors';
import type { Bucket } from '../../model';
import type { TransferProgress } from '../../progress';
import {
  maxEntryBytesInMemory,
  type BucketComparison,
  type BucketEntry,
  type EntryHistory,
  type EntryPage,
  type EntryQuery,
  type EntryRestoreResult,
  type EntrySelector,
  type EntryValue,
  type ReadEntry,
} from '../../results/bucketResults';
import type { WriteOutput } from '../../transfer/threads/workerPool';
import { writeToStream } from '../../util/async/writeToStream';
import { IdleWorkerPool } from '../messages/idleWorkerPool';
import { reportProgress, type OperationContext } from '../run/operationContext';
import { RunMeter } from '../run/runMeter';
import type {
  BackedUpBucket,
  BucketPlace,
  CompareBucketRequest,
  EntryHistoryRequest,
  EntryRestoreOptions,
  EntryRestorePlan,
  EntryRestoreRequest,
  LazyEntryRestorePlan,
  LazyEntryRestoreResult,
  LiveBucket,
  MatchingEntries,
} from './bucketRequests';
import { findBucketArchive, resolveLocation, serverOf, taskBaseOf, type BucketRun } from './bucketRun';
import { planEntryRestore, runEntryRestore } from './entryRestore';
import { findMatchingEntries } from './findMatchingEntries';
import { readEntryHistory } from './readEntryHistory';
import { RevisionCache } from './revisionCache';

const defaultMaxDifferences = 10_000;

/**
 * Lists, reads, compares and restores the keys and objects of buckets. It keeps a worker with the indexes of recently
 * used archives, so create one instance and dispose of it at the end. The first use of an archive takes as long as
 * verifying it, and nothing is read from a damaged archive. Only `restore` changes or creates anything on a server.
 *
 * Every operation can throw `cancelled`, `streamNotFound` for a missing bucket, the verification error of the backup,
 * a connection error, or `notSupported` with the option `force` if a reply could close a leaf node connection.
 */
export class BucketClient {
  /** A large young generation would keep the chunks of an object in memory for longer. */
  private readonly workers = { kv: new IdleWorkerPool('large'), object: new IdleWorkerPool('small') };
  private readonly revisions = new RevisionCache();

  /** Lists one page of keys or objects. */
  list(location: BucketPlace, query: EntryQuery, ctx: OperationContext): Promise<EntryPage> {
    return this.start(location, ctx, async (run) => {
      const from = await resolveLocation(location, run);
      return await run.runTask({ kind: 'listEntries', ...taskBaseOf(location.bucket), from, query });
    });
  }

  /**
   * Finds the keys or objects of a backup by names and patterns, in which `*` matches any text. A name is returned even
   * if the backup lacks it, so that a plan reports the reason.
   *
   * @throws BackupError `entryNotFound` if a pattern matches no entry
   */
  findMatching(
    location: BackedUpBucket,
    selection: readonly string[],
    ctx: OperationContext,
  ): Promise<MatchingEntries> {
    return this.start(location, ctx, (run) => findMatchingEntries(location, selection, run));
  }

  /**
   * Reads a value or object into memory.
   *
   * @throws BackupError `entryNotFound` if it is missing or deleted; `objectDamaged`; `limitExceeded` above
   * {@link maxEntryBytesInMemory}
   */
  read(location: BucketPlace, entry: EntrySelector, ctx: OperationContext): Promise<EntryValue> {
    return this.start(location, ctx, async (run) => {
      const parts: Uint8Array[] = [];
      const write = (bytes: Uint8Array) => Promise.resolve(void parts.push(bytes));
      const result = await readFollowingLinks(location, entry, { write, maxBytes: maxEntryBytesInMemory }, run);
      return { ...result, value: Buffer.concat(parts) };
    });
  }

  /**
   * Writes a value or object to a file. An existing file is replaced only after the content has been checked.
   *
   * @throws BackupError `entryNotFound`, `objectDamaged`, `fileAccess`, `diskFull`
   */
  save(location: BucketPlace, entry: EntrySelector, path: string, ctx: OperationContext): Promise<ReadEntry> {
    return this.start(location, ctx, (run) => readFollowingLinks(location, entry, { path }, run));
  }

  /**
   * Writes a value or object to a stream, which is left open. After an error, the bytes written so far are not valid.
   *
   * @throws BackupError `entryNotFound`, `objectDamaged`, `fileAccess`
   */
  pipe(location: BucketPlace, entry: EntrySelector, output: Writable, ctx: OperationContext): Promise<ReadEntry> {
    const write = (bytes: Uint8Array) => writeToStream(output, bytes);
    return this.start(location, ctx, (run) => readFollowingLinks(location, entry, { write }, run));
  }

  /** Lists the revisions of a key or object in one backup, or in all backups of a context. */
  readHistory(request: EntryHistoryRequest, ctx: OperationContext): Promise<EntryHistory> {
    return this.start(request, ctx, (run) => readEntryHistory(request, this.revisions, run));
  }

  /** Lists the revisions of a key or object that a server still has, oldest first. */
  listLiveRevisions(location: LiveBucket, name: string, ctx: OperationContext): Promise<BucketEntry[]> {
    const task = { ...taskBaseOf(location.bucket), from: serverOf(location), name };
    return this.start(location, ctx, (run) => run.runTask({ kind: 'listRevisions', ...task }));
  }

  /** Compares a bucket's backup with the server. */
  compare(request: CompareBucketRequest, ctx: OperationContext): Promise<BucketComparison> {
    const { bucket, filter = '', limit = defaultMaxDifferences } = request;
    return this.start(request, ctx, async (run) => {
      const sides = { from: await findBucketArchive(request, run), to: serverOf(request) };
      return await run.runTask({ kind: 'compareBucket', ...taskBaseOf(bucket), ...sides, filter, limit });
    });
  }

  /** Compares two backups of a bucket. In the result, `other` takes the place of the server. */
  compareBackups(
    location: BackedUpBucket,
    other: string,
    limit: number,
    ctx: OperationContext,
  ): Promise<BucketComparison> {
    const { bucket } = location;
    return this.start(location, ctx, (run) =>
      run.open(other).use(async () => {
        const from = await findBucketArchive(location, run);
        const to = await findBucketArchive({ bucket, source: other }, run);
        return await run.runTask({ kind: 'compareBucket', ...taskBaseOf(bucket), from, to, limit });
      }),
    );
  }

  /**
   * Plans the restore of keys or objects. Changes nothing.
   *
   * @throws BackupError `notSupported` if the bucket is sealed, is a mirror, or accepts no writes for another reason
   */
  async planRestore(request: EntryRestoreRequest, ctx: OperationContext): Promise<EntryRestorePlan> {
    const plan = await this.planLazyRestore(request, ctx);
    return { ...plan, entries: [...plan.entries] };
  }

  /** Works like {@link planRestore}, but keeps the plan's entries packed. */
  planLazyRestore(request: EntryRestoreRequest, ctx: OperationContext): Promise<LazyEntryRestorePlan> {
    return this.start(request, ctx, (run) => planEntryRestore(request, run));
  }

  /**
   * Saves the values that a plan overwrites, then writes each entry that has not changed since the plan.
   *
   * @throws BackupError only if nothing was written, for example `readOnlyContext`, or `changedMeanwhile` for another
   * server or a fresh bucket
   */
  async restore(
    plan: LazyEntryRestorePlan,
    options: EntryRestoreOptions,
    ctx: OperationContext,
  ): Promise<EntryRestoreResult> {
    const result = await this.restoreLazily(plan, options, ctx);
    return { ...result, entries: [...result.entries] };
  }

  /** Works like {@link restore}, but keeps the result's entries packed. */
  restoreLazily(
    plan: LazyEntryRestorePlan,
    options: EntryRestoreOptions,
    ctx: OperationContext,
  ): Promise<LazyEntryRestoreResult> {
    return this.start(plan.request, ctx, (run) => runEntryRestore(plan, options, run));
  }

  /** Stops the workers. The next operation starts a new one. */
  async dispose(): Promise<void> {
    await Promise.all(Object.values(this.workers).map((each) => each.dispose()));
  }

  private async start<Result>(
    { bucket, source }: { bucket: Bucket; source?: string | undefined },
    ctx: OperationContext,
    body: (run: BucketRun) => Promise<Result>,
  ): Promise<Result> {
    const workers = this.workers[bucket.kind];
    const runTask: BucketRun['runTask'] = (task, write) => {
      const meter = new RunMeter('read', [[task.stream, 0]]);
      const report = (progress: TransferProgress) => reportProgress(ctx, meter.report(progress));
      return workers.use(ctx, (pool) => pool.run(task, report, ctx.signal, undefined, write));
    };
    const run = () => body({ ...ctx, runTask, open: (path) => workers.open(path) });
    return await (source === undefined ? run() : workers.open(source).use(run));
  }
}

/** Maximum length of a chain of links. Clients link only to objects, but an object can later be replaced by a link. */
const maxLinks = 8;

/** The destination of a value: a file, or a function. */
type Destination = { path: string } | { write: WriteOutput; maxBytes?: number };

/**
 * Reads a value or object. A link's target is read from the same backup or server.
 *
 * @throws BackupError of the task; `notSupported` for a link to a whole bucket; `objectDamaged` for a cycle of links
 */
async function readFollowingLinks(
  location: BucketPlace,
  selector: EntrySelector,
  destination: Destination,
  run: BucketRun,
): Promise<ReadEntry> {
  const { write, ...options } = { write: undefined, ...destination };
  const read = async (at: BucketPlace, entry: EntrySelector) => {
    const from = await resolveLocation(at, run);
    return await run.runTask({ kind: 'readEntry', ...taskBaseOf(at.bucket), from, entry, ...options }, write);
  };
  const entry = await read(location, selector);
  const description = `Object ${JSON.stringify(entry.name)}`;
  let target: BucketEntry = entry;
  for (let links = 1; target.link !== undefined; links += 1) {
    const { bucket, name } = target.link;
    if (name === undefined) {
      const text = `${description} is a link to the whole bucket ${bucket}, so it has no content. Choose an object in that bucket.`;
      throw new BackupError('notSupported', text);
    }
    if (links > maxLinks)
      throw new BackupError('objectDamaged', `${description} is a link that leads only to other links.`);
    target = await read({ ...location, bucket: { kind: 'object', name: bucket } }, { name }).catch(
      (thrown: unknown) => {
        const error = toBackupError(thrown);
        const text = `${description} is a link to ${JSON.stringify(name)} in bucket ${bucket}. ${error.message}`;
        throw new BackupError(error.code, text, error);
      },
    );
  }
  return target === entry ? { entry } : { entry, target };
}
