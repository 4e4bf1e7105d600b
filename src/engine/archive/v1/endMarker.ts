import { hash64, hashKeys } from '../bytes/highwayHash';
import { encodeVarints, toZigzag } from '../bytes/integers';
import { erasedBit, minRecordSize, recordHeaderSize } from './messageBlock';

const blockIndexHeader = Uint8Array.of(22, 1);

/**
 * Encodes the files of a block that has only an erased record of a stream's last message. Without the index, server
 * 2.9.10 reports 0 as the first sequence of an empty stream. The block must be the last one, because that server stops
 * applying limits at an empty block.
 */
export function encodeEndMarker(
  stream: string,
  blockNumber: number,
  { seq, nanoseconds }: { seq: bigint; nanoseconds: bigint },
): { index: Uint8Array; block: Uint8Array } {
  const block = Buffer.alloc(minRecordSize);
  block.writeUInt32LE(minRecordSize);
  block.writeBigUInt64LE(seq | (BigInt(erasedBit) << 32n), 4);
  block.writeBigUInt64LE(BigInt.asUintN(64, nanoseconds), 12);
  const checksum = hash64(hashKeys.block(stream, blockNumber), block.subarray(4, 20));
  block.set(checksum, recordHeaderSize);
  const numbers = encodeVarints([0n, 0n, seq + 1n, 0n, seq, toZigzag(nanoseconds), 0n]);
  return { index: Buffer.concat([blockIndexHeader, numbers, checksum]), block };
}
