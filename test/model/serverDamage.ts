import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NatsServer } from '../support/servers/natsServer';
import { streamFolderOf } from '../support/servers/streamFolderOf';

type Store = Pick<NatsServer, 'storeDirectory'>;

/** Size in bytes of a record without a subject and a body. */
const minRecordBytes = 30;

/**
 * Returns whether the server rejected an operation because it could not read its own block. Errors from before the
 * stream was recreated or rewound do not count, because those blocks were deleted.
 */
export function hasReportedBlockDamage(history: readonly string[]): boolean {
  const start = history.findLastIndex((step) => /^(recreate$|rewind to )/.test(step)) + 1;
  return history
    .slice(start)
    .some((step) => /refused: (sequence numbers for cache load|partial cache|no message cache)/.test(step));
}

/**
 * Follows the record lengths and sequences in a block of a 2.9 server's own store, independently of the engine. A gap is
 * damage, because that server finds a record by its position (`cacheLookup` in filestore.go).
 */
export function isBlockDamagedOnDisk(server: Store, stream: string, block: string): boolean {
  const path = join(streamFolderOf(server.storeDirectory, stream), block);
  return existsSync(path) && readBlock(readFileSync(path)).isDamaged;
}

/**
 * Returns the sequences that the files of a 2.9 server present as existing: records that are not erased, and that the
 * block's index does not list as deleted. A snapshot copies these files.
 */
export function readStoredSequences(server: Store, stream: string): number[] {
  const folder = join(streamFolderOf(server.storeDirectory, stream), 'msgs');
  const blocks = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith('.blk')) : [];
  return blocks.flatMap((name) => {
    const { firstSeq, deleted } = readIndex(readIfPresent(join(folder, name.replace('.blk', '.idx'))));
    return readBlock(readIfPresent(join(folder, name))).sequences.filter((seq) => seq >= firstSeq && !deleted.has(seq));
  });
}

/** Reads a file that the server may delete at any time, because messages expire. */
function readIfPresent(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return Buffer.alloc(0);
    throw error;
  }
}

/** Returns the sequences of the records that are not erased, up to the first damaged record. */
function readBlock(bytes: Buffer): { sequences: number[]; isDamaged: boolean } {
  const sequences: number[] = [];
  let offset = 0;
  let nextSeq: bigint | undefined;
  let hasGap = false;
  while (offset + minRecordBytes <= bytes.length) {
    const length = bytes.readUInt32LE(offset) & 0x7fff_ffff;
    if (length < minRecordBytes) break;
    // The highest bit marks an erased record.
    const seq = bytes.readBigInt64LE(offset + 4);
    if (seq > 0n) sequences.push(Number(seq));
    const storedSeq = BigInt.asUintN(63, seq);
    hasGap ||= nextSeq !== undefined && storedSeq > nextSeq;
    nextSeq = storedSeq === 0n ? undefined : storedSeq + 1n;
    offset += length;
  }
  return { sequences, isDamaged: hasGap || offset !== bytes.length };
}

/** Decodes the index of a block, as `readIndexInfo` in the server's filestore.go does. */
function readIndex(bytes: Buffer): { firstSeq: number; deleted: Set<number> } {
  let offset = 2;
  const readVarint = () => {
    let value = 0;
    for (let factor = 1; offset < bytes.length; factor *= 128) {
      const byte = bytes.readUInt8(offset++);
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) break;
    }
    return value;
  };
  // The fields are messages, bytes, first sequence and time, last sequence and time, and the number of deletes.
  const [messages, , firstSeq = 0, , lastSeq = 0, , deleteCount = 0] = Array.from({ length: 7 }, readVarint);
  // The server discards an inconsistent index and rebuilds it from the records.
  if (messages !== lastSeq - firstSeq + 1 - deleteCount) return { firstSeq: 0, deleted: new Set() };
  const checksumBytes = 8;
  offset += checksumBytes;
  const distances = Array.from({ length: Math.min(deleteCount, bytes.length) }, readVarint);
  const end = distances.includes(0) ? distances.indexOf(0) : distances.length;
  return { firstSeq, deleted: new Set(distances.slice(0, end).map((distance) => firstSeq + distance)) };
}
