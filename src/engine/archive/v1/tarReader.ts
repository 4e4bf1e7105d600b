import { Header } from 'tar/core/raw';
import { archiveDamagedError, archiveTruncatedError } from '../bytes/archiveErrors';
import { limits, requireWithinLimit } from '../bytes/limits';
import { tarBlockSize } from '../bytes/tarBlocks';

const zeroBlock = Buffer.alloc(tarBlockSize);

/** Receives the contents of one file. */
export interface FileSink {
  /** Receives the next bytes. It may modify them, but must not retain them. */
  write(bytes: Uint8Array): void;
  end(): void;
}

/** Returns the sink for a file in the tar, given its path as written and its size in bytes. */
type OpenFile = (path: string, size: number) => FileSink;

/**
 * Reads a tar as NATS servers write it: regular files, each with an optional extended header, followed by two zero blocks and
 * nothing else. The `tar` package is used only to decode headers. Its parser accepts a tar that is truncated between
 * two files or has trailing bytes, and would decompress one that starts with the gzip magic number.
 */
export class TarReader {
  /** Offset in the tar of the bytes being read. During a file's first `write`, this is the offset of its contents. */
  position = 0;
  private readonly block = Buffer.alloc(tarBlockSize);
  private blockBytes = 0;
  private extendedHeader: ExtendedHeader | undefined;
  private paxText: Buffer | undefined;
  private paxBytes = 0;
  private sink: FileSink | undefined;
  private path = '';
  /** Remaining bytes of the current file. `paddingLeft` counts the zeros that pad its last block. */
  private fileBytesLeft = 0;
  private paddingLeft = 0;
  private zeroBlocks = 0;

  /**
   * @param onBlock Receives each block that is not file content: the headers of a file before it is opened, and the end
   * marker. The buffer is reused for the next block.
   */
  constructor(
    private readonly openFile: OpenFile,
    private readonly onBlock: (block: Uint8Array) => void = () => undefined,
  ) {}

  /**
   * Consumes the next bytes of the tar.
   *
   * @throws BackupError `archiveDamaged`, `limitExceeded`
   */
  write(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const consumedBytes = this.consume(bytes, at);
      this.position += consumedBytes;
      at += consumedBytes;
    }
  }

  /**
   * Checks that the tar is complete.
   *
   * @throws BackupError `archiveTruncated` unless the input ended with the two zero blocks.
   */
  end(): void {
    if (this.sink !== undefined) throw archiveTruncatedError(`it ends inside ${this.path}`);
    if (this.zeroBlocks < 2 || this.blockBytes > 0) {
      throw archiveTruncatedError(
        this.path === '' ? 'it ends before its first file' : `it ends after ${this.path} without an end marker`,
      );
    }
  }

  private consume(bytes: Uint8Array, position: number): number {
    if (this.fileBytesLeft > 0) return this.consumeFileBytes(bytes, position);
    if (this.paddingLeft > 0) return this.consumePadding(bytes, position);
    return this.consumeHeaderBlock(bytes, position);
  }

  private consumeFileBytes(bytes: Uint8Array, position: number): number {
    const consumedBytes = Math.min(this.fileBytesLeft, bytes.length - position);
    this.sink?.write(bytes.subarray(position, position + consumedBytes));
    this.fileBytesLeft -= consumedBytes;
    if (this.fileBytesLeft === 0) this.endFile();
    return consumedBytes;
  }

  private endFile(): void {
    this.sink?.end();
    this.sink = undefined;
  }

  private consumePadding(bytes: Uint8Array, position: number): number {
    const consumedBytes = Math.min(this.paddingLeft, bytes.length - position);
    this.paddingLeft -= consumedBytes;
    return consumedBytes;
  }

  private consumeHeaderBlock(bytes: Uint8Array, position: number): number {
    if (this.zeroBlocks === 2) throw archiveDamagedError('there are bytes after the end of the tar');
    const consumedBytes = Math.min(tarBlockSize - this.blockBytes, bytes.length - position);
    this.block.set(bytes.subarray(position, position + consumedBytes), this.blockBytes);
    this.blockBytes += consumedBytes;
    if (this.blockBytes < tarBlockSize) return consumedBytes;
    this.blockBytes = 0;
    this.onBlock(this.block);
    if (this.paxText === undefined) this.readHeader();
    else this.appendPaxBlock(this.paxText);
    return consumedBytes;
  }

  private readHeader(): void {
    if (this.block.equals(zeroBlock)) {
      if (this.extendedHeader !== undefined)
        throw archiveDamagedError(`the tar ends between the two headers of a file after ${this.path}`);
      this.zeroBlocks++;
      return;
    }
    if (this.zeroBlocks > 0) throw archiveDamagedError('the tar continues after a block of zeros');
    const header = decodeHeader(this.block);
    if (!header.cksumValid)
      throw archiveDamagedError(
        `the tar header ${this.path === '' ? 'at the beginning' : `after ${this.path}`} does not match its checksum`,
      );
    const { size = -1 } = header;
    const path = this.extendedHeader?.path ?? header.path ?? '';
    if (header.type === 'ExtendedHeader') {
      if (this.extendedHeader !== undefined) throw archiveDamagedError(`${path} has two extended headers`);
      this.paxText = Buffer.alloc(
        requireWithinLimit(size, limits.paxHeader, `the size of the extended header ${path}`),
      );
      this.paxBytes = 0;
      if (size === 0) this.finishPaxHeader(this.paxText);
    } else if (header.type === 'File' || header.type === 'OldFile') {
      this.beginFile(path, requireWithinLimit(size, Number.MAX_SAFE_INTEGER, `the size of ${path}`));
    } else {
      throw archiveDamagedError(`${path} is a tar entry of type ${header.type}, which NATS servers do not write`);
    }
  }

  private beginFile(path: string, size: number): void {
    this.extendedHeader = undefined;
    this.path = path;
    this.sink = this.openFile(path, size);
    this.fileBytesLeft = size;
    this.paddingLeft = (tarBlockSize - (size % tarBlockSize)) % tarBlockSize;
    if (size === 0) this.endFile();
  }

  private appendPaxBlock(text: Buffer): void {
    const count = Math.min(tarBlockSize, text.length - this.paxBytes);
    this.block.copy(text, this.paxBytes, 0, count);
    this.paxBytes += count;
    if (this.paxBytes === text.length) this.finishPaxHeader(text);
  }

  private finishPaxHeader(text: Buffer): void {
    this.extendedHeader = readExtendedHeader(text);
    this.paxText = undefined;
  }
}

/** Offsets and sizes of the numeric header fields: mode, owner, group, size, modification time and device numbers. */
const numberFields = [
  [100, 8],
  [108, 8],
  [116, 8],
  [124, 12],
  [136, 12],
  [329, 8],
  [337, 8],
] as const;

/**
 * Decodes a header after checking for problems that the `tar` package ignores, but that make a server reject the header
 * or parse it differently.
 */
function decodeHeader(block: Buffer): Header {
  const isNumber = ([at, size]: (typeof numberFields)[number]) =>
    /^[0-7]*[ \0]*$/.test(block.toString('latin1', at, at + size));
  if (block.toString('latin1', 257, 265) === 'ustar\x0000' && numberFields.every(isNumber)) {
    try {
      return new Header(block);
    } catch (error) {
      throw archiveDamagedError('a tar header is unreadable', error);
    }
  }
  throw archiveDamagedError('a tar header is unreadable');
}

/** Attributes from the extended (PAX) header that precedes a tar entry. */
interface ExtendedHeader {
  /** Path that overrides the one in the entry's own header. */
  path?: string;
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Patterns for the allowed values of the PAX records that servers write, by record name. Any other record either
 * changes how a server reads the entry or has no effect.
 */
const allowedRecordPatterns: Readonly<Record<string, RegExp>> = { mtime: /^\d{1,12}(\.\d{1,9})?$/, path: /^[^\0]+$/ };

/**
 * Parses an extended header, and rejects anything that no NATS server writes. Tar parsers silently ignore unsupported
 * records, and different parsers support different ones.
 *
 * @throws BackupError `archiveDamaged`
 */
function readExtendedHeader(text: Buffer): ExtendedHeader {
  const values = new Map<string, string>();
  for (let start = 0; start < text.length;) {
    // Each record starts with its own length.
    const space = text.indexOf(0x20, start);
    const digits = text.toString('latin1', start, Math.max(start, space));
    const end = start + Number(digits);
    if (!/^[1-9]\d{0,6}$/.test(digits) || end > text.length || end <= space || text[end - 1] !== 0x0a)
      throw unreadableHeaderError();
    const [, name = '', value = ''] = /^([^=]*)=(.*)$/s.exec(decode(text.subarray(space + 1, end - 1))) ?? [];
    if (!Object.hasOwn(allowedRecordPatterns, name) || !allowedRecordPatterns[name]?.test(value) || values.has(name))
      throw unreadableHeaderError();
    values.set(name, value);
    start = end;
  }
  const path = values.get('path');
  return path === undefined ? {} : { path };
}

function decode(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch {
    throw unreadableHeaderError();
  }
}

function unreadableHeaderError(): Error {
  return archiveDamagedError('an extended tar header is unreadable or was not written by a NATS server');
}
