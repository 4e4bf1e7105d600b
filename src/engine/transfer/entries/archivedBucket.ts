import { findSectionsInRange, type MessageIndex, type Section } from '../../archive/messages/messageIndex';
import type { MessageBatches, MessageRecord, SequenceBounds } from '../../archive/messages/messageSource';
import { readMessages, readSections, type ArchiveBytes } from '../../archive/messages/readSections';
import { hashTokens } from '../../archive/messages/subjectBloomFilter';
import type { Bucket } from '../../model';
import type { RawMessage } from '../../nats/messages/storedMessages';
import { countLeading } from '../../util/countLeading';
import { sortBySequence, type LazyList } from '../../util/lazyList';
import { formatNanosecondTime } from '../../util/serverTime';
import { createSubjectMatcher } from '../../util/subjectFilter';
import { BucketSubjects } from './bucketSubjects';
import type { BucketSource, IdBatch, MessageRequest, RequestedMessage } from './revisions';

/** A verified archive. */
export interface OpenArchive {
  index: MessageIndex;
  bytes: ArchiveBytes;
  /** Size of the file in bytes. */
  size: number;
}

/** Entry tables, each kept for as long as the thread caches the archive's index. */
const tables = new WeakMap<MessageIndex, EntryTable>();

/** A bucket in a backup. Its methods throw the same errors as {@link readMessages}. */
export class ArchivedBucket implements BucketSource {
  readonly subjects: BucketSubjects;

  private constructor(
    readonly bucket: Bucket,
    readonly place: string,
    readonly archive: OpenArchive,
    readonly table: EntryTable,
  ) {
    this.subjects = table.subjects;
  }

  /** @param source Path of the backup, for use in messages. */
  static async open(bucket: Bucket, source: string, archive: OpenArchive): Promise<ArchivedBucket> {
    const table = tables.get(archive.index) ?? (await EntryTable.read(bucket, archive.index, archive.bytes));
    tables.set(archive.index, table);
    return new ArchivedBucket(bucket, `in the backup ${source}`, archive, table);
  }

  listIds(): IdBatch[] {
    return [{ ids: this.table.ids, isLast: true }];
  }

  async *readEntries(requests: LazyList<MessageRequest>): AsyncGenerator<RequestedMessage, void> {
    // No message has the sequence 0.
    const sequenceOf = ({ id, seq }: MessageRequest) => seq ?? this.table.findLatestSequence(id) ?? 0n;
    const { order, sequences } = sortBySequence(requests, sequenceOf);
    const { index: archiveIndex, bytes } = this.archive;
    let at = 0;
    for await (const batch of readMessages(archiveIndex, bytes, findSectionsWithSequences(archiveIndex, sequences))) {
      for (const record of batch) {
        for (const { seq } = record; at < order.length && sequences[order[at]!]! <= seq; at++) {
          const index = order[at]!;
          if (sequences[index] !== seq) continue;
          const subject = subjectOf(record);
          if (this.subjects.subjectOf(requests.at(index)!.id) === subject)
            yield Object.assign(toRawMessage(record, subject), { index });
        }
      }
    }
  }

  readSubject(subject: string): AsyncGenerator<RawMessage, void> {
    const sections = findSectionsWithSubject(this.archive.index, subject);
    return this.readMatches(sections, (record) => subjectOf(record) === subject);
  }

  /** Yields the latest message of every entry whose ID is accepted, in sequence order. */
  readLatest(acceptsId: (id: string) => boolean): AsyncGenerator<RawMessage, void> {
    const sections = findSectionsWithSubject(this.archive.index, BucketSubjects.anyBucketFilter(this.bucket.kind));
    return this.readMatches(sections, (record) => {
      const id = this.subjects.idOfSubject(subjectOf(record));
      return this.table.findLatestSequence(id) === record.seq && acceptsId(id);
    });
  }

  /** Yields the messages of the sections that overlap a range. */
  readRange(range: SequenceBounds): MessageBatches {
    return readMessages(this.archive.index, this.archive.bytes, findSectionsInRange(this.archive.index, range));
  }

  private async *readMatches(
    sections: readonly Section[],
    isMatch: (record: MessageRecord) => boolean,
  ): AsyncGenerator<RawMessage, void> {
    for await (const batch of readMessages(this.archive.index, this.archive.bytes, sections)) {
      for (const record of batch.filter(isMatch)) yield toRawMessage(record);
    }
  }
}

function toRawMessage(record: MessageRecord, subject = subjectOf(record)): RawMessage {
  const { seq, nanoseconds, headersSize } = record;
  // A copy, so that the message does not keep the memory of its entire chunk.
  const bytes = Buffer.from(record.bytes.subarray(record.headersAt, record.end));
  const time = formatNanosecondTime(nanoseconds);
  return { seq, time, subject, headers: bytes.subarray(0, headersSize), body: bytes.subarray(headersSize) };
}

function subjectOf({ bytes, subjectAt, subjectSize }: MessageRecord): string {
  return bytes.toString('utf8', subjectAt, subjectAt + subjectSize);
}

function findSectionsWithSequences({ sections }: MessageIndex, sequences: BigUint64Array): Section[] {
  const sorted = sequences.toSorted();
  let at = 0;
  return sections.filter(({ firstSeq, lastSeq }) => {
    while (at < sorted.length && sorted[at]! < firstSeq) at++;
    return at < sorted.length && sorted[at]! <= lastSeq;
  });
}

/** The latest sequence of each entry in an archive. It is compact, because a bucket can have millions of keys. */
class EntryTable {
  private constructor(
    readonly subjects: BucketSubjects,
    /** IDs in ascending order. */
    readonly ids: readonly string[],
    private readonly sequences: BigUint64Array,
  ) {}

  /**
   * Reads the table from an archive. If no entry has the bucket's own subjects, as in a mirror, the table has the
   * entries of the bucket that the first subject names.
   */
  static async read(bucket: Bucket, index: MessageIndex, bytes: ArchiveBytes): Promise<EntryTable> {
    const filter = BucketSubjects.anyBucketFilter(bucket.kind);
    const isEntry = createSubjectMatcher(filter);
    const own = new BucketSubjects(bucket);
    const latest = new Map<string, bigint>();
    let subjects: BucketSubjects | undefined;
    await readSections(index, bytes, findSectionsWithSubject(index, filter), (record) => {
      if (subjects !== own) {
        const subject = subjectOf(record);
        if (subject.startsWith(own.entryPrefix)) {
          subjects = own;
          latest.clear();
        }
        subjects ??= isEntry(subject) ? BucketSubjects.fromSubject(bucket.kind, subject) : undefined;
      }
      const id = subjects?.readId(record);
      if (id !== undefined) latest.set(id, record.seq);
    });
    const ids = [...latest.keys()].sort();
    const sequences = BigUint64Array.from(ids, (id) => latest.get(id) ?? 0n);
    return new EntryTable(subjects ?? own, ids, sequences);
  }

  findLatestSequence(id: string): bigint | undefined {
    return this.sequences[this.indexOf(id)];
  }

  /** Returns the position of an ID in {@link ids}, or -1. */
  indexOf(id: string): number {
    const index = countLeading(this.ids, (each) => each < id);
    return this.ids[index] === id ? index : -1;
  }
}

/** Returns the sections that may contain a message that matches a subject filter. */
function findSectionsWithSubject({ sections }: MessageIndex, filter: string): Section[] {
  const tokens = hashTokens(filter);
  return sections.filter(({ subjects }) => subjects?.mayMatch(tokens) !== false);
}
