import { isBackupError } from '../errors';
import type { StreamConfig } from '../model';
import { tarBlockSize } from './bytes/tarBlocks';
import { S2Decoder } from './s2/s2Stream';
import { encodeSmallestS2Chunk, s2Header } from './s2/writeS2';
import { TarReader } from './v1/tarReader';
import { TarRewriter } from './v1/tarRewriter';

/**
 * Replaces the stream's configuration at the start of a V1 archive. The rest of the archive can follow unchanged.
 * Returns any other input as it is, such as a V2 archive, which has no configuration, or damage for a verifier to report.
 *
 * @param head The archive up to the end of its first S2 block.
 */
export function replaceArchivedConfig(head: Uint8Array, config: StreamConfig): Uint8Array {
  try {
    let tar = Buffer.alloc(0);
    new S2Decoder((plain) => (tar = Buffer.from(plain))).write(head);
    const end = findEndOfMetaFiles(tar);
    if (end === undefined) return head;
    const metaFiles: Buffer[] = [];
    const rewriter = new TarRewriter(config.name, (bytes) => metaFiles.push(Buffer.from(bytes)), { config, added: [] });
    rewriter.take(tar.subarray(0, end));
    const parts = [Buffer.concat(metaFiles), tar.subarray(end)].filter(({ length }) => length > 0);
    return Buffer.concat([s2Header, ...parts.map((part) => encodeSmallestS2Chunk(part))]);
  } catch (error) {
    if (isBackupError(error)) return head;
    throw error;
  }
}

/** Returns the offset after `meta.inf` and `meta.sum`, which every server writes first. */
function findEndOfMetaFiles(tar: Uint8Array): number | undefined {
  const paths: string[] = [];
  const reader = new TarReader((path) => ({ write: () => undefined, end: () => paths.push(path) }));
  let end = 0;
  for (; end < tar.length && paths.length < 2; end += tarBlockSize) reader.write(tar.subarray(end, end + tarBlockSize));
  return paths.join() === 'meta.inf,meta.sum' ? end : undefined;
}
