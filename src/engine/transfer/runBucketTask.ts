import type { Bucket } from '../model';
import { JetStreamApi } from '../nats/api/jetstreamApi';
import { connectOrShare } from '../nats/connection/connectOrShare';
import { ArchivedBucket } from './entries/archivedBucket';
import { compareBucket } from './entries/compareBucket';
import { listEntries } from './entries/listEntries';
import { matchEntries } from './entries/matchEntries';
import { listRevisions, readEntry } from './entries/readEntry';
import { unpackRequests } from './entries/restore/packedEntries';
import { planBucketMerge } from './entries/restore/planBucketMerge';
import { planEntries } from './entries/restore/planEntries';
import { restoreEntries } from './entries/restore/restoreEntries';
import { WritableBucket } from './entries/restore/writableBucket';
import { ServerBucket } from './entries/serverBucket';
import type { TaskContext } from './entries/taskContext';
import type { BucketArchive, BucketServer, BucketTask } from './threads/bucketTasks';
import type { TransferResult, VerifyTask } from './threads/transferTasks';

type Task = BucketTask<VerifyTask>;

/** Runs a bucket task in the calling worker thread. A task that needs a server has its own connection. */
export async function runBucketTask(task: Task, context: TaskContext): Promise<TransferResult<Task>> {
  const { bucket } = task;
  if (task.kind === 'listEntries') {
    return await withSource(task, context, async (source) => {
      const isInexact = source instanceof ArchivedBucket && !source.archive.index.exact;
      return { ...(await listEntries(source, task.query)), ...(isInexact && { mayHaveRemoved: true as const }) };
    });
  }
  if (task.kind === 'matchEntries')
    return await matchEntries(await openBackedUpBucket(bucket, task.from, context), task.pattern);
  if (task.kind === 'readEntry') return await withSource(task, context, (source) => readEntry(source, task, context));
  if (task.kind === 'listRevisions')
    return await withSource(task, context, (source) => listRevisions(source, task.name));
  if (task.kind === 'compareBucket') {
    const backup = await openBackedUpBucket(bucket, task.from, context);
    return await withSource({ ...task, from: task.to }, context, (other) =>
      compareBucket(backup, other, task, context),
    );
  }
  if (task.kind === 'planBucketMerge') {
    const backup = await openBackedUpBucket(bucket, task.from, context);
    return await withServer(task, task.server, context, async (server) =>
      planBucketMerge(backup, await WritableBucket.open(server, task.server.force), task, context),
    );
  }
  const backup = task.from && (await openBackedUpBucket(bucket, task.from, context));
  return await withServer<TransferResult<Task>>(task, task.server, context, async (server) => {
    const target = await WritableBucket.open(server, task.server.force);
    return await (task.kind === 'planEntries'
      ? planEntries(backup ?? server, target, unpackRequests(task.entries), context)
      : restoreEntries(backup ?? server, target, task, context));
  });
}

async function withSource<T>(
  task: Pick<Task, 'kind' | 'bucket'> & { from: BucketServer | BucketArchive<VerifyTask> },
  context: TaskContext,
  body: (source: ArchivedBucket | ServerBucket) => Promise<T>,
): Promise<T> {
  const { bucket, from } = task;
  if ('archive' in from) return await body(await openBackedUpBucket(bucket, from, context));
  return await withServer(task, from, context, async (server) => await body(await server.withStoredSubjects()));
}

async function openBackedUpBucket(bucket: Bucket, from: BucketArchive<VerifyTask>, context: TaskContext) {
  return await ArchivedBucket.open(bucket, from.source, await context.openArchive(from.archive));
}

async function withServer<T>(
  { kind, bucket }: Pick<Task, 'kind' | 'bucket'>,
  { settings, force }: BucketServer,
  { signal }: TaskContext,
  body: (server: ServerBucket) => Promise<T>,
): Promise<T> {
  // A canceled restore still needs the connection, to confirm its last write and to purge its chunks.
  const outlivesAbort = kind === 'restoreEntries';
  const connection = await connectOrShare(settings, { purpose: 'transfer', signal, outlivesAbort });
  try {
    return await body(await ServerBucket.open(await JetStreamApi.open(connection), bucket, force));
  } finally {
    await connection.close();
  }
}
