import { BackupError } from '../../errors';
import type { ArchiveFormat, ArchiveSummary } from '../../model';
import { damaged } from '../bytes/failure';
import type { KeptRecords, MessageObserver } from '../bytes/messageObserver';
import type { SequenceSet } from '../bytes/sequenceSet';
import { isAbove, wholeNumber } from '../bytes/wholeNumber';
import { SubjectSieve } from './subjectSieve';

/** Records that follow each other in an archive, and are read together. */
export interface Section {
  /** Positions after decompression: of its first record, and behind its last. */
  begin: number;
  end: number;
  /** Its number in V1. */
  block: number;
  firstSeq: bigint;
  lastSeq: bigint;
  /** The latest time in it: nanoseconds since 1970, rounded. */
  newest: number;
  subjects: SubjectSieve | undefined;
}

/** Where decompression can begin: a byte of the archive, and the position of what it gives. */
export interface SeekPoint {
  compressed: number;
  position: number;
}

/** Where the messages of a verified archive are. */
export interface MessageIndex {
  format: ArchiveFormat;
  /** In the order of the archive, which is that of sequences. Each has a message at least. */
  sections: Section[];
  /** The last one is the end of the archive. */
  points: SeekPoint[];
  /** V1: the sequences within the sections that are not deleted, about a bit for each. */
  kept: SequenceSet | undefined;
  /** See {@link ArchiveSummary.exact}. */
  exact: boolean;
}

/** Sections after so many have no sieve, and are read for every subject: all sieves are 32 MiB at most. */
const mostSieves = 16 * 1024;

/** Sections grow from 4 GiB on, so that their number grows with the logarithm of an archive's size. */
function sectionBytesAt(position: number): number {
  return Math.max(1024 * 1024, position / 4096);
}

/** Makes the index of an archive from what its verifier tells. */
export class MessageIndexer implements MessageObserver {
  private readonly sections: Section[] = [];
  private readonly points: SeekPoint[] = [];
  private open: Section | undefined;
  private inBlock = { index: 0, position: 0 };
  private lastHigh = 0;
  private lastLow = 0;
  private records: KeptRecords | undefined;

  chunk(compressed: number, position: number): void {
    const last = this.points.at(-1)?.position ?? -Infinity;
    if (position - last >= sectionBytesAt(position) / 4) this.points.push({ compressed, position });
  }

  block(index: number, position: number): void {
    this.close();
    this.inBlock = { index, position };
  }

  message(offset: number, size: number, high: number, low: number, nanoseconds: number): void {
    if (!isAbove(high, low, this.lastHigh, this.lastLow)) {
      throw damaged(`message ${wholeNumber(high, low)} comes after a later one`);
    }
    const position = this.inBlock.position + offset;
    if (this.open !== undefined && position - this.open.begin >= sectionBytesAt(position)) this.close();
    const section = (this.open ??= this.sectionAt(position, wholeNumber(high, low)));
    section.end = position + size;
    section.newest = Math.max(section.newest, nanoseconds);
    this.lastHigh = high;
    this.lastLow = low;
  }

  subject(bytes: Uint8Array, start: number, end: number): void {
    this.open?.subjects?.add(bytes, start, end);
  }

  kept(records: KeptRecords): void {
    this.records = records;
  }

  /** @throws BackupError `archiveDamaged` where other messages would be shown than were verified */
  end(summary: ArchiveSummary): MessageIndex {
    this.close();
    const { records } = this;
    const { format, exact, archiveBytes, uncompressedBytes } = summary;
    const sections = records === undefined ? this.sections : withoutDeleted(this.sections, records, summary);
    const points = [...this.points, { compressed: archiveBytes, position: uncompressedBytes }];
    return { format, sections, points, kept: records?.sequences, exact };
  }

  private sectionAt(begin: number, firstSeq: bigint): Section {
    const subjects = this.sections.length < mostSieves ? new SubjectSieve() : undefined;
    return { begin, end: begin, block: this.inBlock.index, firstSeq, lastSeq: firstSeq, newest: 0, subjects };
  }

  private close(): void {
    if (this.open === undefined) return;
    this.sections.push({ ...this.open, lastSeq: wholeNumber(this.lastHigh, this.lastLow) });
    this.open = undefined;
  }
}

function withoutDeleted(all: Section[], { sequences, blocks }: KeptRecords, summary: ArchiveSummary): Section[] {
  let total = 0;
  const sections = all.flatMap((section) => {
    const bounds = blocks === undefined ? section : blocks.get(section.block);
    if (bounds === undefined) return [];
    const firstSeq = bounds.firstSeq > section.firstSeq ? bounds.firstSeq : section.firstSeq;
    const lastSeq = bounds.lastSeq < section.lastSeq ? bounds.lastSeq : section.lastSeq;
    const count = firstSeq > lastSeq ? 0 : sequences.countRange(firstSeq, lastSeq);
    total += count;
    return count === 0 ? [] : [{ ...section, firstSeq, lastSeq }];
  });
  if (total === summary.messages + (summary.uncounted ?? 0)) return sections;
  const text = `The archive of stream "${summary.stream}" has messages in other blocks than its index says. Use another backup.`;
  throw new BackupError('archiveDamaged', text);
}
