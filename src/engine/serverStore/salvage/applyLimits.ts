import type { ArchivedConsumer } from '../../archive/bytes/consumerState';
import { SequenceSet } from '../../archive/bytes/sequenceSet';
import { indexByFilter } from '../../archive/messages/indexByFilter';
import { forEachMessage, type MessageRecord, type MessageSource } from '../../archive/messages/messageSource';
import { storedSizeOf } from '../../archive/v1/messageBlock';
import { filterSubjectsOf } from '../../config/fields/consumerSettings';
import type { StreamConfig } from '../../model';

/** Number of subjects above which limits are not applied, so that memory stays bounded. */
const maxCountedSubjects = 2_000_000;

/** The limits of a stream. Each is Infinity if there is none. */
export type StreamLimits = Record<'max_msgs' | 'max_bytes' | 'max_msgs_per_subject' | 'max_age', number>;

export function limitsOf(config: StreamConfig | undefined): StreamLimits {
  const read = (field: keyof StreamLimits) => (Number(config?.[field]) > 0 ? Number(config?.[field]) : Infinity);
  return {
    max_msgs: read('max_msgs'),
    max_bytes: read('max_bytes'),
    max_msgs_per_subject: read('max_msgs_per_subject'),
    max_age: read('max_age'),
  };
}

/**
 * Removes the messages that the stream's limits had removed. A server writes no tombstone for those.
 *
 * @param messages The messages whose sequences are in `kept`.
 */
export async function applyLimits(messages: MessageSource, kept: SequenceSet, limits: StreamLimits): Promise<void> {
  if (limits.max_msgs_per_subject < Infinity) {
    const counts = new Map<string, number>();
    const add = ({ subjectKey }: MessageRecord, change: number) => {
      const count = counts.get(subjectKey) ?? 0;
      counts.set(subjectKey, count + change);
      return count;
    };
    await forEachMessage(messages(), (message) => counts.size < maxCountedSubjects && add(message, 1));
    // The server that restores the stream applies the limits too.
    if (counts.size >= maxCountedSubjects) return;
    await removeMessages(messages, kept, (message) => add(message, -1) > limits.max_msgs_per_subject);
  }
  let count = kept.size;
  let bytes = 0;
  if (limits.max_bytes < Infinity) await forEachMessage(messages(), (message) => (bytes += storedSizeOf(message)));
  const isExceeded = () => count > limits.max_msgs || bytes > limits.max_bytes;
  if (!isExceeded()) return;
  await removeMessages(messages, kept, (message) => {
    if (!isExceeded()) return false;
    count -= 1;
    bytes -= storedSizeOf(message);
    return true;
  });
}

/** Removes the messages of a work queue that their consumer has acknowledged. Server 2.9 writes no tombstone for those. */
export async function removeAcknowledged(
  messages: MessageSource,
  kept: SequenceSet,
  consumers: readonly ArchivedConsumer[],
): Promise<void> {
  // A message that has used up its deliveries looks acknowledged, but stays in the stream.
  const workers = consumers
    .filter(({ config }) => !(Number(config['max_deliver']) > 0))
    .map(({ config, state }) => ({
      config,
      delivered: state.delivered.stream,
      pending: new Set(state.pending.map(({ seq }) => seq)),
    }));
  if (workers.length === 0) return;
  const findWorkers = indexByFilter(workers, ({ config }) => filterSubjectsOf(config));
  await removeMessages(messages, kept, (message) =>
    findWorkers(message).some(({ delivered, pending }) => message.seq <= delivered && !pending.has(message.seq)),
  );
}

async function removeMessages(
  messages: MessageSource,
  kept: SequenceSet,
  isRemoved: (message: MessageRecord) => boolean,
): Promise<void> {
  const removed = new SequenceSet();
  await forEachMessage(messages(), (message) => isRemoved(message) && removed.add(message.seqHigh, message.seqLow));
  kept.deleteAll(removed);
}
