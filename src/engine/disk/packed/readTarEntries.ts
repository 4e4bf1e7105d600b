import { createReadStream } from 'node:fs';
import { pipeline, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { Header, Pax, type HeaderData } from 'tar/core/raw';
import { BackupError, messageOf } from '../../errors';
import { throwIfAborted } from '../../util/async/abort';
import { groupDigits } from '../../util/text/format';
import { readCompressionFormat } from '../compressionFormat';
import { fileError, systemErrorCodeOf } from '../fileError';

export const tarBlockBytes = 512;
const chunkBytes = 256 * 1024;

/** Maximum size of an entry that describes the next one, such as a long file name. */
const maxMetadataBytes = 1024 * 1024;

/** Maximum size of a name or link target, which is that of a path on Linux. */
const maxNameBytes = 4096;

interface TarEntry {
  /** Path as it is stored. It can be absolute or contain `..`. */
  path: string;
  type: 'file' | 'folder' | 'hardLink' | 'other';
  /** Stored path of the earlier entry that a hard link refers to. */
  target: string;
  size: number;
  /** The entry's bytes. They are skipped if the caller requests the next entry instead. */
  contents: AsyncIterable<Buffer>;
}

/**
 * Reads a tar file, compressed with gzip or not, as GNU tar and bsdtar write it. Memory use does not depend on its size.
 *
 * @throws BackupError `archiveTruncated`, `archiveDamaged`, `limitExceeded`, `fileAccess`, `cancelled`
 */
export async function* readTarEntries(file: string, signal?: AbortSignal): AsyncGenerator<TarEntry, void> {
  const isCompressed = (await readCompressionFormat(file)) === 'gzip';
  const stored = createReadStream(file, { highWaterMark: chunkBytes });
  const input = isCompressed ? pipeline(stored, createGunzip({ chunkSize: chunkBytes }), () => undefined) : stored;
  const reader = new ByteReader(file, input, signal);
  try {
    let overrides: HeaderData = {};
    for (let block = await reader.read(tarBlockBytes); block.some(Boolean); block = await reader.read(tarBlockBytes)) {
      const header = decodeHeader(block, file);
      const type = entryTypeOf(header);
      const size = header.size ?? 0;
      const fullSize = type === undefined ? size : (overrides.size ?? size);
      if (!Number.isSafeInteger(fullSize) || fullSize < 0) throw damagedError(file, 'an entry has an invalid size');
      const start = reader.position;
      if (type === undefined) {
        if (size > maxMetadataBytes) throw damagedError(file, 'an extended tar header is too large');
        overrides = { ...overrides, ...parseOverrides(header, await reader.read(size), file) };
      } else {
        const path = overrides.path ?? header.path ?? '';
        const target = overrides.linkpath ?? header.linkpath ?? '';
        overrides = {};
        yield { path, type, target, size: fullSize, contents: reader.readUpTo(start + fullSize) };
      }
      await reader.skipTo(start + Math.ceil(fullSize / tarBlockBytes) * tarBlockBytes);
    }
    // The gzip checksum follows the padding at the end of the tar.
    await reader.skipToEnd();
  } finally {
    input.destroy();
    stored.destroy();
    // Windows cannot remove a file that is still open.
    if (!stored.closed) await new Promise<void>((resolve) => stored.once('close', resolve));
  }
}

/** Returns undefined for an entry that only describes other entries. */
function entryTypeOf({ type }: Header): TarEntry['type'] | undefined {
  if (/ExtendedHeader|Long/.test(type)) return undefined;
  if (type === 'File' || type === 'OldFile' || type === 'ContiguousFile') return 'file';
  return type === 'Directory' || type === 'GNUDumpDir' ? 'folder' : type === 'Link' ? 'hardLink' : 'other';
}

function parseOverrides(header: Header, bytes: Buffer, file: string): HeaderData {
  const { path, linkpath, size } = parseExtendedHeader(header, bytes, file);
  if ([path, linkpath].some((name = '') => Buffer.byteLength(name) > maxNameBytes)) {
    const text = `${file} has a name or link target of more than ${groupDigits(maxNameBytes)} bytes. Pack only the backup's folder.`;
    throw new BackupError('limitExceeded', text);
  }
  return { ...(path && { path }), ...(linkpath && { linkpath }), ...(size && { size }) };
}

function parseExtendedHeader({ type }: Header, bytes: Buffer, file: string): HeaderData {
  const name = bytes.toString('utf8', 0, bytes.includes(0) ? bytes.indexOf(0) : undefined);
  if (type === 'NextFileHasLongPath' || type === 'OldGnuLongPath') return { path: name };
  if (type === 'NextFileHasLongLinkpath') return { linkpath: name };
  if (type === 'GlobalExtendedHeader') return {};
  try {
    // The records are not text: bsdtar, and GNU tar with --xattrs, store binary attributes in them.
    return Pax.parseBytes(bytes);
  } catch (error) {
    throw damagedError(file, `an extended tar header is invalid (${messageOf(error)})`);
  }
}

function decodeHeader(block: Buffer, file: string): Header {
  try {
    const header = new Header(block);
    if (header.cksumValid) return header;
  } catch {
    // An undecodable number is the same kind of damage as a wrong checksum.
  }
  throw damagedError(file, 'a tar header does not match its checksum');
}

function damagedError(file: string, reason: string): BackupError {
  return new BackupError('archiveDamaged', `${file} is damaged: ${reason}. Copy it again, or use another backup.`);
}

function truncatedError(file: string): BackupError {
  return new BackupError('archiveTruncated', `${file} is truncated. Copy it again, or use another backup.`);
}

/** Reads exact byte ranges from a stream, in order. */
class ByteReader {
  position = 0;
  private pending: Buffer = Buffer.alloc(0);
  private readonly chunks: AsyncIterator<Buffer>;

  constructor(
    private readonly file: string,
    input: Readable,
    private readonly signal: AbortSignal | undefined,
  ) {
    this.chunks = (input as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  }

  async *readUpTo(end: number): AsyncGenerator<Buffer, void> {
    while (this.position < end) yield await this.take(end);
  }

  async read(length: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    for await (const part of this.readUpTo(this.position + length)) parts.push(part);
    return Buffer.concat(parts);
  }

  async skipTo(end: number): Promise<void> {
    while (this.position < end) await this.take(end);
  }

  async skipToEnd(): Promise<void> {
    while (await this.fill());
  }

  private async take(end: number): Promise<Buffer> {
    if (this.pending.length === 0 && !(await this.fill())) throw truncatedError(this.file);
    const part = this.pending.subarray(0, end - this.position);
    this.pending = this.pending.subarray(part.length);
    this.position += part.length;
    return part;
  }

  /** Replaces the pending bytes with the next chunk. Returns false at the end of the stream. */
  private async fill(): Promise<boolean> {
    throwIfAborted(this.signal, `Unpacking ${this.file}`);
    try {
      const next = await this.chunks.next();
      if (next.done !== true) this.pending = next.value;
      return next.done !== true;
    } catch (error) {
      const code = systemErrorCodeOf(error);
      if (code === 'Z_BUF_ERROR') throw truncatedError(this.file);
      if (code === 'Z_DATA_ERROR') throw damagedError(this.file, `its gzip data is invalid (${messageOf(error)})`);
      throw fileError(error, 'read the file', this.file);
    }
  }
}
