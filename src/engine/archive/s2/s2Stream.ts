import { crc32c, maskCrc } from './crc32c';
import { damaged, truncated } from '../bytes/failure';
import { limits } from '../bytes/limits';
import { decodeBlock, readBlockLength, storedBlock } from './s2Block';

const compressedChunk = 0x00;
const storedChunk = 0x01;
const seekIndexChunk = 0x99;
const paddingChunk = 0xfe;
const identifierChunk = 0xff;
const s2Identifier = 'S2sTwO';
const snappyIdentifier = 'sNaPpY';

const headerSize = 4;
const crcSize = 4;

/** Number of compressed bytes passed to the decoder at a time. */
const sliceSize = 4 * 1024;

/**
 * Splits input for an {@link S2Decoder} into small slices, so that the output of many small chunks is not in memory at
 * the same time.
 */
export function* inSlices(bytes: Uint8Array): Generator<Uint8Array, void> {
  for (let at = 0; at < bytes.length; at += sliceSize) yield bytes.subarray(at, at + sliceSize);
}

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
  plainBytes = 0;
  /** Number of chunks seen so far, including the current one. */
  chunks = 0;
  /** Start of the current chunk, as an offset in the compressed stream and in the uncompressed content. */
  readonly chunkStart = { compressed: 0, plain: 0 };

  private readonly header = new Uint8Array(headerSize);
  private body = new Uint8Array(64 * 1024);
  /** Number of bytes still needed to complete the current chunk header or body. */
  private missing = headerSize;
  private inHeader = true;
  private bodySize = 0;
  private skipping = false;
  private identified = false;
  private maxBlock: number = limits.s2Block;

  /**
   * @param onPlain Receives decoded bytes. They are valid only during the call, and the callback may overwrite them.
   */
  constructor(private readonly onPlain: (bytes: Uint8Array) => void) {}

  /** @throws BackupError `archiveDamaged` */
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
      const taken = Math.min(this.missing, bytes.length - position);
      this.keep(bytes, position, taken);
      position += taken;
      this.missing -= taken;
      this.compressedBytes += taken;
      if (this.missing > 0) break;
      if (this.inHeader) this.beginBody();
      // A chunk may have no body at all.
      if (this.missing > 0) continue;
      this.endBody();
      break;
    }
    return position;
  }

  /** @throws BackupError `archiveTruncated` unless the input ends at a chunk boundary. */
  end(): void {
    if (!this.identified) throw truncated('it is shorter than the 10-byte S2 header');
    if (!this.inHeader || this.missing !== headerSize) {
      throw truncated(`it ends inside chunk ${this.chunks + (this.inHeader ? 1 : 0)}`);
    }
  }

  private keep(bytes: Uint8Array, position: number, count: number): void {
    if (this.inHeader) {
      const at = headerSize - this.missing;
      for (let i = 0; i < count; i++) this.header[at + i] = bytes[position + i]!;
      // Every S2 stream starts with this byte. Fail early instead of waiting for a body that never arrives.
      if (!this.identified && this.header[0] !== identifierChunk) throw notS2(this.header);
    } else if (!this.skipping) {
      this.body.set(bytes.subarray(position, position + count), this.bodySize - this.missing);
    }
  }

  private beginBody(): void {
    const [type, a, b, c] = this.header as unknown as [number, number, number, number];
    const size = a | (b << 8) | (c << 16);
    this.chunks++;
    this.chunkStart.compressed = this.compressedBytes - headerSize;
    this.chunkStart.plain = this.plainBytes;
    this.skipping = type === seekIndexChunk || type === paddingChunk;
    if (!this.skipping) this.checkHeader(type, size);
    if (!this.skipping && size > this.body.length) this.body = new Uint8Array(size);
    this.inHeader = false;
    this.bodySize = size;
    this.missing = size;
  }

  private checkHeader(type: number, size: number): void {
    if (type === identifierChunk) {
      if (size !== s2Identifier.length) throw damaged('a stream identifier has the wrong length');
    } else if (type === compressedChunk) {
      if (size <= crcSize || size > limits.s2Compressed)
        throw damaged(`a compressed block has an invalid size of ${size} bytes`);
    } else if (type === storedChunk) {
      if (size < crcSize || size - crcSize > this.maxBlock)
        throw damaged(`an uncompressed block has an invalid size of ${size} bytes`);
    } else {
      // S2 defines more skippable types (0x80 and up), but no server writes them, and one flipped bit would turn a data
      // chunk into one.
      throw damaged(`chunk type 0x${type.toString(16)} is not used by any NATS server`);
    }
  }

  private endBody(): void {
    const type = this.header[0];
    if (type === identifierChunk) this.identify();
    else if (type === compressedChunk) this.decompress();
    else if (type === storedChunk) this.emit(storedBlock(this.body, crcSize, this.bodySize));
    this.inHeader = true;
    this.missing = headerSize;
  }

  private identify(): void {
    const text = String.fromCharCode(...this.body.subarray(0, this.bodySize));
    if (text !== s2Identifier && text !== snappyIdentifier) throw damaged('a stream identifier is invalid');
    this.maxBlock = text === s2Identifier ? limits.s2Block : limits.snappyBlock;
    this.identified = true;
  }

  private decompress(): void {
    const { length, used } = readBlockLength(this.body, crcSize, this.bodySize);
    if (length > this.maxBlock) throw damaged(`a block has an invalid size of ${length} bytes`);
    this.emit(decodeBlock(this.body, crcSize + used, this.bodySize, length));
  }

  private emit(plain: Uint8Array): void {
    const [a, b, c, d] = this.body as unknown as [number, number, number, number];
    const stored = (a | (b << 8) | (c << 16) | (d << 24)) >>> 0;
    if (maskCrc(crc32c(plain, 0, plain.length)) !== stored) throw damaged('the checksum of a block does not match');
    this.plainBytes += plain.length;
    if (plain.length > 0) this.onPlain(plain);
  }
}

function notS2(header: Uint8Array): Error {
  const gzip = header[0] === 0x1f;
  return damaged(gzip ? 'it is compressed with gzip, not with S2' : 'it does not start with an S2 header');
}
