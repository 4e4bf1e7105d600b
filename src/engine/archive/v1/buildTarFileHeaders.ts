import { Header, Pax } from 'tar/core/raw';
import { tarBlockSize } from '../bytes/tarBlocks';

/** Maximum path length in the basic tar header. A longer path is in a preceding extended header. */
const maxBasicPathLength = 100;

/** Builds the tar header blocks for a file of `size` bytes. */
export function buildTarFileHeaders(path: string, size = 0): Uint8Array[] {
  const basicPath = path.replace(/[^\x20-\x7e]/g, '').slice(0, maxBasicPathLength);
  const header = new Header({ path: basicPath, mode: 0o600, size, type: 'File', uname: 'nats', gname: 'nats' });
  const block = Buffer.alloc(tarBlockSize);
  header.encode(block);
  if (basicPath === path && !header.needPax) return [block];
  const extended = new Pax({ path }).encode();
  const blocks = Array.from({ length: extended.length / tarBlockSize }, (_, index) =>
    extended.subarray(index * tarBlockSize, (index + 1) * tarBlockSize),
  );
  return [...blocks, block];
}
