import { BackupError } from '../../errors';
import type { ArchiveFormat, ArchiveSummary } from '../../model';
import { maxBigint, minBigint } from '../../util/bigintBounds';
import { archiveDamagedError } from '../bytes/archiveErrors';
import { isUint64Greater, uint64FromHalves } from '../bytes/integers';
import type { LiveRecords, MessageObserver } from '../bytes/messageObserver';
import type { SequenceSet } from '../bytes/sequenceSet';
import type { SequenceBounds } from './messageSource';
import { SubjectBloomFilter } from './subjectBloomFilter';

/** A run of consecutive records in an archive that is read as a unit. */
export interface Section {
  /** Uncompressed offset of the first record. `end` is the offset after the last record. */
  begin: number;
  end: number;
  /** Number of the message block that contains the section (V1 only). */
  block: number;
  firstSeq: bigint;
  lastSeq: bigint;
  /** Newest timestamp in the section, in nanoseconds since the Unix epoch (rounded). */
  newestTimestamp: number;
  /** Whether the section consists only of live messages with consecutive sequences. */
  isDense: boolean;
  /** Size of the section's records in a file store. */
  storedBytes: number;
  subjects: SubjectBloomFilter | undefined;
}

/** A point where decompression can start: an offset in the archive and the corresponding uncompressed offset. */
export interface SeekPoint {
  compressed: number;
  position: number;
}

/** Locations of the messages in a verified archive. */
export interface MessageIndex {
  format: ArchiveFormat;
  /** Sections in archive order, which is also sequence order. Each contains at least one message. */
  sections: Section[];
  /** Points at which decompression can start, in archive order. The last one marks the end of the archive. */
  seekPoints: SeekPoint[];
  /** V1 only: the sequences in the sections that are not deleted. Uses about one bit per sequence. */
  liveSequences: SequenceSet | undefined;
  /** Whether the set of live messages is known exactly. See {@link ArchiveSummary.exact}. */
  exact: boolean;
}

export function findSectionsInRange({ sections }: MessageIndex, { firstSeq, lastSeq }: SequenceBounds): Section[] {
  return sections.filter((section) => section.lastSeq >= firstSeq && section.firstSeq <= lastSeq);
}

/**
 * Maximum number of sections with a Bloom filter, which caps the filters at 32 MiB. Sections beyond this number have no
 * filter, so every subject search must read them.
 */
const maxBloomFilters = 16 * 1024;

/**
 * Returns the target section size at `position`. Sections grow after 4 GiB, so that their number is logarithmic in the
 * archive size.
 */
function sectionBytesAt(position: number): number {
  return Math.max(1024 * 1024, position / 4096);
}

/** Builds the message index of an archive from the verifier's callbacks. */
export class MessageIndexer implements MessageObserver {
  protected readonly hasBloomFilters: boolean = true;
  private readonly sections: Section[] = [];
  private readonly points: SeekPoint[] = [];
  private currentSection: Section | undefined;
  private sectionMessages = 0;
  private currentBlock = { index: 0, position: 0 };
  private lastSeqHigh = 0;
  private lastSeqLow = 0;
  private records: LiveRecords | undefined;

  chunk(compressed: number, position: number): void {
    const last = this.points.at(-1)?.position ?? -Infinity;
    if (position - last >= sectionBytesAt(position) / 4) this.points.push({ compressed, position });
  }

  block(index: number, position: number): void {
    this.closeSection();
    this.currentBlock = { index, position };
  }

  message(offset: number, size: number, high: number, low: number, nanoseconds: number, storedSize = size): void {
    if (!isUint64Greater(high, low, this.lastSeqHigh, this.lastSeqLow)) {
      throw archiveDamagedError(`message ${uint64FromHalves(high, low)} is out of order`);
    }
    const position = this.currentBlock.position + offset;
    if (this.currentSection !== undefined && position - this.currentSection.begin >= sectionBytesAt(position))
      this.closeSection();
    const section = (this.currentSection ??= this.createSection(position, uint64FromHalves(high, low)));
    if (position !== section.end) section.isDense = false;
    section.end = position + size;
    section.storedBytes += storedSize;
    this.sectionMessages++;
    section.newestTimestamp = Math.max(section.newestTimestamp, nanoseconds);
    this.lastSeqHigh = high;
    this.lastSeqLow = low;
  }

  subject(bytes: Uint8Array, start: number, end: number): void {
    this.currentSection?.subjects?.add(bytes, start, end);
  }

  kept(records: LiveRecords): void {
    this.records = records;
  }

  /**
   * Finishes indexing and returns the index.
   *
   * @throws BackupError `archiveDamaged` if the indexed messages differ from the verified ones.
   */
  end(summary: ArchiveSummary): MessageIndex {
    this.closeSection();
    const { records } = this;
    const { format, exact, archiveBytes, uncompressedBytes } = summary;
    const sections =
      records === undefined ? this.sections : trimSectionsToLiveMessages(this.sections, records, summary);
    const points = [...this.points, { compressed: archiveBytes, position: uncompressedBytes }];
    return { format, sections, seekPoints: points, liveSequences: records?.sequences, exact };
  }

  private createSection(begin: number, firstSeq: bigint): Section {
    const subjects =
      this.hasBloomFilters && this.sections.length < maxBloomFilters ? new SubjectBloomFilter() : undefined;
    return {
      begin,
      end: begin,
      block: this.currentBlock.index,
      firstSeq,
      lastSeq: firstSeq,
      newestTimestamp: 0,
      isDense: true,
      storedBytes: 0,
      subjects,
    };
  }

  private closeSection(): void {
    if (this.currentSection === undefined) return;
    const { firstSeq, isDense } = this.currentSection;
    const lastSeq = uint64FromHalves(this.lastSeqHigh, this.lastSeqLow);
    const hasNoGap = BigInt(this.sectionMessages) === lastSeq - firstSeq + 1n;
    this.sections.push({ ...this.currentSection, lastSeq, isDense: isDense && hasNoGap });
    this.currentSection = undefined;
    this.sectionMessages = 0;
  }
}

function trimSectionsToLiveMessages(
  allSections: Section[],
  { sequences, blocks }: LiveRecords,
  summary: ArchiveSummary,
): Section[] {
  let total = 0;
  const sections = allSections.flatMap((section) => {
    const bounds = blocks === undefined ? section : blocks.get(section.block);
    if (bounds === undefined) return [];
    const firstSeq = maxBigint(bounds.firstSeq, section.firstSeq);
    const lastSeq = minBigint(bounds.lastSeq, section.lastSeq);
    const count = firstSeq > lastSeq ? 0 : sequences.countRange(firstSeq, lastSeq);
    total += count;
    const isDense = section.isDense && BigInt(count) === section.lastSeq - section.firstSeq + 1n;
    return count === 0 ? [] : [{ ...section, firstSeq, lastSeq, isDense }];
  });
  if (total === summary.messages + (summary.uncounted ?? 0)) return sections;
  const text =
    `The archive of stream "${summary.stream}" is damaged: its messages are not in the blocks that its index lists. ` +
    'Use another backup.';
  throw new BackupError('archiveDamaged', text);
}
