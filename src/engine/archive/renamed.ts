import type { ArchiveFormat, ConsumerConfig } from '../model';
import { inactiveSubject } from '../util/inactiveSubject';
import { isObject } from '../util/isObject';
import { stringifyJson } from '../util/json/losslessJson';
import { truncated } from './bytes/failure';
import { limits, withinLimit } from './bytes/limits';
import { parseObject } from './bytes/metaFile';
import { VarintReader } from './bytes/varint';
import { inSlices, S2Decoder } from './s2/s2Stream';
import { S2Writer, s2Header, smallS2Chunk } from './s2/writeS2';
import { RenamedTar, type StreamChanges } from './v1/renamedTar';
import { natsArchiveMagic } from './v2/natsArchive';

type Chunks = AsyncGenerator<Uint8Array, void, undefined>;
type Write = (bytes: Uint8Array) => void;

/** Converts the uncompressed content of an archive while it streams through. */
interface Converter {
  take(bytes: Uint8Array): void;
  finish(): void;
}

/**
 * A verified archive V1 as one of a stream of another name: there is no second copy on disk, and a chunk or two in memory.
 *
 * @throws BackupError `archiveDamaged`, `archiveTruncated`, `limitExceeded`, and what `chunks` throws
 */
export async function* renamed(chunks: AsyncIterable<Uint8Array>, name: string): Chunks {
  yield s2Header;
  yield* convert(chunks, (write) => new RenamedTar(name, write), smallS2Chunk);
}

/**
 * Returns a verified archive for the stream `name`, with every push consumer redirected to its {@link inactiveSubject}. A
 * consumer starts to deliver before the restore's reply arrives, so an update after the restore would be too late.
 *
 * @throws as {@link renamed}
 */
export async function* redirected(chunks: AsyncIterable<Uint8Array>, name: string, format: ArchiveFormat): Chunks {
  const redirect = (config: ConsumerConfig) => inactiveSubject(name, config);
  const create = (write: Write) =>
    format === 'v1' ? new RenamedTar(name, write, undefined, redirect) : new RedirectedConsumers(redirect, write);
  yield s2Header;
  yield* convert(chunks, create, smallS2Chunk);
}

/**
 * The tar inside a verified archive V1, as the data directory of a stopped server wants its files.
 *
 * @throws as {@link renamed}
 */
export function tarForStore(chunks: AsyncIterable<Uint8Array>, changes: StreamChanges): Chunks {
  const create = (write: Write) => new RenamedTar(changes.config.name, write, changes);
  return convert(chunks, create, (slice) => slice.slice());
}

async function* convert(
  chunks: AsyncIterable<Uint8Array>,
  createConverter: (write: Write) => Converter,
  toChunk: (slice: Uint8Array) => Uint8Array,
): Chunks {
  const writer = new S2Writer(toChunk);
  const ready: Uint8Array[] = [];
  const converter = createConverter((bytes) => void ready.push(...writer.write(bytes)));
  const decoder = new S2Decoder((plain) => converter.take(plain));
  for await (const chunk of chunks) {
    for (const slice of inSlices(chunk)) {
      decoder.write(slice);
      yield* ready.splice(0);
    }
  }
  decoder.end();
  converter.finish();
  yield* ready.splice(0);
  yield* writer.end();
}

/** Changes the deliver subjects in the uncompressed content of a verified V2 archive. Buffers at most one consumer. */
class RedirectedConsumers implements Converter {
  private readonly numbers = new VarintReader();
  private readonly parts: Buffer[] = [];
  /** Bytes that the current entry still lacks, if its size is known. */
  private lacking = 0;
  private hasMagic = false;
  /** Number of consumer entries still to come. Undefined until `state.json` is read. */
  private remaining: number | undefined;

  /**
   * @param redirect returns a consumer's new deliver subject, or undefined to keep it
   * @param write receives the new content, in memory that may change afterwards
   */
  constructor(
    private readonly redirect: (config: ConsumerConfig) => string | undefined,
    private readonly write: (bytes: Uint8Array) => void,
  ) {}

  /** @throws BackupError `archiveDamaged`, `limitExceeded` */
  take(bytes: Uint8Array): void {
    if (this.remaining === 0) return this.write(bytes);
    this.parts.push(Buffer.from(bytes));
    this.lacking -= bytes.length;
    if (this.lacking > 0) return;
    let held = Buffer.concat(this.parts.splice(0));
    while (this.remaining !== 0) {
      const used = this.hasMagic ? this.copyEntry(held) : this.copyMagic(held);
      if (used === 0) return void this.parts.push(held);
      held = held.subarray(used);
    }
    this.write(held);
  }

  /** @throws BackupError `archiveTruncated` */
  finish(): void {
    if (this.remaining !== 0) throw truncated('it ends before its last consumer');
  }

  private copyMagic(held: Buffer): number {
    if (held.length < natsArchiveMagic.length) return 0;
    this.write(held.subarray(0, natsArchiveMagic.length));
    this.hasMagic = true;
    return natsArchiveMagic.length;
  }

  /** Copies the next entry and returns its size, or 0 if it is incomplete. */
  private copyEntry(held: Buffer): number {
    const numbers = this.numbers.at(held, 0, held.length);
    if (!numbers.read()) return 0;
    const nameSize = withinLimit(numbers.number, limits.entryName, 'the length of a name');
    // Time, sequence and header size are copied unchanged.
    if (!numbers.read() || !numbers.read() || !numbers.read()) return 0;
    const sizeAt = numbers.position;
    if (!numbers.read()) return 0;
    const [nameAt, dataAt] = [numbers.position, numbers.position + nameSize];
    const end = dataAt + withinLimit(numbers.number, limits.consumer, 'the size of an entry');
    this.lacking = end - held.length;
    if (this.lacking > 0) return 0;
    const data = this.convert(held.subarray(dataAt, end));
    [held.subarray(0, sizeAt), encodeVarint(data.length), held.subarray(nameAt, dataAt), data].forEach(this.write);
    return end;
  }

  private convert(data: Uint8Array): Uint8Array {
    const json = parseObject(data, 'an entry');
    if (this.remaining === undefined) {
      this.remaining = Number(json['consumer_count'] ?? 0);
      return data;
    }
    this.remaining -= 1;
    const config = isObject(json['config']) ? json['config'] : {};
    const subject = this.redirect(config);
    if (subject === undefined) return data;
    return Buffer.from(stringifyJson({ ...json, config: { ...config, deliver_subject: subject } }));
  }
}

function encodeVarint(value: number): Uint8Array {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 0x80; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80);
  return Uint8Array.of(...bytes, rest);
}
