import { crc32c, maskCrc } from './crc32c';
import { archiveDamagedError, archiveTruncatedError } from '../bytes/archiveErrors';
import { limits } from '../bytes/limits';
import { decodeBlock, readBlockLength, copyStoredBlock } from './s2Block';

export const compressedChunk = 0x00;
export const storedChunk = 0x01;
const seekIndexChunk = 0x99;
const paddingChunk = 0xfe;
const identifierChunk = 0xff;
const s2Identifier = 'S2sTwO';
const snappyIdentifier = 'sNaPpY';

export const headerSize = 4;
export const crcSize = 4;

/** Number of compressed bytes passed to the decoder at a time. */
const sliceSize = 4 * 1024;

/**
 * Splits input for an {@link S2Decoder} into small slices, so that the output of many small chunks is not in memory at
 * the same time.
 */
export function* splitIntoSlices(bytes: Uint8Array): Generator<Uint8Array, void> {
  for (let at = 0; at < bytes.length; at += sliceSize) yield bytes.subarray(at, at + sliceSize);
}

/** The buffer of the last finished decoder, if it is free. Copying a block starts two decoders, and new buffers would pile up. */
const spareBodies: Uint8Array[] = [];

/**
 * Decodes an S2 stream from slices of any size, and verifies the CRC of every chunk.
 *
 * Concatenated streams are read as one. Only one chunk and its content are held in memory, regardless of the stream's
 * length.
 */
export class S2Decoder {
  /** Number of compressed bytes consumed so far. */
  compressedBytes = 0;
  /** Number of uncompressed bytes emitted so far. */
  uncompressedBytes = 0;
  /** Number of chunks seen so far, including the current one. */
  chunkCount = 0;
  /** Start of the current chunk, as an offset in the compressed stream and in the uncompressed content. */
  readonly chunkStart = { compressed: 0, plain: 0 };

  private readonly header = new Uint8Array(headerSize);
  private body = spareBodies.pop() ?? new Uint8Array(64 * 1024);
  /** Number of bytes still needed to complete the current chunk header or body. */
  private remainingBytes = headerSize;
  private inHeader = true;
  private bodySize = 0;
  private isSkippingChunk = false;
  private hasStreamIdentifier = false;
  private maxBlockBytes: number = limits.s2Block;

  /**
   * @param onDecoded Receives decoded bytes. They are valid only during the call, and the callback may overwrite them.
   */
  constructor(private readonly onDecoded: (bytes: Uint8Array) => void) {}

  /**
   * Decodes the next bytes of the stream.
   *
   * @throws BackupError `archiveDamaged`
   */
  write(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) at = this.writeChunk(bytes, at);
  }

  /**
   * Consumes `bytes` starting at `position`, but stops at the end of a chunk, so that one call emits at most one chunk.
   *
   * @returns The position after the last consumed byte.
   * @throws BackupError `archiveDamaged`
   */
  writeChunk(bytes: Uint8Array, position: number): number {
    while (position < bytes.length) {
      const consumedBytes = Math.min(this.remainingBytes, bytes.length - position);
      this.bufferChunkBytes(bytes, position, consumedBytes);
      position += consumedBytes;
      this.remainingBytes -= consumedBytes;
      this.compressedBytes += consumedBytes;
      if (this.remainingBytes > 0) break;
      if (this.inHeader) this.beginBody();
      // A chunk may have no body at all.
      if (this.remainingBytes > 0) continue;
      this.endBody();
      break;
    }
    return position;
  }

  /**
   * Checks that the stream is complete.
   *
   * @throws BackupError `archiveTruncated` unless the input ends at a chunk boundary.
   */
  end(): void {
    if (!this.hasStreamIdentifier) throw archiveTruncatedError('it is shorter than the 10-byte S2 header');
    if (!this.inHeader || this.remainingBytes !== headerSize) {
      throw archiveTruncatedError(`it ends inside chunk ${this.chunkCount + (this.inHeader ? 1 : 0)}`);
    }
    spareBodies[0] = this.body;
    this.body = new Uint8Array(0);
  }

  private bufferChunkBytes(bytes: Uint8Array, position: number, count: number): void {
    if (this.inHeader) {
      const at = headerSize - this.remainingBytes;
      for (let i = 0; i < count; i++) this.header[at + i] = bytes[position + i]!;
      // Every S2 stream starts with this byte. Fail early instead of waiting for a body that never arrives.
      if (!this.hasStreamIdentifier && this.header[0] !== identifierChunk) throw notS2StreamError(this.header);
    } else if (!this.isSkippingChunk) {
      this.body.set(bytes.subarray(position, position + count), this.bodySize - this.remainingBytes);
    }
  }

  private beginBody(): void {
    const [type, a, b, c] = this.header as unknown as [number, number, number, number];
    const size = a | (b << 8) | (c << 16);
    this.chunkCount++;
    this.chunkStart.compressed = this.compressedBytes - headerSize;
    this.chunkStart.plain = this.uncompressedBytes;
    this.isSkippingChunk = type === seekIndexChunk || type === paddingChunk;
    if (!this.isSkippingChunk) this.checkHeader(type, size);
    if (!this.isSkippingChunk && size > this.body.length) this.body = new Uint8Array(size);
    this.inHeader = false;
    this.bodySize = size;
    this.remainingBytes = size;
  }

  private checkHeader(type: number, size: number): void {
    if (type === identifierChunk) {
      if (size !== s2Identifier.length) throw archiveDamagedError('a stream identifier has the wrong length');
    } else if (type === compressedChunk) {
      if (size <= crcSize || size > limits.s2Compressed)
        throw archiveDamagedError(`a compressed block has an invalid size of ${size} bytes`);
    } else if (type === storedChunk) {
      if (size < crcSize || size - crcSize > this.maxBlockBytes)
        throw archiveDamagedError(`an uncompressed block has an invalid size of ${size} bytes`);
    } else {
      // S2 defines more skippable chunk types (0x80 and up). Reject them, because no server writes them and a single
      // flipped bit could turn a data chunk into a skippable chunk.
      throw archiveDamagedError(`chunk type 0x${type.toString(16)} is not used by any NATS server`);
    }
  }

  private endBody(): void {
    const type = this.header[0];
    if (type === identifierChunk) this.readStreamIdentifier();
    else if (type === compressedChunk) this.decompress();
    else if (type === storedChunk) this.emit(copyStoredBlock(this.body, crcSize, this.bodySize));
    this.inHeader = true;
    this.remainingBytes = headerSize;
  }

  private readStreamIdentifier(): void {
    const text = String.fromCharCode(...this.body.subarray(0, this.bodySize));
    if (text !== s2Identifier && text !== snappyIdentifier) throw archiveDamagedError('a stream identifier is invalid');
    this.maxBlockBytes = text === s2Identifier ? limits.s2Block : limits.snappyBlock;
    this.hasStreamIdentifier = true;
  }

  private decompress(): void {
    const { length, prefixBytes: used } = readBlockLength(this.body, crcSize, this.bodySize);
    if (length > this.maxBlockBytes) throw archiveDamagedError(`a block has an invalid size of ${length} bytes`);
    this.emit(decodeBlock(this.body, crcSize + used, this.bodySize, length));
  }

  private emit(plain: Uint8Array): void {
    const [a, b, c, d] = this.body as unknown as [number, number, number, number];
    const storedCrc = (a | (b << 8) | (c << 16) | (d << 24)) >>> 0;
    if (maskCrc(crc32c(plain, 0, plain.length)) !== storedCrc)
      throw archiveDamagedError('the checksum of a block does not match');
    this.uncompressedBytes += plain.length;
    if (plain.length > 0) this.onDecoded(plain);
  }
}

function notS2StreamError(header: Uint8Array): Error {
  const isGzip = header[0] === 0x1f;
  return archiveDamagedError(
    isGzip ? 'it is compressed with gzip, not with S2' : 'it does not start with an S2 header',
  );
}
