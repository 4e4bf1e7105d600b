import { archiveDamagedError, archiveTruncatedError } from '../bytes/archiveErrors';
import { ItemReader } from '../bytes/itemReader';
import { limits } from '../bytes/limits';
import { VarintReader } from '../bytes/varint';
import { S2Decoder } from '../s2/s2Stream';
import { natsArchiveMagic } from './natsArchive';

/** One entry of a V2 archive: `state.json` or a consumer if `seq` is 0, otherwise a message. */
export interface ArchiveEntry {
  /** The subject or entry name, with one character per byte (Latin-1), because a subject need not be valid UTF-8. */
  name: string;
  /** Timestamp in nanoseconds since the Unix epoch. */
  time: bigint;
  seq: bigint;
  headers: Uint8Array;
  body: Uint8Array;
}

/** Entries in archive order. They come in batches because one promise per message would dominate the run time. */
export type EntryBatches = AsyncIterable<readonly ArchiveEntry[]>;

/**
 * Decodes a V2 archive that has already been verified, one compressed chunk at a time.
 *
 * @throws BackupError `archiveDamaged`, `archiveTruncated`, `limitExceeded`, and whatever `chunks` throws
 */
export async function* readEntries(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<ArchiveEntry[], void> {
  const parser = new EntryParser();
  const items = new ItemReader((bytes, start, end) => parser.read(bytes, start, end), limits.message);
  const decoder = new S2Decoder((plain) => items.write(plain));
  for await (const chunk of chunks) {
    for (let position = 0; position < chunk.length;) {
      position = decoder.writeChunk(chunk, position);
      if (parser.entries.length > 0) yield parser.entries.splice(0);
    }
  }
  decoder.end();
  if (!parser.hasEnded) throw archiveTruncatedError('it has no end marker');
}

class EntryParser {
  readonly entries: ArchiveEntry[] = [];
  hasEnded = false;
  private hasReadMagic = false;
  private readonly numbers = new VarintReader();

  /**
   * Parses the magic string or the next entry. Like every `ReadItem`, returns the size of the item, or the required
   * number of bytes as a negative number if the item is incomplete.
   */
  read(bytes: Uint8Array, start: number, end: number): number {
    if (this.hasEnded) throw archiveDamagedError('there are bytes after its end marker');
    if (!this.hasReadMagic) return this.readMagic(bytes, start, end);
    const numbers = this.numbers.setInput(bytes, start, end);
    const needMoreInput = -(end - start + 1);
    if (!numbers.read()) return needMoreInput;
    const nameSize = numbers.number;
    if (!numbers.read()) return needMoreInput;
    const time = numbers.signed;
    if (!numbers.read()) return needMoreInput;
    const seq = numbers.bigint;
    if (!numbers.read()) return needMoreInput;
    const bodyStart = nameSize + numbers.number;
    if (!numbers.read()) return needMoreInput;
    const entryEnd = numbers.position + bodyStart + numbers.number;
    if (entryEnd > end) return start - entryEnd;
    this.hasEnded = seq === 0n && nameSize === 0;
    if (!this.hasEnded) {
      // The decoder reuses its memory, so the entry needs a copy.
      const data = Buffer.from(bytes.subarray(numbers.position, entryEnd));
      const name = data.toString('latin1', 0, nameSize);
      this.entries.push({
        name,
        time,
        seq,
        headers: data.subarray(nameSize, bodyStart),
        body: data.subarray(bodyStart),
      });
    }
    return entryEnd - start;
  }

  private readMagic(bytes: Uint8Array, start: number, end: number): number {
    const size = natsArchiveMagic.length;
    if (end - start < size) return -size;
    this.hasReadMagic = String.fromCharCode(...bytes.subarray(start, start + size)) === natsArchiveMagic;
    if (!this.hasReadMagic) throw archiveDamagedError(`it does not begin with ${natsArchiveMagic}`);
    return size;
  }
}
