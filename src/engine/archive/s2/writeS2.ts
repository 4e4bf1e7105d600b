import { maxVarintBytes, writeVarint } from '../bytes/integers';
import { loadWasm } from '../bytes/wasm';
import { crc32c, maskCrc } from './crc32c';
import { compressedChunk, crcSize, headerSize, storedChunk } from './s2Stream';

/** Uncompressed bytes per chunk. Matches the largest chunks that servers write. */
const sliceSize = 1024 * 1024;
/** Buffer size that suffices for an archive without messages. A backup can write thousands of them. */
const initialSliceSize = 4096;

/** Maximum size of a chunk that an {@link S2Writer} produces. */
export const maxS2WriterChunkBytes = headerSize + crcSize + maxVarintBytes + sliceSize;

/** Stream identifier chunk at the start of every S2 stream. */
export const s2Header: Uint8Array = Uint8Array.of(0xff, 6, 0, 0, ...Buffer.from('S2sTwO'));

/** Wraps `bytes` (at most 4 MiB) in one uncompressed S2 chunk, which every server can read. */
export function encodeUncompressedS2Chunk(bytes: Uint8Array): Uint8Array {
  return encodeChunk(storedChunk, bytes, [bytes]);
}

/**
 * Wraps `bytes` (at most 4 MiB) in one S2 chunk, compressed if that is smaller.
 *
 * @param target Buffer for the chunk. Default: a new buffer.
 */
export function encodeSmallestS2Chunk(bytes: Uint8Array, target?: Uint8Array): Uint8Array {
  const wasm = loadWasm();
  const address = wasm.addressOf(bytes, 0, bytes.length);
  // The checksum uses this view, so that the bytes are copied into WebAssembly memory only once.
  const plain = wasm.memory.subarray(address, address + bytes.length);
  const size = wasm.call.encode(address, bytes.length);
  if (size === 0) return encodeChunk(storedChunk, plain, [plain], target);
  const length = new Uint8Array(maxVarintBytes);
  const encodedAt = wasm.call.encodedAt.value;
  const body = [
    length.subarray(0, writeVarint(length, 0, 0, bytes.length)),
    wasm.memory.subarray(encodedAt, encodedAt + size),
  ];
  return encodeChunk(compressedChunk, plain, body, target);
}

function encodeChunk(type: number, plain: Uint8Array, body: readonly Uint8Array[], target?: Uint8Array): Uint8Array {
  const size = body.reduce((sum, part) => sum + part.length, crcSize);
  const chunk = target?.subarray(0, headerSize + size) ?? new Uint8Array(headerSize + size);
  chunk.set([type, size & 255, (size >>> 8) & 255, size >>> 16]);
  new DataView(chunk.buffer, chunk.byteOffset).setUint32(headerSize, maskCrc(crc32c(plain, 0, plain.length)), true);
  let at = headerSize + crcSize;
  for (const part of body) {
    chunk.set(part, at);
    at += part.length;
  }
  return chunk;
}

/** Splits input slices of any size into S2 chunks. The same bytes always produce the same chunks. */
export class S2Writer<Chunk = Uint8Array> {
  private slice = new Uint8Array(initialSliceSize);
  private bufferedBytes = 0;

  /** @param toChunk Encodes one slice, which is valid only during the call. */
  constructor(private readonly toChunk: (bytes: Uint8Array) => Chunk) {}

  /** Buffers `bytes` and returns the encoded chunks that they complete. */
  write(bytes: Uint8Array): Chunk[] {
    const chunks: Chunk[] = [];
    for (let at = 0; at < bytes.length;) {
      const part = bytes.subarray(at, at + sliceSize - this.bufferedBytes);
      at += part.length;
      if (part.length === sliceSize) {
        chunks.push(this.toChunk(part));
        continue;
      }
      if (this.bufferedBytes + part.length > this.slice.length) this.growSlice(this.bufferedBytes + part.length);
      this.slice.set(part, this.bufferedBytes);
      this.bufferedBytes += part.length;
      if (this.bufferedBytes === sliceSize) chunks.push(...this.end());
    }
    return chunks;
  }

  /** Encodes any buffered bytes as a final chunk. Returns an empty array if nothing is buffered. */
  end(): Chunk[] {
    const rest = this.slice.subarray(0, this.bufferedBytes);
    this.bufferedBytes = 0;
    return rest.length === 0 ? [] : [this.toChunk(rest)];
  }

  private growSlice(minBytes: number): void {
    const slice = new Uint8Array(Math.min(sliceSize, 4 * minBytes));
    slice.set(this.slice);
    this.slice = slice;
  }
}
