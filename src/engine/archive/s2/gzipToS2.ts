import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { messageOf, toBackupError } from '../../errors';
import { archiveDamagedError, archiveTruncatedError } from '../bytes/archiveErrors';
import { tarBlockSize } from '../bytes/tarBlocks';
import { encodeUncompressedS2Chunk, s2Header, S2Writer } from './writeS2';

/** Maximum number of zero bytes written at a time. */
const sliceSize = 1024 * 1024;

/**
 * Converts a gzip archive, as written by the 2020 preview servers, to an S2 stream that every server accepts. The tar
 * is stored uncompressed. The output is deterministic, and only one or two slices are held in memory.
 *
 * Extra zeros after the end of the tar are dropped, because servers 2.12.6 to 2.14 never read them and hang.
 *
 * @throws BackupError `archiveDamaged`, `archiveTruncated`, and any error from `chunks`.
 */
export async function* gzipToS2(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  yield s2Header;
  const gunzip = createGunzip({ chunkSize: 256 * 1024 });
  const pipelineDone = pipeline(Readable.from(chunks, { objectMode: false }), gunzip);
  // A pipeline error also surfaces in the loop below.
  pipelineDone.catch(() => undefined);
  const tar = new TarEndTrimmer();
  try {
    for await (const plain of gunzip as AsyncIterable<Buffer>) yield* tar.add(plain);
    yield* tar.end();
  } catch (error) {
    throw gzipError(error);
  } finally {
    gunzip.destroy();
    await pipelineDone.catch(() => undefined);
  }
}

/** Trims the trailing zeros of a tar to its two end-of-archive blocks. */
class TarEndTrimmer {
  private readonly s2 = new S2Writer(encodeUncompressedS2Chunk);
  private bytesWritten = 0;
  /** Number of trailing zero bytes held back because they may be the end of the tar. */
  private pendingZeroBytes = 0;

  *add(bytes: Uint8Array): Generator<Uint8Array, void> {
    let end = bytes.length;
    while (end > 0 && bytes[end - 1] === 0) end -= 1;
    if (end > 0) {
      yield* this.addZeros(this.pendingZeroBytes);
      yield* this.writeBytes(bytes.subarray(0, end));
      this.pendingZeroBytes = 0;
    }
    this.pendingZeroBytes += bytes.length - end;
  }

  *end(): Generator<Uint8Array, void> {
    const padding = -this.bytesWritten & (tarBlockSize - 1);
    yield* this.addZeros(Math.min(this.pendingZeroBytes, padding + 2 * tarBlockSize));
    yield* this.s2.end();
  }

  private *addZeros(count: number): Generator<Uint8Array, void> {
    for (let left = count; left > 0; left -= sliceSize)
      yield* this.writeBytes(new Uint8Array(Math.min(left, sliceSize)));
  }

  private writeBytes(bytes: Uint8Array): Uint8Array[] {
    this.bytesWritten += bytes.length;
    return this.s2.write(bytes);
  }
}

function gzipError(error: unknown): Error {
  const known = toBackupError(error);
  if (known === error || known.code !== 'internal') return known;
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  if (code === 'Z_BUF_ERROR') return archiveTruncatedError('the gzip file is truncated');
  return archiveDamagedError(`the gzip file cannot be read: ${messageOf(error)}`, error);
}
