import { uvarint } from '../../unit/archive/makeArchive';
import type { SeededRandom } from './seededRandom';
import { mutateBytes, mutateJson, mutateOrder } from './mutateBytes';

const magicSize = 8;

/** A parsed entry of a V2 archive. The timestamp keeps its raw encoded value. */
interface ArchiveEntry {
  time: bigint;
  sequence: bigint;
  name: Buffer;
  headers: Buffer;
  body: Buffer;
}

/** Mutates one entry of a decompressed V2 archive, or the order of the entries. */
export function mutateNatsArchive(decompressed: Buffer, random: SeededRandom): Buffer {
  let entries = parseEntries(decompressed);
  const entry = random.pick(entries);
  switch (random.intBelow(7)) {
    case 0:
      entries = mutateOrder(entries, random);
      break;
    case 1:
      entry.sequence = BigInt.asUintN(64, entry.sequence + BigInt(random.intBelow(7) - 3));
      break;
    case 2:
      entry.sequence ^= 1n << BigInt(random.intBelow(64));
      break;
    case 3:
      entry.name = mutateBytes(entry.name, random);
      break;
    case 4: {
      const all = Buffer.concat([entry.headers, entry.body]);
      const boundary = Math.min(all.length, Math.max(0, entry.headers.length + random.intBelow(9) - 4));
      Object.assign(entry, { headers: all.subarray(0, boundary), body: all.subarray(boundary) });
      break;
    }
    default: {
      const isJson = ({ body }: ArchiveEntry) => body[0] === 0x7b;
      const jsonEntry = entries.some(isJson) ? random.pick(entries.filter(isJson)) : entry;
      jsonEntry.body = mutateJson(jsonEntry.body, random);
    }
  }
  return Buffer.concat([decompressed.subarray(0, magicSize), ...entries.map(encodeEntry)]);
}

function parseEntries(decompressed: Buffer): ArchiveEntry[] {
  const entries: ArchiveEntry[] = [];
  let at = magicSize;
  const readUvarint = () => {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = decompressed[at++] ?? 0;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
  };
  const readBytes = (size: bigint) => decompressed.subarray(at, (at += Number(size)));
  while (at < decompressed.length) {
    const nameSize = readUvarint();
    const time = readUvarint();
    const sequence = readUvarint();
    const headersSize = readUvarint();
    const bodySize = readUvarint();
    entries.push({
      time,
      sequence,
      name: readBytes(nameSize),
      headers: readBytes(headersSize),
      body: readBytes(bodySize),
    });
  }
  return entries;
}

function encodeEntry({ time, sequence, name, headers, body }: ArchiveEntry): Buffer {
  const numbers = [BigInt(name.length), time, sequence, BigInt(headers.length), BigInt(body.length)].flatMap(uvarint);
  return Buffer.concat([Buffer.from(numbers), name, headers, body]);
}
