import { createHash } from 'node:crypto';
import { readChunks } from './archiveFile';

/**
 * Returns the SHA-256 of a file in lowercase hex, with constant memory.
 *
 * @param onRead Called with the size of each chunk.
 * @throws BackupError as {@link readChunks}
 */
export async function hashFile(path: string, signal?: AbortSignal, onRead?: (bytes: number) => void): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of readChunks(path, { inPlace: true, ...(signal && { signal }) })) {
    hash.update(chunk);
    onRead?.(chunk.length);
  }
  return hash.digest('hex');
}
