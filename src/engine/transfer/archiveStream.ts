import type { Hash } from 'node:crypto';
import { forServer } from '../archive/forServer';
import { redirected, renamed } from '../archive/renamed';
import { gzipToS2 } from '../archive/s2/gzipToS2';
import { readChunks, type FileIdentity, type ReadOptions } from '../disk/archiveFile';
import { withFileErrors } from '../disk/fileError';
import { readMagic, wrappingOf } from '../disk/magic';
import { regularFile } from '../disk/readJson';
import type { ServerRules } from '../nats/api/serverRules';
import type { ChunkMemory } from './chunkMemory';
import type { RestoreTask } from './threads/transferTasks';

/** An archive's bytes as a server takes them, and how far its file is read. */
export interface ArchiveStream {
  chunks: AsyncGenerator<Uint8Array, void>;
  readonly fileBytes: number;
}

/** So much is read in one piece: of thousands of small archives each call to the disk counts. */
const smallBytes = 256 * 1024;

/**
 * Reads an archive from disk in the calling thread; one inside gzip is recompressed on the way.
 *
 * @param identity what the file must still be, at the beginning and at the end
 * @param memory of the chunks of a big file that is not inside gzip
 * @throws BackupError `fileAccess`; the chunks also `archiveMismatch`, `archiveDamaged`, `archiveTruncated`, `cancelled`
 */
export async function openArchiveStream(
  path: string,
  identity: FileIdentity,
  signal: AbortSignal,
  memory: Pick<ReadOptions, 'inPlace' | 'allocate'> = {},
): Promise<ArchiveStream> {
  const progress = { fileBytes: 0 };
  const isSmall = identity.size > 0 && identity.size <= smallBytes;
  const whole = isSmall ? await readWhole(path, identity, signal) : undefined;
  const isGzip = (whole === undefined ? await readMagic(path) : wrappingOf(whole)) === 'gzip';
  const read = whole === undefined ? readChunks(path, { signal, identity, ...(isGzip ? {} : memory) }) : [whole];
  const file = counted(read, progress);
  const chunks = isGzip ? gzipToS2(file) : file;
  return {
    chunks,
    get fileBytes() {
      return progress.fileBytes;
    },
  };
}

/**
 * Reads an archive for a restore, as {@link forServer} and {@link renamed} have it.
 *
 * @param hash gets what was verified, which is not always what is sent
 * @throws as {@link openArchiveStream}
 */
export async function openForServer(
  { archivePath, identity, stream, format, changes, renamed: isRenamed }: RestoreTask,
  { streamIndexVersion }: ServerRules,
  hash: Hash,
  memory: ChunkMemory,
  signal: AbortSignal,
): Promise<AsyncGenerator<Uint8Array, void>> {
  const archive = await openArchiveStream(archivePath, identity, signal, { allocate: memory.allocate });
  const chunks = forServer(hashed(archive.chunks, hash), stream, changes, streamIndexVersion);
  if (changes.redirectsConsumers === true) return memory.follow(redirected(chunks, stream, format));
  return memory.follow(isRenamed === true ? renamed(chunks, stream) : chunks);
}

/** The same chunks, each hashed as it goes by. */
export async function* hashed(
  chunks: AsyncIterable<Uint8Array>,
  hash: Hash,
): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
}

/** A small file, with the checks of {@link readChunks}. */
async function readWhole(path: string, identity: FileIdentity, signal: AbortSignal): Promise<Buffer> {
  const chunks = [];
  // Opening a pipe that somebody gave this name would wait for ever.
  await withFileErrors('read the archive', path, () => regularFile(path));
  for await (const chunk of readChunks(path, { signal, identity })) chunks.push(chunk);
  return chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks);
}

async function* counted(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  progress: { fileBytes: number },
): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    progress.fileBytes += chunk.length;
    yield chunk;
  }
}
