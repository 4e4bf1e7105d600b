import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NatsServer } from '../support/servers/natsServer';

/** Size in bytes of a record without a subject and a body. */
const minRecordBytes = 30;

/** Returns whether the server rejected an operation because it could not read its own block. */
export function hasReportedBlockDamage(history: readonly string[]): boolean {
  return history.some((step) => /refused: (sequence numbers for cache load|partial cache|no message cache)/.test(step));
}

/** Follows the record lengths in a block of the server's own store, independently of the engine. */
export function isBlockDamagedOnDisk({ storeDirectory }: NatsServer, stream: string, block: string): boolean {
  const path = join(storeDirectory, 'jetstream', '$G', 'streams', stream, block);
  if (!existsSync(path)) return false;
  const bytes = readFileSync(path);
  let offset = 0;
  while (offset + minRecordBytes <= bytes.length) {
    const length = bytes.readUInt32LE(offset) & 0x7fff_ffff;
    if (length < minRecordBytes) return true;
    offset += length;
  }
  return offset !== bytes.length;
}
