import type { ConsumerPosition, SequencePair } from '../../model';
import { VarintReader } from '../bytes/integers';
import { StateWriter } from './stateWriter';

/** Size of the magic and version bytes, which are copied unchanged. */
const headerSize = 2;

/**
 * Location of the pending or redelivered list in a consumer's `o.dat`. Each entry is a sequence offset from the ack
 * floor, followed by `more` further numbers.
 */
interface StateEntryList {
  at: number;
  count: number;
  more: number;
}

/** A truncated consumer state, never larger than the original. Servers ignore any bytes that follow it. */
interface TruncatedConsumerState {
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
export function truncateConsumerState(
  bytes: Uint8Array,
  position: ConsumerPosition,
  lastSeq: bigint,
): TruncatedConsumerState {
  const { ackFloor, delivered, ackPending } = position;
  const reader = new VarintReader().setInput(bytes, headerSize, bytes.length);
  for (let i = 0; i < 5; i++) reader.read();
  const timestampOffset = reader.position;
  if (ackPending > 0) reader.read();
  const isFirstVersion = bytes[1] === 1;
  const pending = { at: reader.position, count: ackPending, more: isFirstVersion ? 1 : 2 };
  const filterEntries = (entries: StateEntryList, write?: (seq: bigint, from: number, to: number) => void): number => {
    let kept = 0;
    reader.setInput(bytes, entries.at, bytes.length);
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
  const remainingPendingCount = filterEntries(pending);
  reader.read();
  const redeliveredEntries = { at: reader.position, count: position.redelivered, more: 1 };
  const remainingRedeliveredCount = filterEntries(redeliveredEntries);

  const write = (floor: SequencePair): TruncatedConsumerState => {
    const out = new StateWriter(bytes);
    const writeEntry = (seq: bigint, from: number, to: number) => {
      out.writeVarint(BigInt.asUintN(64, seq - floor.stream));
      out.copy(from, to);
    };
    out.copy(0, headerSize);
    // Version 1 stores the delivered sequences relative to the ack floor.
    const relativeTo = (number: bigint, base: bigint) => (isFirstVersion && base > 1n ? number - (base - 1n) : number);
    for (const number of [floor.consumer, floor.stream]) out.writeVarint(number);
    out.writeVarint(relativeTo(delivered.consumer, floor.consumer));
    out.writeVarint(relativeTo(lastSeq, floor.stream));
    out.writeVarint(BigInt(remainingPendingCount));
    if (remainingPendingCount > 0) out.copy(timestampOffset, pending.at);
    filterEntries(pending, writeEntry);
    out.writeVarint(BigInt(remainingRedeliveredCount));
    filterEntries(redeliveredEntries, writeEntry);
    const truncatedPosition = { delivered: { consumer: delivered.consumer, stream: lastSeq }, ackFloor: floor };
    return {
      bytes: out.toBytes(),
      position: { ...truncatedPosition, ackPending: remainingPendingCount, redelivered: remainingRedeliveredCount },
    };
  };
  // The server advances the ack floor once no acknowledgments are pending.
  const isFullyAcknowledged = ackPending > 0 && remainingPendingCount === 0 && remainingRedeliveredCount === 0;
  const stateWithAdvancedFloor = isFullyAcknowledged
    ? write({ consumer: delivered.consumer, stream: lastSeq })
    : undefined;
  if (stateWithAdvancedFloor !== undefined && stateWithAdvancedFloor.bytes.length <= bytes.length)
    return stateWithAdvancedFloor;
  return write({ ...ackFloor, stream: ackFloor.stream < lastSeq ? ackFloor.stream : lastSeq });
}
