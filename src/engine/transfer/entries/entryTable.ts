import type { MessageIndex, Section } from '../../archive/messages/messageIndex';
import { readSections, type ArchiveBytes } from '../../archive/messages/readSections';
import { hashTokens } from '../../archive/messages/subjectBloomFilter';
import type { Bucket } from '../../model';
import { createSubjectMatcher } from '../../util/subjectFilter';
import { BucketSubjects } from './bucketSubjects';

/** The latest sequence of each entry in an archive. It is compact, because a bucket can have millions of keys. */
export class EntryTable {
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
      const subjectBytes = record.subject;
      const subject = subjectBytes.toString();
      if (subjects !== own && subject.startsWith(own.entryPrefix)) {
        subjects = own;
        latest.clear();
      }
      subjects ??= isEntry(subject) ? BucketSubjects.fromSubject(bucket.kind, subject) : undefined;
      if (subjects === undefined || !subject.startsWith(subjects.entryPrefix)) return;
      // Decode the ID separately, because a slice of a string keeps the whole string in memory.
      latest.set(subjectBytes.toString('utf8', Buffer.byteLength(subjects.entryPrefix)), record.seq);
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
    let begin = 0;
    let end = this.ids.length;
    while (begin < end) {
      const middle = (begin + end) >>> 1;
      if (this.ids[middle]! < id) begin = middle + 1;
      else end = middle;
    }
    return this.ids[begin] === id ? begin : -1;
  }
}

/** Returns the sections that may contain a message that matches a subject filter. */
export function findSectionsWithSubject({ sections }: MessageIndex, filter: string): Section[] {
  const tokens = hashTokens(filter);
  return sections.filter(({ subjects }) => subjects?.mayMatch(tokens) !== false);
}
