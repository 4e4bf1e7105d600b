import type { MessageBatches } from '../../archive/messages/messageSource';
import { readMessages } from '../../archive/messages/readSections';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { connectServer } from '../../nats/connection/connect';
import { bucketOf } from '../../util/bucketNames';
import { ArchivedBucket, type OpenArchive } from '../entries/archivedBucket';
import { ServerBucket } from '../entries/serverBucket';
import { trackProgress, type TaskContext } from '../entries/taskContext';
import type { DrillTask, DrillTaskResult } from '../threads/drillTask';
import type { VerifyTask } from '../threads/transferTasks';
import { compareMessages } from './compareMessages';
import { createRetentionTest } from './createRetentionTest';
import { readBucket } from './readBucket';
import { StreamReader } from './streamReader';

/** Compares a restored stream with its archive in the calling worker thread. */
export async function runDrillTask(task: DrillTask<VerifyTask>, context: TaskContext): Promise<DrillTaskResult> {
  const { stream, settings } = task;
  const archive = await context.openArchive(task.archive);
  const isUnneeded = await createRetentionTest(task, archive);
  const connection = await connectServer(settings, { purpose: 'transfer', signal: context.signal });
  try {
    const api = await JetStreamApi.open(connection);
    const reader = await StreamReader.open(api, stream, !task.hasOddMessages);
    const comparison = await compareMessages(readWithProgress(archive, stream, context), reader, task, isUnneeded);
    await reader.close();
    const bucket = bucketOf(stream);
    if (bucket === undefined) return comparison;
    const backup = await ArchivedBucket.open(bucket, task.archive.archivePath, archive);
    // A mirror or a renamed stream stores the subjects of another bucket.
    const server = await (await ServerBucket.open(api, bucket, true)).withStoredSubjects();
    const { missing, dropped, unneeded } = comparison;
    return { ...comparison, bucket: await readBucket(backup, server, missing.count + dropped + unneeded) };
  } finally {
    await connection.close();
  }
}

async function* readWithProgress(
  { index, bytes, size }: OpenArchive,
  stream: string,
  context: TaskContext,
): MessageBatches {
  const advance = trackProgress(context, stream, 'compare', size);
  async function* read(begin: number, end: number): AsyncGenerator<Uint8Array, void> {
    for await (const chunk of bytes.read(begin, end)) {
      yield chunk;
      advance(chunk.length);
    }
  }
  yield* readMessages(index, { canSeek: bytes.canSeek, read }, index.sections, { inPlace: true });
}
