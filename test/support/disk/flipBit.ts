import { readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Flips one bit in the archive of a stream, keeping the file's size and modification time. A second call repairs the
 * archive.
 */
export function flipBit(set: string, stream: string): void {
  const folder = join(set, 'data', stream);
  const path = join(folder, readdirSync(folder).find((name) => name.includes('.s2')) ?? '');
  const { atime, mtimeMs } = statSync(path);
  const bytes = readFileSync(path);
  const middle = bytes.length >> 1;
  bytes.writeUInt8(bytes.readUInt8(middle) ^ 1, middle);
  writeFileSync(path, bytes);
  utimesSync(path, atime, (Math.floor(mtimeMs) + 0.5) / 1000);
}
