import type { ConsumerPosition } from '../../model';
import { archiveDamagedError } from '../bytes/archiveErrors';
import { SequenceSet } from '../bytes/sequenceSet';
import { VarintReader } from '../bytes/varint';

const magic = 22;
const flagBit = 1n << 63n;

/**
 * Parses a consumer's `o.dat`, version 1 or 2. The file has no checksum, so verification is limited to checking that
 * every number can be parsed and that there are no trailing bytes.
 *
 * @throws BackupError `archiveDamaged`
 */
export function readConsumerState(bytes: Uint8Array): ConsumerPosition {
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
  for (let i = 0; i < ackPending; i++) {
    const seq = ackFloor.stream + readNumber();
    skipNumbers(version === 1 ? 1 : 2);
    // The server keys pending messages by sequence, so duplicates would collapse into one.
    if (seq >= flagBit || !pending.add(Number(seq >> 32n), Number(seq & 0xffff_ffffn))) {
      throw archiveDamagedError(`pending sequence ${seq} is duplicated or out of range`);
    }
  }
  const redelivered = toEntryCount(readNumber(), bytes.length);
  skipNumbers(2 * redelivered);
  if (reader.position !== bytes.length) throw archiveDamagedError('it has unexpected trailing bytes');
  return { delivered, ackFloor, ackPending, redelivered };
}

/**
 * Converts an entry count to a number. Every entry takes at least two bytes, so a count above the file size is invalid.
 */
function toEntryCount(value: bigint, fileSize: number): number {
  if (value > BigInt(fileSize)) throw archiveDamagedError('it declares more entries than fit in the file');
  return Number(value);
}
