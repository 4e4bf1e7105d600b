import type { ConsumerPosition, SequencePair } from '../../model';
import { VarintReader } from '../bytes/varint';
import { StateWriter } from './stateWriter';

/** Size of the magic and version bytes, which are copied unchanged. */
const headSize = 2;

/**
 * A list of messages in a consumer state. Each entry is an offset from the ack floor, followed by `more` further
 * numbers.
 */
interface Entries {
  at: number;
  count: number;
  more: number;
}

/** A truncated consumer state, never larger than the original. Servers ignore any bytes that follow it. */
export interface TruncatedConsumerState {
  bytes: Uint8Array;
  position: ConsumerPosition;
}

/**
 * Removes all references to messages after `lastSeq` from a consumer's `o.dat`. Servers up to 2.14 snapshot consumers
 * after the messages, so the consumers of an active stream may have delivered messages that the archive does not
 * contain. If restored unchanged, each consumer would skip that many newly published messages (measured on 2.9.10 and
 * 2.14.9).
 *
 * @param bytes The `o.dat` that `position` was parsed from.
 */
export function consumerStateUpTo(
  bytes: Uint8Array,
  position: ConsumerPosition,
  lastSeq: bigint,
): TruncatedConsumerState {
  const { ackFloor, delivered, ackPending } = position;
  const reader = new VarintReader().at(bytes, headSize, bytes.length);
  for (let i = 0; i < 5; i++) reader.read();
  const timeAt = reader.position;
  if (ackPending > 0) reader.read();
  const isFirstVersion = bytes[1] === 1;
  const pending = { at: reader.position, count: ackPending, more: isFirstVersion ? 1 : 2 };
  const keep = (entries: Entries, write?: (seq: bigint, from: number, to: number) => void): number => {
    let kept = 0;
    reader.at(bytes, entries.at, bytes.length);
    for (let i = 0; i < entries.count; i++) {
      reader.read();
      const seq = BigInt.asUintN(64, ackFloor.stream + reader.bigint);
      const from = reader.position;
      for (let number = 0; number < entries.more; number++) reader.read();
      if (seq > lastSeq) continue;
      kept++;
      write?.(seq, from, reader.position);
    }
    return kept;
  };
  const stillPending = keep(pending);
  reader.read();
  const redeliveredEntries = { at: reader.position, count: position.redelivered, more: 1 };
  const stillRedelivered = keep(redeliveredEntries);

  const write = (floor: SequencePair): TruncatedConsumerState => {
    const out = new StateWriter(bytes);
    const entry = (seq: bigint, from: number, to: number) => {
      out.number(BigInt.asUintN(64, seq - floor.stream));
      out.copy(from, to);
    };
    out.copy(0, headSize);
    // Version 1 stores the delivered sequences relative to the ack floor.
    const relativeTo = (number: bigint, base: bigint) => (isFirstVersion && base > 1n ? number - (base - 1n) : number);
    for (const number of [floor.consumer, floor.stream]) out.number(number);
    out.number(relativeTo(delivered.consumer, floor.consumer));
    out.number(relativeTo(lastSeq, floor.stream));
    out.number(BigInt(stillPending));
    if (stillPending > 0) out.copy(timeAt, pending.at);
    keep(pending, entry);
    out.number(BigInt(stillRedelivered));
    keep(redeliveredEntries, entry);
    const cut = { delivered: { consumer: delivered.consumer, stream: lastSeq }, ackFloor: floor };
    return { bytes: out.written(), position: { ...cut, ackPending: stillPending, redelivered: stillRedelivered } };
  };
  // The server advances the ack floor once no acknowledgments are pending.
  const settled = ackPending > 0 && stillPending === 0 && stillRedelivered === 0;
  const moved = settled ? write({ consumer: delivered.consumer, stream: lastSeq }) : undefined;
  if (moved !== undefined && moved.bytes.length <= bytes.length) return moved;
  return write({ ...ackFloor, stream: ackFloor.stream < lastSeq ? ackFloor.stream : lastSeq });
}
