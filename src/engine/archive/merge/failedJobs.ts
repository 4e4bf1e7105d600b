/**
 * A failed job is a message that has reached `max_deliver`. It stays in its work queue or interest stream. Once the ack floor has
 * passed it, only its entry in the consumer's `redelivered` map keeps the server from removing it (`needAck`). A purge by
 * subject can clear the entries of other jobs, which the server then removes with or without a restore.
 */
import { filterSubjectsOf } from '../../config/fields/consumerSettings';
import type { ArchiveSummary, ConsumerSnapshot, StreamConfig } from '../../model';
import { maxBigint } from '../../util/bigintBounds';
import type { ArchivedConsumer, ConsumerEntries } from '../bytes/consumerState';
import { indexByFilter } from '../messages/indexByFilter';
import type { MessageBatches, SequenceBounds } from '../messages/messageSource';

type QueueArchive = Pick<ArchiveSummary, 'format' | 'messages' | 'firstSeq' | 'consumers'>;
type QueueConfig = Pick<StreamConfig, 'retention'>;

/** Returns whether a queue's archive can hold a failed job that has its entry, and that an ack floor has reached. */
export function mayHoldMarkedJobs({ retention = 'limits' }: QueueConfig, archive: QueueArchive): boolean {
  if (retention === 'limits' || archive.messages === 0) return false;
  // The entries outlive a limit that has been lifted.
  return archive.consumers.some(
    ({ config, position: { redelivered, ackPending, ackFloor } }) =>
      redelivered > (Number(config['max_deliver']) > 0 ? 0 : ackPending) && ackFloor.stream >= archive.firstSeq,
  );
}

/** Returns whether a server can remove failed jobs if it receives the archive itself instead of a copy. */
export function mayLoseFailedJobs(stream: QueueConfig, archive: QueueArchive): boolean {
  return mayHoldMarkedJobs(stream, archive) || listUnmarkedConsumers(stream, archive).length > 0;
}

/**
 * Returns the consumers of a work queue whose failed jobs may lack their entries. The V2 snapshot of a cluster has neither
 * pending nor redelivered messages (`streamSnapshotV2`). A V1 archive always has the real ones.
 */
function listUnmarkedConsumers({ retention }: QueueConfig, archive: QueueArchive): ConsumerSnapshot[] {
  if (retention !== 'workqueue' || archive.format !== 'v2' || archive.messages === 0) return [];
  return archive.consumers.filter(
    ({ config, position }) =>
      config['ack_policy'] === 'explicit' &&
      Number(config['max_deliver']) > 0 &&
      position.ackPending + position.redelivered === 0 &&
      position.delivered.stream >= archive.firstSeq,
  );
}

/**
 * Returns an archive's consumers with the entries that its snapshot has omitted. A job that was acknowledged during the snapshot
 * cannot be distinguished from a failed one, so it is kept too.
 */
export async function markFailedJobs(
  stream: QueueConfig,
  { summary, consumers }: { summary: QueueArchive; consumers: readonly ArchivedConsumer[] },
  read: (range: SequenceBounds) => MessageBatches,
): Promise<readonly ArchivedConsumer[]> {
  const unmarked = listUnmarkedConsumers(stream, summary);
  if (unmarked.length === 0) return consumers;
  const entries = new Map<string, ConsumerEntries['redelivered']>(unmarked.map(({ name }) => [name, []]));
  const findMatching = indexByFilter(unmarked, ({ config }) => filterSubjectsOf(config));
  const lastSeq = unmarked.reduce((max, { position }) => maxBigint(max, position.delivered.stream), 0n);
  for await (const batch of read({ firstSeq: 0n, lastSeq })) {
    for (const message of batch) {
      const { seq } = message;
      for (const { name, config, position } of findMatching(message))
        if (seq <= position.delivered.stream)
          entries.get(name)?.push({ seq, count: BigInt(Number(config['max_deliver'])) });
    }
  }
  return consumers.map((each) => ({
    ...each,
    state: { ...each.state, redelivered: entries.get(each.name) ?? each.state.redelivered },
  }));
}
