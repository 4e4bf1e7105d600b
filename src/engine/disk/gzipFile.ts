import { open } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { withFileErrors } from './fileError';
import { exclusiveCreateFlags, privateFileMode } from './privateFile';

/**
 * Compresses the chunks into a new gzip file and flushes it to disk. The same input produces the same file.
 *
 * @throws BackupError `diskFull`, `fileAccess`, and any error from `chunks`. A partial file may be left behind.
 */
export async function writeGzipFile(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  await withFileErrors('write the file', path, async () => {
    const file = await open(path, exclusiveCreateFlags, privateFileMode);
    try {
      await pipeline(chunks, createGzip(), async (compressed: AsyncIterable<Buffer>) => {
        for await (const bytes of compressed) await file.writeFile(bytes);
      });
      await file.sync();
    } finally {
      await file.close();
    }
  });
}
