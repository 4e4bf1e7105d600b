import { BackupError } from '../../errors';
import type { StreamState } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { canReadMessages, describeUnreadable, safeReplyBytes } from '../../nats/api/leafNodeLimits';
import { readNextMessage } from '../../nats/messages/storedMessages';
import { shownOfBody, type MessagePage, type MessageQuery, type StoredMessage } from '../../results/messageResults';
import { inParallel } from '../../util/async/inParallel';
import { maxBigint, minBigint } from '../../util/bigintBounds';
import { parseTimeToNanoseconds } from '../../util/serverTime';

/** Maximum number of requests in flight. */
const maxConcurrentRequests = 32;
/** Maximum total size of the messages in the replies to concurrent requests. */
const maxInFlightBytes = 8 * 1024 * 1024;

/**
 * Reads one page of messages from a live stream without creating anything on the server. Messages are requested
 * concurrently by sequence, so a page takes only a few round trips even if most sequences are deleted or have other
 * subjects.
 *
 * @throws BackupError if a JetStream API request fails, for example with `streamNotFound` or `timeout`;
 * `notSupported` with the option `force` if a reply could close a leaf node connection.
 */
export async function readLiveMessages(api: JetStreamApi, stream: string, query: MessageQuery): Promise<MessagePage> {
  const info = await api.streamInfo(stream);
  if (query.force !== true && !(await canReadMessages(api, info))) {
    const alternative = 'You can also back up the stream and read the messages in the backup.';
    throw new BackupError('notSupported', `${await describeUnreadable(api, info)} ${alternative}`, { option: 'force' });
  }
  // The check does not cover messages that are published from now on.
  const maxSeq = (await safeReplyBytes(api, info)) === Infinity ? undefined : info.state.lastSeq;
  return await new LiveMessageReader(api, stream, info.state, query, maxSeq).read();
}

/** A range of sequences from `begin` (inclusive) to `end` (exclusive). */
interface HalfOpenRange {
  begin: bigint;
  end: bigint;
}

class LiveMessageReader {
  private readonly concurrency: number;
  private readonly streamRange: HalfOpenRange;

  constructor(
    private readonly api: JetStreamApi,
    private readonly stream: string,
    { messages, bytes, firstSeq, lastSeq }: StreamState,
    private readonly query: MessageQuery,
    /** The highest sequence that may be requested. */
    private readonly maxSeq: bigint | undefined,
  ) {
    const size = messages === 0 ? 0 : bytes / messages;
    this.concurrency = Math.max(2, Math.min(maxConcurrentRequests, Math.floor(maxInFlightBytes / Math.max(1, size))));
    this.streamRange = { begin: firstSeq, end: lastSeq + 1n };
  }

  async read(): Promise<MessagePage> {
    const { from, since, before, limit } = this.query;
    const { begin, end } = this.streamRange;
    if (from !== undefined || since !== undefined) {
      const first = from ?? (await this.findFirstSequenceSince(since ?? ''));
      const found = await this.findFirst({ begin: maxBigint(first, begin), end }, limit + 1);
      const hasOlder = (await this.findLast({ begin, end: minBigint(found[0]?.seq ?? first, end) }, 1)).length > 0;
      return { messages: found.slice(0, limit), hasOlder, hasNewer: found.length > limit };
    }
    const found = await this.findLast({ begin, end: minBigint(before ?? end, end) }, limit + 1);
    const messages = found.slice(-limit);
    const after = (messages.at(-1)?.seq ?? (before ?? end) - 1n) + 1n;
    const hasNewer = before !== undefined && (await this.readNextMessage(after)) !== undefined;
    return { messages, hasOlder: found.length > limit, hasNewer };
  }

  /**
   * Returns up to `count` of the last matching messages in a range. Searches backward in growing steps, because matches
   * are usually near the end.
   */
  private async findLast({ begin, end }: HalfOpenRange, count: number): Promise<StoredMessage[]> {
    let found: StoredMessage[] = [];
    let width = BigInt(count);
    for (let to = end; to > begin && found.length < count; width *= 16n) {
      const from = maxBigint(begin, to - width);
      found = [...(await this.findLastBySubdividing({ begin: from, end: to }, count - found.length)), ...found];
      to = from;
    }
    return found;
  }

  /**
   * Returns up to `count` of the last matching messages in a range by subdividing it recursively until each of them has
   * been requested.
   */
  private async findLastBySubdividing(range: HalfOpenRange, count: number): Promise<StoredMessage[]> {
    const parts = splitRange(range, this.concurrency);
    const firstMessages = await inParallel(parts, parts.length, ({ begin }) => this.readNextMessage(begin));
    const hits = parts.flatMap((part, index) => {
      const first = firstMessages[index];
      return first !== undefined && first.seq < part.end ? [{ first, end: part.end }] : [];
    });
    let found: StoredMessage[] = [];
    for (const { first, end } of hits.reverse()) {
      if (found.length >= count) break;
      const rest = { begin: first.seq + 1n, end };
      const later = rest.begin < rest.end ? await this.findLastBySubdividing(rest, count - found.length) : [];
      found = [first, ...later].slice(-(count - found.length)).concat(found);
    }
    return found;
  }

  /** Returns up to `count` of the first matching messages in a range. */
  private async findFirst({ begin, end }: HalfOpenRange, count: number): Promise<StoredMessage[]> {
    const leadingRanges = splitRange({ begin, end: minBigint(begin + BigInt(count), end) }, count);
    const replies = await inParallel(leadingRanges, this.concurrency, (part) => this.readNextMessage(part.begin));
    const bySequence = new Map(replies.flatMap((message) => (message === undefined ? [] : [[message.seq, message]])));
    const found = [...bySequence.values()].slice(0, count);
    // No matching message was skipped so far, but more may follow the last one found.
    for (let last = found.at(-1); last !== undefined && found.length < count;) {
      last = await this.readNextMessage(last.seq + 1n);
      if (last !== undefined) found.push(last);
    }
    return found;
  }

  /**
   * Finds the sequence of the first message, on any subject, at or after the given time. Relies on timestamps
   * increasing with sequences.
   */
  private async findFirstSequenceSince(since: string): Promise<bigint> {
    const time = parseTimeToNanoseconds(since);
    let { begin, end } = this.streamRange;
    while (begin < end) {
      const parts = splitRange({ begin, end }, this.concurrency);
      const firstMessages = await inParallel(parts, parts.length, (part) =>
        readNextMessage(this.api, this.stream, part.begin),
      );
      const firstLateIndex = firstMessages.findIndex(
        (first) => first === undefined || parseTimeToNanoseconds(first.time) >= time,
      );
      if (firstLateIndex === 0) return begin;
      const before = firstMessages[firstLateIndex === -1 ? firstMessages.length - 1 : firstLateIndex - 1];
      const part = parts[firstLateIndex];
      begin = (before?.seq ?? begin) + 1n;
      end = part?.begin ?? end;
    }
    return begin;
  }

  private async readNextMessage(from: bigint): Promise<StoredMessage | undefined> {
    if (this.maxSeq !== undefined && from > this.maxSeq) return undefined;
    return await readNextMessage(this.api, this.stream, from, this.query.subject, shownOfBody(this.query.limit));
  }
}

/** Splits a range into at most `count` parts of at least one sequence each. */
function splitRange({ begin, end }: HalfOpenRange, count: number): HalfOpenRange[] {
  const size = maxBigint(1n, (end - begin + BigInt(count) - 1n) / BigInt(count));
  const parts: HalfOpenRange[] = [];
  for (let from = begin; from < end; from += size) parts.push({ begin: from, end: minBigint(from + size, end) });
  return parts;
}
