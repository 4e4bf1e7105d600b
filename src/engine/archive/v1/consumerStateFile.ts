import type { ConsumerPosition } from '../../model';
import { archiveDamagedError } from '../bytes/archiveErrors';
import type { ConsumerEntries, ConsumerState } from '../bytes/consumerState';
import { encodeVarints, toZigzag, VarintReader } from '../bytes/integers';
import { SequenceSet } from '../bytes/sequenceSet';

const magic = 22;
const flagBit = 1n << 63n;
const second = 1_000_000_000n;

/**
 * Parses a consumer's `o.dat`, version 1 or 2. The file has no checksum, so verification is limited to checking that
 * every number can be parsed and that there are no trailing bytes.
 *
 * @param entries Receives the pending and redelivered messages, which are otherwise only counted.
 * @param onPassedPending Called for each pending message that is not above the ack floor.
 * @throws BackupError `archiveDamaged`
 */
export function readConsumerState(
  bytes: Uint8Array,
  entries?: ConsumerEntries,
  onPassedPending?: (seq: bigint) => void,
): ConsumerPosition {
  const version = bytes[1];
  if (bytes[0] !== magic || (version !== 1 && version !== 2))
    throw archiveDamagedError('it does not start with a consumer state header');
  const reader = new VarintReader().setInput(bytes, 2, bytes.length);
  const skipNumbers = (count: number): void => {
    for (let i = 0; i < count; i++) if (!reader.read()) throw archiveDamagedError('it ends in the middle of a number');
  };
  const readNumber = (): bigint => {
    skipNumbers(1);
    return reader.bigint;
  };

  const ackFloor = { consumer: readNumber(), stream: readNumber() };
  const delivered = { consumer: readNumber(), stream: readNumber() };
  if (version === 1) {
    // Version 1 stores the next sequence to deliver, relative to the ack floor.
    if (ackFloor.consumer > 1n) delivered.consumer += ackFloor.consumer - 1n;
    if (ackFloor.stream > 1n) delivered.stream += ackFloor.stream - 1n;
  }
  if (((ackFloor.stream | delivered.stream) & flagBit) !== 0n)
    throw archiveDamagedError('its sequence numbers are out of range');

  const ackPending = toEntryCount(readNumber(), bytes.length);
  const pending = new SequenceSet();
  if (ackPending > 0) skipNumbers(1);
  const baseSeconds = reader.signed;
  for (let i = 0; i < ackPending; i++) {
    // The offset wraps if the server has moved the ack floor past the message.
    const seq = BigInt.asUintN(64, ackFloor.stream + readNumber());
    const consumerSeq = version === 1 ? 0n : BigInt.asUintN(64, ackFloor.consumer + readNumber());
    skipNumbers(1);
    const seconds = version === 1 ? baseSeconds + reader.signed : baseSeconds - reader.signed;
    entries?.pending.push({ seq, consumerSeq, nanoseconds: BigInt.asIntN(64, seconds * second) });
    // The server keys pending messages by sequence, so duplicates would collapse into one.
    if (seq === 0n || seq >= flagBit || !pending.add(Number(seq >> 32n), Number(seq & 0xffff_ffffn))) {
      throw archiveDamagedError(`pending sequence ${seq} is duplicated or out of range`);
    }
    if (seq <= ackFloor.stream) onPassedPending?.(seq);
  }
  const redelivered = toEntryCount(readNumber(), bytes.length);
  for (let i = 0; i < redelivered; i++) {
    const offset = readNumber();
    const count = readNumber();
    // The server ignores an entry that contains a zero. One at the ack floor still marks a failed job, which a copy keeps.
    if (count > 0n) entries?.redelivered.push({ seq: BigInt.asUintN(64, ackFloor.stream + offset), count });
  }
  if (reader.position !== bytes.length) throw archiveDamagedError('it has unexpected trailing bytes');
  return { delivered, ackFloor, ackPending, redelivered };
}

/**
 * Parses a consumer's `o.dat`, including its pending and redelivered messages.
 *
 * @throws BackupError `archiveDamaged`
 */
export function decodeConsumerState(bytes: Uint8Array): ConsumerState {
  const entries: ConsumerEntries = { pending: [], redelivered: [] };
  const { delivered, ackFloor } = readConsumerState(bytes, entries);
  return { delivered, ackFloor, ...entries };
}

/** Builds a consumer's `o.dat`, version 2. Like the server, it rounds the times of pending messages down to seconds. */
export function encodeConsumerState({ delivered, ackFloor, pending, redelivered }: ConsumerState): Uint8Array {
  const numbers = [ackFloor.consumer, ackFloor.stream, delivered.consumer, delivered.stream, BigInt(pending.length)];
  const baseSeconds = (pending[0]?.nanoseconds ?? 0n) / second;
  if (pending.length > 0) numbers.push(toZigzag(baseSeconds));
  for (const { seq, consumerSeq, nanoseconds } of pending) {
    numbers.push(seq - ackFloor.stream, consumerSeq - ackFloor.consumer, toZigzag(baseSeconds - nanoseconds / second));
  }
  numbers.push(BigInt(redelivered.length));
  for (const { seq, count } of redelivered) numbers.push(seq - ackFloor.stream, count);
  return Buffer.concat([Uint8Array.of(magic, 2), encodeVarints(numbers)]);
}

/**
 * Converts an entry count to a number. Every entry takes at least two bytes, so a count above the file size is invalid.
 */
function toEntryCount(value: bigint, fileSize: number): number {
  if (value > BigInt(fileSize)) throw archiveDamagedError('it declares more entries than fit in the file');
  return Number(value);
}
