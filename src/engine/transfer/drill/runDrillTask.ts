import type { ArchivedConsumer } from '../../archive/bytes/consumerState';
import type { MessageBatches, MessageRecord } from '../../archive/messages/messageSource';
import { QueueRemovals } from '../../archive/messages/queueRemovals';
import { readMessages } from '../../archive/messages/readSections';
import { createArchiveVerifier } from '../../archive/open';
import { filterSubjectsOf } from '../../config/fields/consumerSettings';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { connectServer } from '../../nats/connection/connect';
import { bucketOf, entryNounOf } from '../../util/bucketNames';
import { ArchivedBucket, type OpenArchive } from '../entries/archivedBucket';
import { findObjectProblem } from '../entries/readObject';
import { readRevisions, toHashedRevision, type HashedRevision } from '../entries/revisions';
import { ServerBucket } from '../entries/serverBucket';
import { trackProgress, type TaskContext } from '../entries/taskContext';
import type { BucketReading, DrillTask, DrillTaskResult } from '../threads/drillTask';
import type { VerifyTask } from '../threads/transferTasks';
import { compareMessages, maxDifferences } from './compareMessages';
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
    return {
      ...comparison,
      bucket: await readBucket(backup, server, missing.count + dropped + unneeded, task.samplesKeys),
    };
  } finally {
    await connection.close();
  }
}

/** Maximum number of messages that are pulled together. Each batch costs a round trip, but a larger one outlives the young generation. */
const batchLength = 1024;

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
  yield* readMessages(index, { canSeek: bytes.canSeek, read }, index.sections, { inPlace: true, batchLength });
}

/** Number of entries that are requested together. */
const batchSize = 2048;
/** Number of keys that suffice to show that lookups work, because every message has already been compared. */
const sampleSize = 10_000;

/**
 * Looks up the keys or objects of a backup by name, as a client would, and checks each object against its digest.
 *
 * @param removedMessages Number of the archive's messages that the server lacks. That many entries may differ, because
 * the comparison of the messages already reports them.
 */
async function readBucket(
  backup: ArchivedBucket,
  server: ServerBucket,
  removedMessages: number,
  samplesKeys: boolean,
): Promise<BucketReading> {
  const result: BucketReading = { entries: 0, differences: [], damagedObjects: [] };
  let differing = 0;
  const addDifference = ({ entry }: HashedRevision, expected: string, actual: string) => {
    const what = `the ${entryNounOf(backup.bucket)} with revision ${entry.revision}`;
    if (++differing > removedMessages && result.differences.length < maxDifferences)
      result.differences.push({ kind: 'content', what, expected, actual });
  };
  const check = async (saved: HashedRevision, live: HashedRevision | undefined) => {
    const { entry, object } = saved;
    if (live?.entry.revision !== entry.revision || live.bodySha256 !== saved.bodySha256)
      return addDifference(saved, 'the latest revision', live ? `revision ${live.entry.revision}` : 'missing');
    if (entry.state !== 'present') return;
    result.entries += 1;
    const problem = object && (await findObjectProblem(server, object, () => undefined));
    if (object !== undefined && problem !== undefined) {
      if ((await findObjectProblem(backup, object, () => undefined)) === undefined)
        return addDifference(saved, 'intact', problem);
    }
    const damage = problem ?? entry.problem;
    if (damage !== undefined && result.damagedObjects.length < maxDifferences)
      result.damagedObjects.push(`${JSON.stringify(entry.name)}: ${damage}`);
  };
  const batch: HashedRevision[] = [];
  const checkBatch = async () => {
    const requests = batch.map(({ id }) => ({ id }));
    const live = await readRevisions(server, requests);
    for (const saved of batch.splice(0)) await check(saved, live.get(saved.id));
  };
  const { ids } = backup.table;
  const isSampled = samplesKeys && backup.bucket.kind === 'kv' && ids.length > sampleSize;
  if (isSampled) result.sample = { size: sampleSize, total: ids.length };
  const selectSample = () =>
    Array.from({ length: sampleSize }, (_, at) => ({ id: ids[Math.floor((at * ids.length) / sampleSize)]! }));
  for await (const message of isSampled ? backup.readEntries(selectSample()) : backup.readLatest(() => true))
    if (batch.push(toHashedRevision(backup, message)) === batchSize) await checkBatch();
  await checkBatch();
  return result;
}

/**
 * Returns a function that tests whether a stream's retention policy allows a server to remove a message of the archive.
 *
 * @throws BackupError of the archive
 */
async function createRetentionTest(
  { retention, recreatedConsumers }: DrillTask<unknown>,
  archive: OpenArchive,
): Promise<(message: MessageRecord) => boolean> {
  if (retention !== 'workqueue' && retention !== 'interest') return () => false;
  const archived = await readConsumers(archive);
  // The manifest does not record which delivered messages of a recreated consumer are unacknowledged.
  const readers = [...archived, ...recreatedConsumers].map((each) => {
    const savedSeq = Number(('state' in each ? each.state : each.position).delivered.stream);
    const subjects = filterSubjectsOf(each.config);
    return { name: each.name, subjects, savedSeq, reachedSeq: savedSeq, deliveries: 0, acknowledgments: 0 };
  });
  const removals = new QueueRemovals(retention === 'workqueue', readers, archived);
  return (message) => removals.isUnneeded(message);
}

/** Reads the whole archive, because its summary and index lack the sequences of the unacknowledged messages. */
async function readConsumers({ index, bytes }: OpenArchive): Promise<ArchivedConsumer[]> {
  const consumers: ArchivedConsumer[] = [];
  const ignore = () => undefined;
  const verifier = createArchiveVerifier({
    observer: {
      chunk: ignore,
      block: ignore,
      message: ignore,
      subject: ignore,
      kept: ignore,
      consumer: (consumer) => consumers.push(consumer),
    },
  });
  for await (const chunk of bytes.read(0, index.seekPoints.at(-1)?.compressed ?? 0)) verifier.write(chunk);
  verifier.end();
  return consumers;
}
