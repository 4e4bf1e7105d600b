import type { QueueReader, RemovalCounts } from '../../../archive/messages/queueRemovals';
import {
  configuredStartSequence,
  filterSubjectsOf,
  inactiveThresholdMsOf,
  isAwaitingFollower,
} from '../../../config/fields/consumerSettings';
import type { ConsumerSnapshot, SequenceRange, StreamState } from '../../../model';
import type { QueueRemovalsTask } from '../../../transfer/threads/transferTasks';
import { maxBigint } from '../../../util/bigintBounds';
import { clipRanges, countSequences } from '../../../util/sequenceRanges';
import { archivePathOf, type PlannedUpload } from '../plan/restorePlan';
import type { QueueRemovalCause } from './messageCauses';

export type RunRemovalsTask = (task: QueueRemovalsTask) => Promise<RemovalCounts>;

/** A restored work queue or interest stream. */
export interface QueueReading {
  state: StreamState;
  /** The sequences of its messages. Undefined if the server cannot list them. */
  ranges: SequenceRange[] | undefined;
  /** Its consumers, read after the state, so that their positions account for every message that has been removed. */
  consumers: readonly ConsumerSnapshot[];
}

const unusedPosition = {
  delivered: { consumer: 0n, stream: 0n },
  ackFloor: { consumer: 0n, stream: 0n },
  ackPending: 0,
  redelivered: 0,
};

/** Returns the number of missing messages that no consumer is still owed. Reads the archive, because only it has their subjects. */
export async function countConsumedMessages(
  upload: PlannedUpload,
  reading: QueueReading,
  runTask: RunRemovalsTask,
): Promise<(QueueRemovalCause & Pick<RemovalCounts, 'unneeded' | 'failed'>) | undefined> {
  const { config, source, summary } = upload;
  const { ranges: present = [], consumers } = reading;
  const isWorkQueue = config.retention === 'workqueue';
  const readers = listReaders(upload, consumers, isWorkQueue);
  const archive = { archivePath: archivePathOf(upload), stream: source.name, anyStream: true };
  // An interest stream that never had consumers needs no message, but its messages are the reason for the restore.
  if (readers.length + summary.consumers.length + source.missingConsumers.length === 0) return undefined;
  const { finished, unneeded, failed, unusedDeliveries } = await runTask({
    kind: 'queueRemovals',
    ...archive,
    isWorkQueue,
    readers,
    present,
  });
  const newerCount = Math.min(unusedDeliveries, countNewerMissing(upload, reading));
  return { unneeded, failed, newerCount, maxRemoved: finished + newerCount, cause: describeCause(readers) };
}

/** Returns an upper bound for the messages that have arrived since the restore and no longer exist. */
export function countNewerMissing(
  { summary }: PlannedUpload,
  { state, ranges = [] }: Pick<QueueReading, 'state' | 'ranges'>,
): number {
  const newCount = Math.max(0, Number(state.lastSeq - summary.lastSeq));
  return newCount - countSequences(clipRanges(ranges, Number(summary.lastSeq) + 1));
}

function describeCause(readers: readonly QueueReader[]): string {
  if (readers.length === 0) return 'its consumers have expired, so none needs the removed messages';
  const isUsed = readers.some(({ deliveries }) => deliveries > 0);
  return isUsed ? 'messages have been consumed since the restore' : 'no consumer needs the removed messages';
}

function listReaders(
  { summary, source }: PlannedUpload,
  consumers: readonly ConsumerSnapshot[],
  isWorkQueue: boolean,
): QueueReader[] {
  const live = new Map(consumers.map((each) => [each.name, each]));
  const recreated = new Set(source.missingConsumers);
  const saved = [...summary.consumers, ...recreated];
  const savedNames = new Set(saved.map(({ name }) => name));
  const hasExpired = ({ name, config }: ConsumerSnapshot) =>
    !live.has(name) && inactiveThresholdMsOf(config) < Infinity;
  // Server 2.15.2 restarts a consumer of a V2 archive at the first message if its ack floor is before that.
  const countsFromZero = (each: ConsumerSnapshot) =>
    recreated.has(each) || (summary.format === 'v2' && each.position.ackFloor.stream < summary.firstSeq - 1n);
  // A new consumer can take the jobs of a work queue. An interest stream may have removed any message before it existed.
  const startOfNew = isWorkQueue ? 0n : summary.lastSeq;
  const newPosition = { ...unusedPosition, delivered: { consumer: 0n, stream: startOfNew } };
  return [
    ...saved
      .filter((each) => !hasExpired(each))
      .map((each) =>
        toReader(each, live.get(each.name) ?? { ...each, position: unusedPosition }, countsFromZero(each)),
      ),
    ...consumers
      .filter(({ name, position }) => !savedNames.has(name) && position.delivered.consumer > 0n)
      .map((each) => toReader({ ...each, position: newPosition }, each, true)),
  ];
}

function toReader(saved: ConsumerSnapshot, live: ConsumerSnapshot, countsFromZero: boolean): QueueReader {
  const { name, config, position: from } = saved;
  const { delivered, ackPending } = live.position;
  const hasRestarted = countsFromZero || delivered.consumer < from.delivered.consumer;
  const deliveries = canPassUncounted(saved, live)
    ? Infinity
    : Number(delivered.consumer - (hasRestarted ? 0n : from.delivered.consumer));
  return {
    name,
    subjects: filterSubjectsOf(config),
    savedSeq: Number(maxBigint(from.delivered.stream, configuredStartSequence(config) - 1n)),
    reachedSeq: Number(delivered.stream),
    deliveries,
    acknowledgments: Math.max(0, deliveries + from.ackPending - ackPending),
  };
}

/** Returns whether a healthy consumer can pass its messages without a delivery that its count still shows. */
function canPassUncounted({ config, position }: ConsumerSnapshot, live: ConsumerSnapshot): boolean {
  // A follower restarts the count whenever it connects.
  if (config['ack_policy'] === 'flow_control') return !isAwaitingFollower(live.config);
  const policy = config['deliver_policy'] ?? 'all';
  // A server applies the deliver policy again if the archive has no position.
  return policy === 'last_per_subject' || (policy === 'by_start_time' && position.delivered.stream === 0n);
}
