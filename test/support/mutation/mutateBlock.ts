import { hash64 } from '../../unit/archive/makeArchive';
import type { SeededRandom } from './seededRandom';
import { mutateOrder } from './mutateBytes';

const headersFlag = 2 ** 31;

/** A parsed record of a message block. */
interface BlockRecord {
  sequence: bigint;
  time: bigint;
  subject: Buffer;
  headers: Buffer | undefined;
  body: Buffer;
}

/**
 * Changes, drops, duplicates or moves one record of a message block, and recomputes every record hash.
 *
 * @param key Text from which the hash key is derived.
 */
export async function mutateBlock(block: Buffer, key: string, random: SeededRandom): Promise<Buffer> {
  let records = parseRecords(block);
  if (records.length === 0) return block;
  const record = random.pick(records);
  switch (random.intBelow(6)) {
    case 0:
      records = mutateOrder(records, random);
      break;
    case 1:
      record.sequence += BigInt(random.intBelow(7) - 3);
      break;
    case 2:
      record.sequence ^= 1n << BigInt(random.intBelow(64));
      break;
    case 3:
      record.time += BigInt(random.intBelow(3) - 1) * 10n ** 18n;
      break;
    default:
      shiftBoundary(record, random);
  }
  return Buffer.concat(await Promise.all(records.map((each) => encodeRecord(each, key))));
}

/** Moves the boundary between the body and the subject or headers. The record hash cannot detect this change. */
function shiftBoundary(record: BlockRecord, random: SeededRandom): void {
  const { subject, headers, body } = record;
  const distance = random.intBelow(9) - 4;
  if (headers === undefined) {
    const combined = Buffer.concat([subject, body]);
    const boundary = Math.min(combined.length, Math.max(0, subject.length + distance));
    Object.assign(record, { subject: combined.subarray(0, boundary), body: combined.subarray(boundary) });
  } else {
    const combined = Buffer.concat([headers, body]);
    const boundary = Math.min(combined.length, Math.max(0, headers.length + distance));
    Object.assign(record, { headers: combined.subarray(0, boundary), body: combined.subarray(boundary) });
  }
}

/** Returns no records if an earlier mutation has broken the lengths of one. */
function parseRecords(block: Buffer): BlockRecord[] {
  const records: BlockRecord[] = [];
  for (let at = 0; at < block.length;) {
    if (at + 22 > block.length) return [];
    const lengthField = block.readUInt32LE(at);
    const end = at + (lengthField % headersFlag);
    let position = at + 22 + block.readUInt16LE(at + 20);
    if (position + 8 > end || end > block.length) return [];
    const subject = block.subarray(at + 22, position);
    let headers: Buffer | undefined;
    if (lengthField >= headersFlag) {
      const begin = position + 4;
      position = begin + block.readUInt32LE(position);
      headers = block.subarray(begin, position);
    }
    const sequence = block.readBigUInt64LE(at + 4);
    const time = block.readBigUInt64LE(at + 12);
    records.push({ sequence, time, subject, headers, body: block.subarray(position, end - 8) });
    at = end;
  }
  return records;
}

async function encodeRecord({ sequence, time, subject, headers, body }: BlockRecord, key: string): Promise<Buffer> {
  const size = 30 + subject.length + body.length + (headers === undefined ? 0 : 4 + headers.length);
  const head = Buffer.alloc(22);
  head.writeUInt32LE(headers === undefined ? size : size + headersFlag);
  head.writeBigUInt64LE(BigInt.asUintN(64, sequence), 4);
  head.writeBigUInt64LE(BigInt.asUintN(64, time), 12);
  head.writeUInt16LE(subject.length, 20);
  const headersSize = Buffer.alloc(headers === undefined ? 0 : 4);
  if (headers !== undefined) headersSize.writeUInt32LE(headers.length);
  const headerBytes = headers ?? Buffer.alloc(0);
  const hash = await hash64(key, Buffer.concat([head.subarray(4, 20), subject, headerBytes, body]));
  return Buffer.concat([head, subject, headersSize, headerBytes, body, hash]);
}
