import type { ReusableBlock } from '../messages/reusableBlocks';
import { S2Writer, encodeSmallestS2Chunk, maxS2WriterChunkBytes, s2Header } from '../s2/writeS2';
import type { WriteBytes } from './streamContent';

/** The buffer for all chunks of this thread, which avoids a large allocation for each. */
let chunkBuffer: Uint8Array | undefined;

/** Starts an S2 stream. `write` must not compress anything itself, because that would overwrite its bytes. */
export function createCompressor(write: WriteBytes): S2Writer<void> {
  const buffer = (chunkBuffer ??= new Uint8Array(maxS2WriterChunkBytes));
  write(s2Header);
  return new S2Writer((bytes) => write(encodeSmallestS2Chunk(bytes, buffer)));
}

/** Appends a block to an S2 stream. `write` must be the function that `s2` was created with. */
export async function appendBlock(block: ReusableBlock, s2: S2Writer<void>, write: WriteBytes): Promise<void> {
  const writePlain = (bytes: Uint8Array) => void s2.write(bytes);
  const writeCompressed = (bytes: Uint8Array) => {
    s2.end();
    write(bytes);
  };
  await block.copyTo({ writePlain, writeCompressed });
}
