import { createHash, type Hash } from 'node:crypto';
import type { ArchiveBytes } from '../archive/messages/readSections';
import { gzipToS2 } from '../archive/s2/gzipToS2';
import { readChunks, type FileIdentity, type ReadOptions } from '../disk/archiveFile';
import { readCompressionFormat, detectCompressionFormat } from '../disk/compressionFormat';
import { withFileErrors } from '../disk/fileError';
import { statRegularFile } from '../disk/readJson';
import { EncryptedFile } from '../encryption/encryptedFile';
import { BackupError } from '../errors';
import type { RestoreTask } from './threads/transferTasks';

/** An archive's bytes in the form that a server accepts, and the number of bytes read from its file so far. */
interface ArchiveStream {
  chunks: AsyncGenerator<Uint8Array, void>;
  readonly fileBytes: number;
}

/** Maximum size of an archive that is read in one piece. With thousands of small archives, every disk call matters. */
const maxSingleReadBytes = 256 * 1024;

/** The buffers of this thread's finished range reads. */
const freeRangeBuffers: Buffer[] = [];

interface StreamOptions extends Pick<ReadOptions, 'inPlace' | 'allocate'> {
  /** Receives the bytes of the file, or the recompressed bytes of an unencrypted gzip file. */
  hash?: { update(bytes: Uint8Array): unknown } | undefined;
}

/**
 * Reads an archive from disk in the calling thread. It is decrypted, and recompressed from gzip to S2, as necessary.
 *
 * @param identity The identity that the file must have at the start and end of the read.
 * @param options The buffer options apply to the chunks of a large file that is not gzip-compressed.
 * @throws BackupError `fileAccess`, `keyRequired`, `archiveMismatch`, `archiveDamaged`, `archiveTruncated`, `cancelled`,
 * also while the chunks are read
 */
export async function openArchiveStream(
  path: string,
  identity: FileIdentity,
  signal: AbortSignal,
  { hash, ...memory }: StreamOptions = {},
): Promise<ArchiveStream> {
  const { contents, format } = await inspectFile(path, identity, signal);
  let fileBytes = 0;
  const count = (bytes: Uint8Array) => void (fileBytes += bytes.length);
  const countAndHash = (bytes: Uint8Array) => {
    count(bytes);
    hash?.update(bytes);
  };
  const readFile = (options: ReadOptions) =>
    contents ? [contents] : readChunks(path, { signal, identity, ...options });
  let chunks: ArchiveStream['chunks'];
  if (format === 'age') {
    const file = await EncryptedFile.open(path, identity, signal);
    const onRead = countAndHash;
    chunks = (await containsGzip(file)) ? gzipToS2(file.read({ onRead })) : file.read({ ...memory, onRead });
  } else if (format === 'gzip') {
    chunks = observeChunks(gzipToS2(observeChunks(readFile({}), count)), (bytes) => hash?.update(bytes));
  } else {
    chunks = observeChunks(readFile(memory), countAndHash);
  }
  return {
    chunks,
    get fileBytes() {
      return fileBytes;
    },
  };
}

/**
 * Provides range access to the S2 stream of a verified archive. A chunk is valid only until the next one is requested.
 *
 * @throws The same errors as {@link openArchiveStream}.
 */
export async function openArchiveBytes(
  path: string,
  identity: FileIdentity,
  signal: AbortSignal,
): Promise<ArchiveBytes> {
  const { contents, format } = await inspectFile(path, identity, signal);
  if (format === 'age') {
    const file = await EncryptedFile.open(path, identity, signal);
    if (!(await containsGzip(file)))
      return { canSeek: true, read: (begin, end) => file.read({ inPlace: true, range: { begin, end } }) };
  } else if (format !== 'gzip') {
    if (contents === undefined) return { canSeek: true, read: createRangeReader(path, { signal, identity }) };
    return { canSeek: true, read: (begin, end) => observeChunks([contents.subarray(begin, end)], () => undefined) };
  }
  async function* read(begin: number, end: number): AsyncGenerator<Uint8Array, void> {
    let position = 0;
    for await (const chunk of (await openArchiveStream(path, identity, signal)).chunks) {
      if (position + chunk.length > begin) yield chunk.subarray(Math.max(0, begin - position), end - position);
      position += chunk.length;
      if (position >= end) return;
    }
  }
  return { canSeek: false, read };
}

/** Provides a verified archive like {@link openArchiveBytes}. Each read covers the entire file, and fails if its hash has changed. */
export function openHashedBytes(
  archive: Pick<RestoreTask, 'archivePath' | 'stream' | 'identity' | 'sha256'>,
  signal: AbortSignal,
): ArchiveBytes {
  async function* read(begin: number, end: number): AsyncGenerator<Uint8Array, void> {
    const hash = createHash('sha256');
    const { chunks } = await openArchiveStream(archive.archivePath, archive.identity, signal, { hash, inPlace: true });
    let position = 0;
    for await (const chunk of chunks) {
      if (position < end && position + chunk.length > begin)
        yield chunk.subarray(Math.max(0, begin - position), end - position);
      position += chunk.length;
    }
    assertVerifiedHash(archive, hash);
  }
  return { canSeek: false, read };
}

/** @throws BackupError `archiveMismatch` if the bytes that were read for an upload are not the verified ones. */
export function assertVerifiedHash(
  { stream, archivePath, sha256 }: Pick<RestoreTask, 'archivePath' | 'stream' | 'sha256'>,
  hash: Hash | undefined,
): void {
  if (hash?.digest('hex') === sha256) return;
  const text = `Stream ${stream}: ${archivePath} changed after it was verified, so the restore was not completed.`;
  throw new BackupError('archiveMismatch', `${text} Verify the backup again.`);
}

/** Reads ranges of a file into reused buffers. A rewrite makes several reads for each block, and new buffers would pile up. */
function createRangeReader(path: string, options: ReadOptions): ArchiveBytes['read'] {
  const chunkSize = 256 * 1024;
  return async function* (begin, end) {
    const used: Buffer[] = [];
    const allocate = (size: number) => {
      const buffer = freeRangeBuffers.pop() ?? Buffer.allocUnsafeSlow(chunkSize);
      used.push(buffer);
      return buffer.subarray(0, size);
    };
    yield* readChunks(path, { ...options, chunkSize, allocate, inPlace: true, range: { begin, end } });
    freeRangeBuffers.push(...used);
  };
}

async function containsGzip(file: EncryptedFile): Promise<boolean> {
  for await (const start of file.read({ range: { begin: 0, end: 4 } }))
    return detectCompressionFormat(start) === 'gzip';
  return false;
}

/** Returns the format of a file, and its contents if it is small. */
async function inspectFile(path: string, identity: FileIdentity, signal: AbortSignal) {
  const isSmall = identity.size > 0 && identity.size <= maxSingleReadBytes;
  const contents = isSmall ? await readEntireFile(path, identity, signal) : undefined;
  return {
    contents,
    format: contents === undefined ? await readCompressionFormat(path) : detectCompressionFormat(contents),
  };
}

/** Reads a small file into one buffer, with the checks of {@link readChunks}. */
async function readEntireFile(path: string, identity: FileIdentity, signal: AbortSignal): Promise<Buffer> {
  const chunks = [];
  // Check the file type first, because opening a named pipe would block indefinitely.
  await withFileErrors('read the archive', path, () => statRegularFile(path));
  for await (const chunk of readChunks(path, { signal, identity })) chunks.push(chunk);
  return chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks);
}

/** Yields the chunks unchanged, after passing each one to `observe`. */
async function* observeChunks(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  observe: (chunk: Uint8Array) => void,
): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    observe(chunk);
    yield chunk;
  }
}
