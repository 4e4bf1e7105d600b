import type { MessageIndex, Section } from '../../archive/messages/messageIndex';
import type { MessageRecord } from '../../archive/messages/messageRecord';
import { readMessages, type ArchiveBytes } from '../../archive/messages/readSections';
import type { Bucket } from '../../model';
import type { RawMessage } from '../../nats/messages/storedMessages';
import { formatNanosecondTime } from '../../util/serverTime';
import type { BucketSource, IdBatch, MessageRequest } from './bucketSource';
import { BucketSubjects } from './bucketSubjects';
import { EntryTable, findSectionsWithSubject } from './entryTable';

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

  async *readEntries(requests: readonly MessageRequest[]): AsyncGenerator<RawMessage, void> {
    const subjectsBySequence = new Map<bigint, string[]>();
    for (const { id, seq = this.table.findLatestSequence(id) } of requests) {
      if (seq === undefined) continue;
      subjectsBySequence.set(seq, [...(subjectsBySequence.get(seq) ?? []), this.subjects.subjectOf(id)]);
    }
    const sections = findSectionsWithSequences(this.archive.index, BigUint64Array.from(subjectsBySequence.keys()));
    yield* this.readMatches(
      sections,
      (record) => subjectsBySequence.get(record.seq)?.includes(subjectOf(record)) === true,
    );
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

  private async *readMatches(
    sections: readonly Section[],
    isMatch: (record: MessageRecord) => boolean,
  ): AsyncGenerator<RawMessage, void> {
    for await (const batch of readMessages(this.archive.index, this.archive.bytes, sections)) {
      for (const record of batch.filter(isMatch)) {
        // Copy the record, because the next batch reuses its memory.
        const { seq, nanoseconds, headers, body } = record.with();
        yield { seq, time: formatNanosecondTime(nanoseconds), subject: subjectOf(record), headers, body };
      }
    }
  }
}

function subjectOf(record: MessageRecord): string {
  return record.subject.toString();
}

function findSectionsWithSequences({ sections }: MessageIndex, sequences: BigUint64Array): Section[] {
  const sorted = sequences.toSorted();
  let at = 0;
  return sections.filter(({ firstSeq, lastSeq }) => {
    while (at < sorted.length && sorted[at]! < firstSeq) at++;
    return at < sorted.length && sorted[at]! <= lastSeq;
  });
}
