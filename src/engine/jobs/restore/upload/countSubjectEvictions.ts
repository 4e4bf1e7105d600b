import { isBackupError } from '../../../errors';
import type { SequenceRange, StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { canReadMessages } from '../../../nats/api/leafNodeLimits';
import { orDenial } from '../../../nats/api/orDenial';
import { readNextRawMessage } from '../../../nats/messages/storedMessages';
import { inParallel } from '../../../util/async/inParallel';
import { archivePathOf, type PlannedUpload } from '../plan/restorePlan';
import type { RunRemovalsTask } from './countConsumedMessages';

const maxInspectedMessages = 256;

/**
 * Returns an upper bound for the messages that `max_msgs_per_subject` has removed because new ones have arrived. A new message evicts
 * only one of its own subject. One whose subject is unknown may have evicted any message.
 *
 * @param present The sequences of the stream's messages.
 */
export async function countSubjectEvictions(
  api: JetStreamApi,
  upload: PlannedUpload,
  info: StreamInfo,
  present: SequenceRange[],
  runTask: RunRemovalsTask,
): Promise<number> {
  const { config, source, summary } = upload;
  const newCount = Number(info.state.lastSeq - summary.lastSeq);
  const length = (await canReadMessages(api, info)) ? Math.min(newCount, maxInspectedMessages) : 0;
  const sequences = Array.from({ length }, (_, index) => info.state.lastSeq - BigInt(index));
  const found = await inParallel(sequences, maxConcurrentApiRequests, async (seq) => {
    const message = await orDenial(readNextRawMessage(api.connection, config.name, seq, '>'));
    return !isBackupError(message) && message?.seq === seq ? message.subject : [];
  });
  const subjects = found.flat();
  if (subjects.length === 0) return newCount;
  // The worker counts the missing messages of these subjects as it would for the consumer of a work queue.
  const reader = { name: '', subjects: [...new Set(subjects)], savedSeq: 0, reachedSeq: Number(summary.lastSeq) };
  const { finished } = await runTask({
    kind: 'queueRemovals',
    archivePath: archivePathOf(upload),
    stream: source.name,
    anyStream: true,
    isWorkQueue: true,
    readers: [{ ...reader, deliveries: Infinity, acknowledgments: Infinity }],
    present,
  });
  return Math.min(newCount, finished + newCount - subjects.length);
}
