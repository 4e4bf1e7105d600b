import { createHash } from 'node:crypto';
import type { BigIntStats } from 'node:fs';
import { open, stat, type FileHandle } from 'node:fs/promises';
import { BackupError } from '../errors';
import { throwIfAborted } from '../util/async/abort';
import { withFileErrors } from './fileError';

/**
 * File attributes that reveal whether a file was modified or replaced. Plain data, so that it can be sent between
 * threads. The device is omitted, because `stat` and `fstat` report different ones on Windows with libuv 1.49 and 1.50
 * (libuv#4698), so every file would seem replaced.
 */
export interface FileIdentity {
  size: number;
  /** Modification time in nanoseconds since the Unix epoch. A decimal string, like `inode`. */
  modified: string;
  inode: string;
}

export interface ReadOptions {
  /** Size in bytes of every chunk except the last. Default: 1 MiB. */
  chunkSize?: number;
  /** Number of chunks to read ahead. Default: 3. */
  readAhead?: number;
  signal?: AbortSignal;
  /** Previously recorded identity of the file. The read fails if the file no longer matches it. */
  identity?: FileIdentity;
  /**
   * Whether to reuse chunk buffers. If true, a chunk is valid only until the next one is requested, and a few buffers
   * serve the entire file.
   */
  inPlace?: boolean;
  /** Allocator for chunk buffers, for a caller that knows when a buffer can be reused. */
  allocate?: (size: number) => Buffer;
  /** Byte range to read, from `begin` inclusive to `end` exclusive. */
  range?: { begin: number; end: number };
}

/**
 * Reads the size, modification time and inode of a regular file.
 *
 * @throws BackupError `fileAccess`
 */
export async function readFileIdentity(path: string): Promise<FileIdentity> {
  return await withFileErrors('read the archive', path, async () =>
    identityOf(path, await stat(path, { bigint: true })),
  );
}

/**
 * Reads a file in chunks, with read-ahead. By default the caller owns each chunk, and its buffer is not reused.
 *
 * @throws BackupError `fileAccess`; `archiveMismatch` if the file changed after `identity` was recorded or during the
 * read; `cancelled`
 */
export async function* readChunks(path: string, options: ReadOptions = {}): AsyncGenerator<Buffer, void, undefined> {
  const { chunkSize = 1024 * 1024, readAhead = 3, signal, inPlace = false } = options;
  const { allocate = (size) => Buffer.allocUnsafeSlow(size) } = options;
  const file = await withFileErrors('open the archive', path, () => open(path, 'r'));
  const pendingReads: Promise<Buffer>[] = [];
  const freeBuffers: Buffer[] = [];
  try {
    const identity = await readOpenFileIdentity(path, file);
    assertSameIdentity(path, identity, options.identity ?? identity, 'after it was checked');
    const { begin, end } = options.range ?? { begin: 0, end: identity.size };
    let offset = begin;
    do {
      for (; pendingReads.length <= readAhead && offset < end; offset += chunkSize) {
        const size = Math.min(chunkSize, end - offset);
        const chunk = readFully(path, file, offset, freeBuffers.pop()?.subarray(0, size) ?? allocate(size));
        // Prevent an unhandled rejection. The error surfaces when the chunk is awaited.
        chunk.catch(() => undefined);
        pendingReads.push(chunk);
      }
      throwIfAborted(signal, `Reading ${path}`);
      const chunk = await pendingReads.shift();
      if (chunk === undefined) continue;
      yield chunk;
      // Only the last chunk can be short, so a reused buffer is always large enough.
      if (inPlace) freeBuffers.push(chunk);
    } while (pendingReads.length > 0 || offset < end);
    assertSameIdentity(path, await readOpenFileIdentity(path, file), identity, 'while it was being read');
  } finally {
    await Promise.allSettled(pendingReads);
    await file.close();
  }
}

/** Reads from `offset` until `chunk` is full. */
async function readFully(path: string, file: FileHandle, offset: number, chunk: Buffer): Promise<Buffer> {
  for (let filled = 0; filled < chunk.length;) {
    const { bytesRead } = await withFileErrors('read the archive', path, () =>
      file.read(chunk, filled, chunk.length - filled, offset + filled),
    );
    if (bytesRead === 0) throw fileChangedError(path, 'while it was being read');
    filled += bytesRead;
  }
  return chunk;
}

async function readOpenFileIdentity(path: string, file: FileHandle): Promise<FileIdentity> {
  return await withFileErrors('read the archive', path, async () =>
    identityOf(path, await file.stat({ bigint: true })),
  );
}

function identityOf(path: string, stats: BigIntStats): FileIdentity {
  if (!stats.isFile()) throw new BackupError('fileAccess', `${path} is not a regular file.`);
  return {
    size: Number(stats.size),
    modified: String(stats.mtimeNs),
    inode: String(stats.ino),
  };
}

function assertSameIdentity(path: string, now: FileIdentity, before: FileIdentity, when: string): void {
  const keys = ['size', 'modified', 'inode'] as const;
  if (!keys.every((key) => now[key] === before[key])) throw fileChangedError(path, when);
}

function fileChangedError(path: string, when: string): BackupError {
  return new BackupError('archiveMismatch', `${path} changed ${when}. Verify it again before you restore it.`, {
    path,
  });
}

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
