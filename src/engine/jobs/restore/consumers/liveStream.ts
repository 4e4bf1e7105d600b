import { findRewind } from '../../../catalog/judgement/compareStates';
import { toLiveSample } from '../../../catalog/streamSample';
import { filterSubjectsOf } from '../../../config/fields/consumerSettings';
import { isSubjectSubset } from '../../../config/verdict/server/subjectChecks';
import { BackupError, toBackupError } from '../../../errors';
import type { ConsumerConfig, ConsumerInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { canReadMessages } from '../../../nats/api/leafNodeLimits';
import { findFirstSequenceSince } from '../../../nats/api/streamIdentity';
import { readLiveSequences, type LiveSequences } from '../../../nats/messages/readLiveSequences';
import { readNextRawMessage } from '../../../nats/messages/storedMessages';
import type { MessageRange } from '../../../results/recoveryResults';
import { Semaphore } from '../../../util/async/semaphore';
import { maxBigint, minBigint } from '../../../util/bigintBounds';
import { isLeaderless } from '../../../util/isLeaderless';
import { clipRanges, countSequences } from '../../../util/sequenceRanges';
import { formatNanosecondTime, parseTimeToNanoseconds } from '../../../util/serverTime';
import { readLiveMessages } from '../../messages/liveMessages';

/** Number of messages up to which those that match a filter are counted. Each needs a request. */
const maxCountedMessages = 100;

/** Number of consumers that are planned or changed concurrently. The replies about one consumer are small. */
export const maxConcurrentConsumers = 32;

export interface MessageCount {
  count: number;
  /** False if `count` is an upper bound. */
  isExact: boolean;
}

/** Answers questions about the messages of a stream on a server. All methods throw like `apiRequest`. */
export class LiveStream {
  /** Limits the requests whose replies have messages, which can be large. */
  private readonly reads = new Semaphore(maxConcurrentApiRequests);

  private constructor(
    readonly api: JetStreamApi,
    readonly info: LiveSequences,
    /** False if the reply with a message could close a leaf node connection. */
    private readonly isReadable: boolean,
  ) {}

  static async read(api: JetStreamApi, stream: string): Promise<LiveStream> {
    const info = await readLiveSequences(api.connection, stream).catch((cause: unknown) => {
      const { code, serverCode, message } = toBackupError(cause);
      // An election is in progress, so the caller may try again.
      throw code === 'serverError' && serverCode === undefined ? new BackupError('timeout', message, { cause }) : cause;
    });
    await api.detectLeaderVersions([info]);
    return new LiveStream(api, info, await canReadMessages(api, info));
  }

  get name(): string {
    return this.info.config.name;
  }

  /** Reads a consumer, or returns undefined if it does not exist. */
  async findConsumer(name: string): Promise<ConsumerInfo | undefined> {
    const info = await this.api.findConsumer(this.name, name);
    if (info === undefined || !isLeaderless(info)) return info;
    throw new BackupError(
      'timeout',
      `Consumer ${name} of stream ${this.name} has no leader. Try again when it has one.`,
    );
  }

  /**
   * Returns a clause that explains why the stream does not continue an earlier state, or undefined if it does. Only
   * sequences and times count, so a mirror and a restored copy continue their origin.
   */
  async findDivergence(earlier: MessageRange): Promise<string | undefined> {
    const rewind = findRewind(earlier, toLiveSample(this.info));
    const { lastTime } = earlier;
    const lastSeq = BigInt(earlier.lastTimeSeq ?? earlier.lastSeq);
    if (rewind !== undefined || lastTime === undefined || this.info.state.firstSeq > lastSeq) return rewind;
    const reason = (seq: bigint) => `sequence ${seq} is now a different message`;
    const last = this.isReadable ? await readNextRawMessage(this.api.connection, this.name, lastSeq, '>') : undefined;
    if (last?.seq === lastSeq)
      return parseTimeToNanoseconds(last.time) === parseTimeToNanoseconds(lastTime) ? undefined : reason(lastSeq);
    const firstNewer = await this.findFirstSequenceAfter(lastTime);
    return firstNewer <= lastSeq ? reason(firstNewer) : undefined;
  }

  /** Returns the sequence of the first message after a time (RFC 3339), or the next sequence if there is none. */
  async findFirstSequenceAfter(time: string): Promise<bigint> {
    return await this.findFirstSequenceSince(formatNanosecondTime(parseTimeToNanoseconds(time) + 1n));
  }

  async findFirstSequenceSince(since: string): Promise<bigint> {
    if (!this.isReadable) return await this.reads.run(() => findFirstSequenceSince(this.api, this.info, since));
    // The server's own search needs version 2.11, and can return a deleted sequence.
    const { messages } = await this.reads.run(() => readLiveMessages(this.api, this.name, { since, limit: 1 }));
    return messages[0]?.seq ?? this.info.state.lastSeq + 1n;
  }

  /** Counts the messages from `first` to `last` that match the filter of a consumer. */
  async countMessages(first: bigint, last: bigint, consumer: ConsumerConfig): Promise<MessageCount> {
    const all = this.countAll(first, last);
    const filters = filterSubjectsOf(consumer);
    const { subjects = ['>'], sources, mirror } = this.info.config;
    const isCovered = (subject: string) => filters.some((filter) => isSubjectSubset(subject, filter));
    const hasOnlySubjects = !sources && !mirror && !this.info.config['subject_transform'];
    const matchesAll = filters.length === 0 || (hasOnlySubjects && subjects.every(isCovered));
    if (all.count === 0 || (matchesAll && all.isExact)) return { count: all.count, isExact: true };
    const count = this.isReadable ? await this.walk(first, last, matchesAll ? ['>'] : filters) : undefined;
    return count === undefined ? { count: all.count, isExact: false } : { count, isExact: true };
  }

  /** Counts the sequences from `first` to `last` that have no message. The result is a lower bound unless it is exact. */
  countRemoved(first: bigint, last: bigint): MessageCount {
    const { count, isExact } = this.countAll(first, last);
    return { count: Math.max(0, Number(last - first) + 1 - count), isExact };
  }

  private countAll(first: bigint, last: bigint): MessageCount {
    const { ranges, state } = this.info;
    if (last < first) return { count: 0, isExact: true };
    if (ranges !== undefined)
      return { count: countSequences(clipRanges(ranges, Number(first), Number(last))), isExact: true };
    const span = Number(minBigint(last, state.lastSeq) - maxBigint(first, state.firstSeq)) + 1;
    return { count: Math.max(0, Math.min(span, state.messages)), isExact: span <= 0 };
  }

  /** Returns undefined if there are too many messages. The filters of a consumer do not overlap. */
  private async walk(first: bigint, last: bigint, filters: readonly string[]): Promise<number | undefined> {
    let count = 0;
    for (const filter of filters) {
      for (let from = first; from <= last;) {
        const message = await this.reads.run(() => readNextRawMessage(this.api.connection, this.name, from, filter));
        if (message === undefined || message.seq > last) break;
        if (++count > maxCountedMessages) return undefined;
        from = message.seq + 1n;
      }
    }
    return count;
  }
}
