import type { ItemReader } from '../bytes/itemReader';
import { S2Decoder } from '../s2/s2Stream';
import { s2Header } from '../s2/writeS2';
import type { MessageIndex, Section, SeekPoint } from './messageIndex';
import { createRecordReader, type MessageRecord } from './messageRecords';

/** The S2 stream of an archive. */
export interface ArchiveBytes {
  /** False where each read goes through all that is before it, as inside gzip. */
  canSeek: boolean;
  read(begin: number, end: number): AsyncIterable<Uint8Array>;
}

/** Sections that are decompressed in one go. */
interface Stretch {
  from: SeekPoint;
  to: SeekPoint;
  sections: Section[];
}

type Take = (record: MessageRecord) => void;

/**
 * Hands out the messages of some sections, in their order and without deleted ones.
 *
 * @throws BackupError `archiveDamaged`, and what reading throws
 */
export async function readSections(
  index: MessageIndex,
  archive: ArchiveBytes,
  wanted: readonly Section[],
  take: Take,
): Promise<void> {
  for (const { from, to, sections } of stretchesOf(index.points, wanted, archive.canSeek)) {
    let { position } = from;
    let reader: ItemReader | undefined;
    const decoder = new S2Decoder((plain) => {
      const end = position + plain.length;
      for (let section = sections[0]; section !== undefined && section.begin < end; section = sections[0]) {
        reader ??= readerOf(index, section, take);
        reader.write(plain.subarray(Math.max(0, section.begin - position), section.end - position));
        if (section.end > end) break;
        reader = undefined;
        sections.shift();
      }
      position = end;
    });
    decoder.write(s2Header);
    for await (const bytes of archive.read(from.compressed, to.compressed)) decoder.write(bytes);
    decoder.end();
  }
}

function readerOf({ format, kept }: MessageIndex, { firstSeq, lastSeq }: Section, take: Take): ItemReader {
  // Of a sequence that was written twice a server keeps the first.
  let next = firstSeq;
  return createRecordReader(format, (record) => {
    const { seq } = record;
    if (seq < next || seq > lastSeq) return;
    next = seq + 1n;
    if (kept?.has(Number(seq >> 32n), Number(seq & 0xffff_ffffn)) !== false) take(record);
  });
}

function stretchesOf(points: readonly SeekPoint[], sections: readonly Section[], canSeek: boolean): Stretch[] {
  const stretches: Stretch[] = [];
  let at = 0;
  for (const section of sections) {
    while (points[at + 1]!.position <= section.begin) at++;
    const from = points[at]!;
    while (points[at + 1]!.position < section.end) at++;
    const to = points[at + 1]!;
    const last = stretches.at(-1);
    if (last === undefined || (canSeek && last.to.position < from.position)) {
      stretches.push({ from, to, sections: [section] });
    } else {
      last.to = to;
      last.sections.push(section);
    }
  }
  return stretches;
}
