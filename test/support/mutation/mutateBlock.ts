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
  let parts = parseRecords(block);
  if (parts.length === 0) return block;
  const part = random.pick(parts);
  switch (random.below(6)) {
    case 0:
      parts = mutateOrder(parts, random);
      break;
    case 1:
      part.sequence += BigInt(random.below(7) - 3);
      break;
    case 2:
      part.sequence ^= 1n << BigInt(random.below(64));
      break;
    case 3:
      part.time += BigInt(random.below(3) - 1) * 10n ** 18n;
      break;
    default:
      shiftBoundary(part, random);
  }
  return Buffer.concat(await Promise.all(parts.map((each) => encodeRecord(each, key))));
}

/** Moves the boundary between the body and the subject or headers. The record hash cannot detect this change. */
function shiftBoundary(part: BlockRecord, random: SeededRandom): void {
  const { subject, headers, body } = part;
  const distance = random.below(9) - 4;
  if (headers === undefined) {
    const all = Buffer.concat([subject, body]);
    const boundary = Math.min(all.length, Math.max(0, subject.length + distance));
    Object.assign(part, { subject: all.subarray(0, boundary), body: all.subarray(boundary) });
  } else {
    const all = Buffer.concat([headers, body]);
    const boundary = Math.min(all.length, Math.max(0, headers.length + distance));
    Object.assign(part, { headers: all.subarray(0, boundary), body: all.subarray(boundary) });
  }
}

function parseRecords(block: Buffer): BlockRecord[] {
  const parts: BlockRecord[] = [];
  for (let at = 0; at < block.length;) {
    const word = block.readUInt32LE(at);
    const end = at + (word % headersFlag);
    let position = at + 22 + block.readUInt16LE(at + 20);
    const subject = block.subarray(at + 22, position);
    let headers: Buffer | undefined;
    if (word >= headersFlag) {
      const begin = position + 4;
      position = begin + block.readUInt32LE(position);
      headers = block.subarray(begin, position);
    }
    const [sequence, time] = [block.readBigUInt64LE(at + 4), block.readBigUInt64LE(at + 12)];
    parts.push({ sequence, time, subject, headers, body: block.subarray(position, end - 8) });
    at = end;
  }
  return parts;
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
