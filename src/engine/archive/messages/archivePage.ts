import {
  mostShownOfBody,
  shownOfBody,
  type MessagePage,
  type MessageQuery,
  type StoredMessage,
} from '../../results/messageResults';
import { readMessageHeaders } from '../../util/messageHeaders';
import { parseTimeToNanoseconds, formatNanosecondTime } from '../../util/serverTime';
import { createSubjectMatcher } from '../../util/subjectFilter';
import type { MessageIndex, Section } from './messageIndex';
import type { MessageRecord } from './messageSource';
import { readSections, type ArchiveBytes } from './readSections';
import { hashTokens } from './subjectBloomFilter';

/**
 * Maximum number of sections read in one batch from a seekable archive, before checking whether enough messages were
 * found.
 */
const maxBatchSections = 16;
/** Maximum subject length in bytes. Matches the server's default limit for a protocol line. */
const maxSubjectBytes = 4096;
const pastLastSequence = 2n ** 64n;

/**
 * Reads one page of messages from an archive. Reads only the sections that may contain matching messages.
 *
 * @throws The same errors as {@link readSections}.
 */
export async function readArchivePage(
  index: MessageIndex,
  archive: ArchiveBytes,
  query: MessageQuery,
): Promise<MessagePage> {
  const { from, since, before = pastLastSequence, limit, subject } = query;
  const search = new ArchiveSearch(index, archive, subject);
  const toPageContent = (records: MessageRecord[]) => ({
    messages: records.map((record) => toMessage(record, shownOfBody(limit))),
    ...(index.exact ? {} : { mayHaveRemoved: true }),
  });
  if (from === undefined && since === undefined) {
    const found = await search.findLastMessagesBefore(before, limit + 1);
    const hasNewer = (await search.findFirstMessagesFrom(before, 1)).length > 0;
    return { ...toPageContent(found.slice(-limit)), hasOlder: found.length > limit, hasNewer };
  }
  const first = from ?? (await search.findSequenceAtTime(parseTimeToNanoseconds(since ?? '')));
  const found = await search.findFirstMessagesFrom(first, limit + 1);
  const hasOlder = (await search.findLastMessagesBefore(first, 1)).length > 0;
  return { ...toPageContent(found.slice(0, limit)), hasOlder, hasNewer: found.length > limit };
}

/** Searches an archive for messages that match a subject filter. */
class ArchiveSearch {
  private readonly sections: Section[];
  private readonly matches: ((subject: string) => boolean) | undefined;

  constructor(
    private readonly index: MessageIndex,
    private readonly archive: ArchiveBytes,
    subject: string | undefined,
  ) {
    const tokens = hashTokens(subject ?? '>');
    this.sections = index.sections.filter(({ subjects }) => subjects?.mayMatch(tokens) !== false);
    this.matches = subject === undefined ? undefined : createSubjectMatcher(subject);
  }

  async findFirstMessagesFrom(from: bigint, count: number): Promise<MessageRecord[]> {
    const sections = this.sections.filter(({ lastSeq }) => lastSeq >= from);
    return await this.findFirstMatches(sections, count, ({ seq }) => seq >= from);
  }

  /**
   * Returns the sequence of the first message at or after `time`. If there is none, returns the sentinel
   * `pastLastSequence`, which is greater than any sequence.
   */
  async findSequenceAtTime(time: bigint): Promise<bigint> {
    const sections = this.sections.filter(({ newestTimestamp: newest }) => newest >= Number(time));
    const [first] = await this.findFirstMatches(sections, 1, ({ nanoseconds }) => nanoseconds >= time);
    return first?.seq ?? pastLastSequence;
  }

  async findLastMessagesBefore(before: bigint, count: number): Promise<MessageRecord[]> {
    const found: MessageRecord[] = [];
    for (const batch of this.splitIntoBatches(this.sections.filter(({ firstSeq }) => firstSeq < before).reverse())) {
      const last: MessageRecord[] = [];
      await readSections(this.index, this.archive, batch.reverse(), (record) => {
        if (record.seq >= before || !this.matchesSubjectFilter(record)) return;
        last.push(copyRecord(record));
        if (last.length + found.length > count) last.shift();
      });
      found.unshift(...last);
      if (found.length === count) break;
    }
    return found;
  }

  private async findFirstMatches(sections: Section[], count: number, isMatch: (record: MessageRecord) => boolean) {
    const found: MessageRecord[] = [];
    for (const batch of this.splitIntoBatches(sections)) {
      await readSections(this.index, this.archive, batch, (record) => {
        if (found.length < count && isMatch(record) && this.matchesSubjectFilter(record))
          found.push(copyRecord(record));
      });
      if (found.length === count) break;
    }
    return found;
  }

  /** Yields batches that double in size, so that a typical page reads one section and a long search needs few reads. */
  private *splitIntoBatches(sections: readonly Section[]): Generator<Section[], void> {
    const max = this.archive.canSeek ? maxBatchSections : Infinity;
    for (let at = 0, size = 1; at < sections.length; at += size, size = Math.min(at, max)) {
      yield sections.slice(at, at + size);
    }
  }

  private matchesSubjectFilter(record: MessageRecord): boolean {
    return this.matches?.(subjectOf(record)) !== false;
  }
}

/** Copies a record into its own buffer. The subject, headers and body are each truncated to a maximum length. */
function copyRecord(record: MessageRecord): MessageRecord {
  const copy = record.with({
    subject: record.subject.subarray(0, maxSubjectBytes),
    headers: record.headers.subarray(0, mostShownOfBody),
    body: record.body.subarray(0, mostShownOfBody),
  });
  copy.bodySize = record.bodySize;
  return copy;
}

function subjectOf({ bytes, subjectAt, subjectSize }: MessageRecord): string {
  return bytes.toString('utf8', subjectAt, subjectAt + subjectSize);
}

function toMessage(record: MessageRecord, maxBodyBytes: number): StoredMessage {
  const { bytes, seq, nanoseconds, headersAt, headersSize, bodySize } = record;
  const bodyAt = headersAt + headersSize;
  return {
    seq,
    time: formatNanosecondTime(nanoseconds),
    subject: subjectOf(record),
    headers: readMessageHeaders(bytes.subarray(headersAt, bodyAt)),
    body: new Uint8Array(bytes.subarray(bodyAt, bodyAt + maxBodyBytes)),
    bodySize,
  };
}
