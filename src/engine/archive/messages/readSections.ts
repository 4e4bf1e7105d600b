import { isUint64Greater, splitIntoHalves } from '../bytes/integers';
import type { ItemReader } from '../bytes/itemReader';
import { S2Decoder } from '../s2/s2Stream';
import { s2Header } from '../s2/writeS2';
import type { MessageIndex, Section, SeekPoint } from './messageIndex';
import { BatchCollector, type MessageRecord } from './messageSource';
import { createRecordReader, type RecordExtent } from './recordReader';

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

/**
 * Default number of records in a batch. A chunk can hold 20,000 small messages, whose records would outlive the young generation
 * of a worker's heap, so that collecting them would take most of the time.
 */
const defaultBatchLength = 512;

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
  const createReader = (section: Section) => createSectionReader(index, section, 'preview', onRecord);
  const chunks = decodeSections(index, archive, sections, createReader, new BatchCollector(true), Infinity);
  while ((await chunks.next()).done !== true);
}

/**
 * Yields the messages of the given sections in order and with complete bodies, skipping deleted messages. Each batch
 * holds messages that end in one compressed chunk, and the next chunk is decoded only on request. One retained
 * record keeps the memory of its entire chunk alive; `MessageRecord.with` creates a separate copy.
 *
 * @param options.inPlace Whether to reuse memory. If true, a batch is valid only until the next one is requested.
 * @throws BackupError `archiveDamaged`, and any error from reading the archive.
 */
export async function* readMessages(
  index: MessageIndex,
  archive: ArchiveBytes,
  sections: readonly Section[] = index.sections,
  { inPlace = false, batchLength = defaultBatchLength } = {},
): AsyncGenerator<MessageRecord[], void> {
  const collector = new BatchCollector(inPlace);
  const collect = (record: MessageRecord) => collector.add(record);
  const createReader = (section: Section) => createSectionReader(index, section, 'complete', collect);
  const chunks = decodeSections(index, archive, sections, createReader, collector, batchLength);
  try {
    while ((await chunks.next()).done !== true) {
      const batch = collector.takeBatch();
      if (batch.length > 0) yield batch;
    }
  } finally {
    await chunks.return();
  }
}

/** Passes the content of each section to its own reader, and pauses after each batch of records. */
async function* decodeSections(
  { seekPoints }: MessageIndex,
  archive: ArchiveBytes,
  requestedSections: readonly Section[],
  createReader: (section: Section) => ItemReader,
  memory: Pick<BatchCollector, 'copyChunk'>,
  batchLength: number,
): AsyncGenerator<void, void> {
  for (const { from, to, sections } of groupIntoReadRanges(seekPoints, requestedSections, archive.canSeek)) {
    let { position } = from;
    let reader: ItemReader | undefined;
    function* readChunk(content: Buffer): Generator<void, void> {
      const end = position + content.length;
      for (let section = sections[0]; section !== undefined && section.begin < end; section = sections[0]) {
        reader ??= createReader(section);
        let rest = content.subarray(Math.max(0, section.begin - position), section.end - position);
        for (; rest.length > 0; yield) rest = rest.subarray(reader.write(rest, batchLength));
        if (section.end > end) break;
        reader = undefined;
        sections.shift();
      }
      position = end;
    }
    const decoded: Buffer[] = [];
    const decoder = new S2Decoder((plain) => void decoded.push(memory.copyChunk(plain)));
    decoder.write(s2Header);
    for await (const bytes of archive.read(from.compressed, to.compressed)) {
      for (let at = 0; at < bytes.length;) {
        at = decoder.writeChunk(bytes, at);
        for (const content of decoded.splice(0)) yield* readChunk(content);
      }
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
  let [previousHigh, previousLow] = splitIntoHalves(firstSeq - 1n);
  const [lastHigh, lastLow] = splitIntoHalves(lastSeq);
  return createRecordReader(format, extent, (record) => {
    const { seqHigh: high, seqLow: low } = record;
    // If a sequence was written twice, the server keeps the first record.
    if (!isUint64Greater(high, low, previousHigh, previousLow) || isUint64Greater(high, low, lastHigh, lastLow)) return;
    previousHigh = high;
    previousLow = low;
    if (liveSequences?.has(high, low) !== false) onRecord(record);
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
