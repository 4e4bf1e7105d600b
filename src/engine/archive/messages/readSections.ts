import type { ItemReader } from '../bytes/itemReader';
import { S2Decoder } from '../s2/s2Stream';
import { s2Header } from '../s2/writeS2';
import type { MessageIndex, Section, SeekPoint } from './messageIndex';
import { createRecordReader, type MessageRecord, type RecordExtent } from './messageRecords';

/** Range access to the S2 stream of an archive. */
export interface ArchiveBytes {
  /** Whether a read can start at any offset. False if every read must process all preceding bytes, as with gzip. */
  canSeek: boolean;
  read(begin: number, end: number): AsyncIterable<Uint8Array>;
}

/** Sections that are decompressed in a single pass. */
interface ReadRange {
  from: SeekPoint;
  to: SeekPoint;
  sections: Section[];
}

type RecordCallback = (record: MessageRecord) => void;

/**
 * Passes the messages of the given sections to a callback in order, skipping deleted messages. Long bodies are
 * truncated, and the bytes of a record are valid only during the call.
 *
 * @throws BackupError `archiveDamaged`, and any error from reading the archive.
 */
export async function readSections(
  index: MessageIndex,
  archive: ArchiveBytes,
  sections: readonly Section[],
  onRecord: RecordCallback,
): Promise<void> {
  const chunks = decodeSections(index, archive, sections, 'preview', onRecord);
  while ((await chunks.next()).done !== true);
}

/**
 * Yields the messages of the given sections in order and with complete bodies, skipping deleted messages. Each batch
 * holds the messages that end in one compressed chunk, and the next chunk is decoded only on request. The caller owns
 * the records, but one retained record can keep the memory of its entire batch alive.
 *
 * @throws BackupError `archiveDamaged`, and any error from reading the archive.
 */
export async function* readMessages(
  index: MessageIndex,
  archive: ArchiveBytes,
  sections: readonly Section[] = index.sections,
): AsyncGenerator<MessageRecord[], void> {
  const batch: MessageRecord[] = [];
  const chunks = decodeSections(index, archive, sections, 'complete', (record) => {
    const { bytes, headersAt, headersSize, bodySize } = record;
    batch.push({ ...record, bytes: Buffer.from(bytes.subarray(0, headersAt + headersSize + bodySize)) });
  });
  for await (const _ of chunks) if (batch.length > 0) yield batch.splice(0);
}

/** Passes the live messages of the sections to a callback, and pauses after each compressed chunk. */
async function* decodeSections(
  index: MessageIndex,
  archive: ArchiveBytes,
  requestedSections: readonly Section[],
  extent: RecordExtent,
  onRecord: RecordCallback,
): AsyncGenerator<void, void> {
  for (const { from, to, sections } of groupIntoReadRanges(index.seekPoints, requestedSections, archive.canSeek)) {
    let { position } = from;
    let reader: ItemReader | undefined;
    const decoder = new S2Decoder((plain) => {
      const end = position + plain.length;
      for (let section = sections[0]; section !== undefined && section.begin < end; section = sections[0]) {
        reader ??= createSectionReader(index, section, extent, onRecord);
        reader.write(plain.subarray(Math.max(0, section.begin - position), section.end - position));
        if (section.end > end) break;
        reader = undefined;
        sections.shift();
      }
      position = end;
    });
    decoder.write(s2Header);
    for await (const bytes of archive.read(from.compressed, to.compressed)) {
      for (let at = 0; at < bytes.length; yield) at = decoder.writeChunk(bytes, at);
    }
    decoder.end();
  }
}

function createSectionReader(
  { format, liveSequences }: MessageIndex,
  { firstSeq, lastSeq }: Section,
  extent: RecordExtent,
  onRecord: RecordCallback,
): ItemReader {
  // If a sequence was written twice, the server keeps the first record.
  let nextSeq = firstSeq;
  return createRecordReader(format, extent, (record) => {
    const { seq } = record;
    if (seq < nextSeq || seq > lastSeq) return;
    nextSeq = seq + 1n;
    if (liveSequences?.has(Number(seq >> 32n), Number(seq & 0xffff_ffffn)) !== false) onRecord(record);
  });
}

function groupIntoReadRanges(
  points: readonly SeekPoint[],
  sections: readonly Section[],
  canSeek: boolean,
): ReadRange[] {
  const ranges: ReadRange[] = [];
  let at = 0;
  for (const section of sections) {
    while (points[at + 1]!.position <= section.begin) at++;
    const from = points[at]!;
    while (points[at + 1]!.position < section.end) at++;
    const to = points[at + 1]!;
    const last = ranges.at(-1);
    if (last === undefined || (canSeek && last.to.position < from.position)) {
      ranges.push({ from, to, sections: [section] });
    } else {
      last.to = to;
      last.sections.push(section);
    }
  }
  return ranges;
}
