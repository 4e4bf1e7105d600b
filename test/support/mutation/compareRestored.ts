import type { JetStreamManager } from 'nats';
import type { ArchiveSummary, SequencePair } from '../../../src/engine/model';

/** Maximum sequence range for which messages are read back individually. */
const maxSequencesToRead = 2000;

/**
 * Compares a restored stream with its archive summary: the counts, the readable messages and the position of each
 * consumer. Returns the difference, or undefined if they match. If the summary is not exact, its message count is an
 * upper bound.
 */
export async function compareRestored(
  jsm: JetStreamManager,
  stream: string,
  summary: ArchiveSummary,
): Promise<string | undefined> {
  const { state } = await jsm.streams.info(stream);
  const { messages, firstSeq, lastSeq, exact } = summary;
  const first = lastSeq === 0n && state.first_seq === 1 ? 0 : state.first_seq;
  if (!exact && state.messages > messages) return `expected at most ${messages} messages, found ${state.messages}`;
  // A server may report a position before the first message as any earlier sequence, so normalize it.
  const formatPosition = (consumer: number, seq: number) => `${consumer}/${Math.max(seq, state.first_seq - 1)}`;
  const expected = [
    ...(exact ? [messages, Number(firstSeq)] : []),
    Number(lastSeq),
    summary.consumers.map((consumer) => formatConsumerPosition(consumer, formatPosition)).sort(),
  ];
  const consumers = (await jsm.consumers.list(stream).next()).map((info) => {
    const formatPair = ({ consumer_seq, stream_seq }: typeof info.delivered) =>
      formatPosition(consumer_seq, stream_seq);
    const pending = formatAckPending(info.config.max_deliver, info.num_ack_pending);
    return `${info.name} ${formatPair(info.delivered)} ${formatPair(info.ack_floor)} ${pending}`;
  });
  const found = [...(exact ? [state.messages, first] : []), state.last_seq, consumers.sort()];
  if (JSON.stringify(expected) !== JSON.stringify(found))
    return `expected ${JSON.stringify(expected)}, found ${JSON.stringify(found)}`;
  if (!exact || state.last_seq - state.first_seq > maxSequencesToRead) return undefined;
  let readableCount = 0;
  for (let seq = state.first_seq; seq <= state.last_seq; seq++) {
    if (await jsm.streams.getMessage(stream, { seq }).then(Boolean, () => false)) readableCount++;
  }
  return readableCount === state.messages
    ? undefined
    : `found ${state.messages} messages, ${readableCount} can be read`;
}

function formatConsumerPosition(
  { name, position, config }: ArchiveSummary['consumers'][number],
  formatPosition: (consumer: number, seq: number) => string,
): string {
  const formatPair = ({ consumer, stream }: SequencePair) => formatPosition(Number(consumer), Number(stream));
  return `${name} ${formatPair(position.delivered)} ${formatPair(position.ackFloor)} ${formatAckPending(config['max_deliver'], position.ackPending)}`;
}

/**
 * Formats the pending ack count for comparison. Returns `some` if the consumer has a delivery limit, because the server
 * does not count messages that reached the limit.
 */
function formatAckPending(maxDeliver: unknown, ackPending: number): string {
  return Number(maxDeliver ?? -1) > 0 ? 'some' : String(ackPending);
}
