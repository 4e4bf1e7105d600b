/**
 * Finds the sequences of a stream whose gaps the server cannot list, by reading its messages.
 *
 * Below the last sequence, messages only disappear. Every message that the leader delivers after a moment, up to that
 * moment's last sequence, was therefore live at that moment. If their number is the moment's message count, they are
 * exactly its messages.
 *
 * The scan receives the bodies although it does not need them, because a consumer with `headers_only` can crash the server.
 */
import { maxSequenceRanges } from '../../archive/bytes/sequenceRecorder';
import type { SequenceRange, StreamInfo } from '../../model';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { isLongRun } from '../../nats/messages/isLongRun';
import { readStreamMoment, type LiveSequences } from '../../nats/messages/readLiveSequences';
import { TemporaryConsumer } from '../../nats/stream/temporaryConsumer';
import { throwIfAborted } from '../../util/async/abort';
import { appendRange, countSequences } from '../../util/sequenceRanges';
import type { ReadStreamTask } from '../threads/incrementTasks';
import { Declined } from './findAnchor';

/** Maximum number of messages to scan. The consumer that reads the new messages expires if a scan takes 30 seconds. */
const maxScannedMessages = 1_000_000;
/** Maximum size of a stream to scan for an increment. A stream that is read entirely has no snapshot to fall back on. */
const maxScannedBytes = 128 * 1024 * 1024;
/** Maximum attempts to get a consumer on the stream's leader. A cluster chooses one of the replicas at random. */
const maxPlacementAttempts = 30;

interface ScanRequest {
  connection: ServerConnection;
  /** The stream at an earlier moment. */
  previous: StreamInfo;
  /** Sequence from which the messages are scanned first, because they are the most likely to be replaced. */
  recentSeq?: number | undefined;
  /** Called between the moment and the scan. */
  onMoment?: (live: LiveSequences) => Promise<void>;
  signal: AbortSignal;
}

/** A moment, which has no `ranges` if one of its messages was removed before the scan reached it. */
interface ScannedMoment extends LiveSequences {
  /** The sequences that the scan found. */
  found: SequenceRange[];
}

/** Returns whether the sequences of a stream have to be scanned, and can be. */
export function shouldScan({ alwaysScans, parent }: ReadStreamTask, { ranges, state }: LiveSequences): boolean {
  const isPossible = state.messages <= maxScannedMessages && state.lastSeq <= Number.MAX_SAFE_INTEGER;
  const isWorthwhile = parent === undefined || state.bytes <= maxScannedBytes;
  return isPossible && isWorthwhile && (ranges === undefined || alwaysScans);
}

/** @throws Declined; BackupError */
export async function scanSequences(request: ScanRequest): Promise<ScannedMoment> {
  const { connection, previous, recentSeq = 0, onMoment, signal } = request;
  const starts = recentSeq > Math.max(1, Number(previous.state.firstSeq)) ? [recentSeq, 1] : [1];
  const consumers: TemporaryConsumer[] = [];
  try {
    // Create the consumers first, so that the scan follows the moment closely.
    for (const start of starts) consumers.push(await createOnLeader(request, start));
    const live = await readStreamMoment(connection, previous.config.name);
    if (!consumers.every((consumer) => readsLeader(consumer, live)))
      throw new Declined('The leader of the stream changed during the backup.');
    await onMoment?.(live);
    const parts: SequenceRange[][] = [];
    for (const [at, consumer] of consumers.entries()) {
      const last = Math.min(Number(live.state.lastSeq), (starts[at - 1] ?? Infinity) - 1);
      parts.unshift(await readSequences(consumer, starts[at]!, last, signal));
    }
    const found: SequenceRange[] = [];
    for (const [first, last] of parts.flat()) appendRange(found, first, last);
    const missingCount = live.state.messages - countSequences(found);
    // The server cuts off a damaged block that the scan loads, so a second scan would match the reduced count and hide
    // the loss. A snapshot reports it instead. A memory stream has no blocks.
    if (live.config.storage !== 'memory' && isLongRun(missingCount, live.state))
      throw new Declined('Messages vanished during the backup.');
    return { ...live, found, ranges: missingCount === 0 ? found : undefined };
  } finally {
    await Promise.all(consumers.map((consumer) => consumer.delete()));
  }
}

/** A replica that lags still has removed messages, which could make up for missing ones in the count. */
export function readsLeader({ server }: TemporaryConsumer, { cluster }: StreamInfo): boolean {
  return cluster === undefined || cluster.replicas.length === 0 || server === cluster.leader;
}

async function createOnLeader(
  { connection, previous, signal }: ScanRequest,
  start: number,
): Promise<TemporaryConsumer> {
  for (let attempt = 1; attempt <= maxPlacementAttempts; attempt++) {
    throwIfAborted(signal, `The backup of stream ${previous.config.name}`);
    const consumer = await TemporaryConsumer.create(connection, previous.config, start);
    if (readsLeader(consumer, previous)) return consumer;
    await consumer.delete();
  }
  throw new Declined('The cluster placed no temporary consumer on the leader of the stream.');
}

async function readSequences(
  consumer: TemporaryConsumer,
  first: number,
  last: number,
  signal: AbortSignal,
): Promise<SequenceRange[]> {
  const ranges: SequenceRange[] = [];
  for (let next = first; next <= last;) {
    const messages = await consumer.read(signal);
    if (messages.length === 0) break;
    for (const message of messages) {
      const seq = Number(message.seq);
      if (seq < next) throw new Declined(`The temporary consumer delivered the unexpected sequence ${seq}.`);
      if (seq <= last) appendRange(ranges, seq);
      next = seq + 1;
    }
    if (ranges.length > maxSequenceRanges) throw new Declined('The stream has too many gaps between its sequences.');
  }
  return ranges;
}
