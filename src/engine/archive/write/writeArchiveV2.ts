import { S2Writer, s2Header, encodeSmallestS2Chunk } from '../s2/writeS2';
import { natsArchiveMagic } from '../v2/natsArchive';
import type { ArchiveEntry, EntryBatches } from '../v2/readEntries';

const endMarker = new Uint8Array(5);
/** Maximum size of an entry header: five varints of up to ten bytes each. */
const maxEntryHeaderBytes = 50;

/**
 * Encodes entries as a compressed V2 archive. The server requires this order: `state.json`, as many consumers as the
 * state declares, then the messages in ascending sequence order.
 */
export async function* writeArchiveV2(entries: EntryBatches): AsyncGenerator<Uint8Array, void> {
  const s2 = new S2Writer(encodeSmallestS2Chunk);
  yield s2Header;
  yield* s2.write(Buffer.from(natsArchiveMagic));
  for await (const batch of entries) {
    const chunks: Uint8Array[] = [];
    for (const entry of batch) {
      chunks.push(...s2.write(encodePrefix(entry)), ...s2.write(entry.headers), ...s2.write(entry.body));
    }
    yield* chunks;
  }
  yield* s2.write(endMarker);
  yield* s2.end();
}

/** Encodes the five header numbers of an entry, followed by its name. */
function encodePrefix({ name, time, seq, headers, body }: ArchiveEntry): Uint8Array {
  const prefix = Buffer.allocUnsafe(maxEntryHeaderBytes + name.length);
  const zigZagTime = time < 0n ? ~(time << 1n) : time << 1n;
  let size = 0;
  for (let value of [BigInt(name.length), zigZagTime, seq, BigInt(headers.length), BigInt(body.length)]) {
    for (; value >= 0x80n; value >>= 7n) prefix[size++] = Number(value & 0x7fn) | 0x80;
    prefix[size++] = Number(value);
  }
  return prefix.subarray(0, size + prefix.write(name, size, 'latin1'));
}
