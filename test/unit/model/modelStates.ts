import type { StreamBackupResult } from '../../../src/engine/results/runResults';
import { createLedger, recordDelivery, type Ledger } from '../../model/ledger';
import type { ObservedConsumer, ObservedMessage, ObservedStream } from '../../model/observedStream';
import type { StreamBackupStates } from '../../model/streamBackupStates';

const hourMs = 3_600_000;

/** Builds a message that is one hour old when its stream is read. */
export function buildMessage(seq: number, data = 'AA=='): ObservedMessage {
  return { seq, subject: 'S.a', time: '2020-01-01T00:00:00Z', data };
}

/** Builds a stream with these messages and the last sequence 5. */
export function buildStream(
  sequences: readonly number[] = [1, 2, 3, 4, 5],
  config: ObservedStream['config'] = {},
  consumer?: ObservedConsumer,
): ObservedStream {
  return {
    config: { name: 'S', ...config },
    firstSeq: sequences[0] ?? 6,
    lastSeq: 5,
    messages: new Map(sequences.map((seq) => [seq, buildMessage(seq)])),
    consumers: new Map(consumer && [[consumer.name, consumer]]),
    at: Date.parse(buildMessage(1).time) + hourMs,
  };
}

/** Builds a consumer that has delivered the messages up to 4, of which 3 and 4 are pending. */
export function buildConsumer(changes: Partial<ObservedConsumer> = {}): ObservedConsumer {
  return {
    name: 'C',
    config: {},
    delivered: buildPosition(4),
    ack_floor: buildPosition(1),
    num_ack_pending: 2,
    num_redelivered: 0,
    num_pending: 1,
    ...changes,
  };
}

export function buildPosition(seq: number, consumerSeq = seq): ObservedConsumer['delivered'] {
  return { consumer_seq: consumerSeq, stream_seq: seq };
}

/** Builds the ledger that belongs to the default stream and consumer. */
export function buildLedger(changes: Partial<Ledger> = {}): Ledger {
  const ledger = createLedger();
  for (const seq of [1, 2, 3, 4, 5]) ledger.published.set(seq, 'AA==');
  for (const seq of [1, 2, 3, 4]) recordDelivery(ledger, buildConsumer(), seq, seq <= 2 ? '+ACK' : '');
  return { ...ledger, ...changes };
}

/** Builds the states of a successful backup of an idle stream. */
export function buildBackup(
  before: ObservedStream,
  result: Partial<StreamBackupResult> = {},
  changes: Partial<StreamBackupStates> = {},
): StreamBackupStates {
  return {
    before,
    after: before,
    inUse: false,
    isIncremental: false,
    ledger: buildLedger(),
    unrecordedRemovals: [],
    result: {
      name: 'S',
      outcome: 'backedUp',
      format: 'v1',
      messages: before.messages.size,
      bytes: 0,
      archiveBytes: 0,
      uncompressedBytes: 0,
      chunks: 1,
      verified: true,
      compared: 'equal',
      missingConsumers: [],
      ...result,
    },
    ...changes,
  };
}
