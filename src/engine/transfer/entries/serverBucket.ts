import { BackupError } from '../../errors';
import type { Bucket, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { canReadMessages, describeUnreadable } from '../../nats/api/leafNodeLimits';
import { readLastRawMessage, readNextRawMessage, type RawMessage } from '../../nats/messages/storedMessages';
import { listSubjects } from '../../nats/api/streamDetails';
import { streamNameOf } from '../../util/bucketNames';
import type { LazyList } from '../../util/lazyList';
import type { BucketSource, IdBatch, MessageRequest, RequestedMessage } from './revisions';
import { BucketSubjects } from './bucketSubjects';

/** Maximum number of requests in flight. */
const maxConcurrentRequests = 256;
/** Size in bytes that is assumed for a message if a request has no estimate. */
const unknownMessageBytes = 64 * 1024;
/** Expected total size of the messages in the replies to concurrent requests. */
const maxInFlightBytes = 4 * 1024 * 1024;
const readTimeoutMs = 30_000;

/**
 * A bucket on a server. It is read from the stream's leader with API requests, which create nothing on the server. Its
 * methods throw the same errors as `apiRequest`.
 */
export class ServerBucket implements BucketSource {
  readonly place: string;
  /** Number of entries that are requested concurrently. It doubles with each round trip until a large value arrives. */
  private readWidth = 4;

  private constructor(
    readonly bucket: Bucket,
    readonly subjects: BucketSubjects,
    readonly api: JetStreamApi,
    readonly info: StreamInfo,
  ) {
    this.place = `in context "${api.connection.settings.context}"`;
  }

  /**
   * Opens a bucket with its own subjects, which are the ones that clients use.
   *
   * @throws BackupError `streamNotFound`; `notSupported` with the option `force` if a reply could close a leaf node
   * connection
   */
  static async open(api: JetStreamApi, bucket: Bucket, force: boolean): Promise<ServerBucket> {
    const info = await readBucketInfo(api, bucket);
    if (!force && !(await canReadMessages(api, info)))
      throw new BackupError('notSupported', await describeUnreadable(api, info), { option: 'force' });
    return new ServerBucket(bucket, new BucketSubjects(bucket), api, info);
  }

  /** Returns the bucket with the subjects of its first entry if no entry has its own subjects, as in a mirror. */
  async withStoredSubjects(): Promise<ServerBucket> {
    const { bucket, api, info } = this;
    const first = await this.readNext(BucketSubjects.anyBucketFilter(bucket.kind), 1n);
    if (first === undefined || first.subject.startsWith(this.subjects.entryPrefix)) return this;
    if ((await this.readNext(this.subjects.subjectOf('>'), 1n)) !== undefined) return this;
    return new ServerBucket(bucket, BucketSubjects.fromSubject(bucket.kind, first.subject), api, info);
  }

  async *listIds(pattern: string): AsyncGenerator<IdBatch, void> {
    for await (const { subjects, isLast } of listSubjects(this.api, this.info, this.subjects.subjectOf(pattern))) {
      yield { ids: subjects.map((subject) => this.subjects.idOfSubject(subject)), isLast };
    }
  }

  /** Keeps a window of requests in flight, and yields the messages in the order of the requests. */
  async *readEntries(requests: LazyList<MessageRequest>): AsyncGenerator<RequestedMessage, void> {
    const inFlight: { bytes: number; reply: Promise<RawMessage | undefined> }[] = [];
    let bytesInFlight = 0;
    for (let at = 0; at < requests.length || inFlight.length > 0;) {
      // Requests that start together share one write to the socket.
      const shouldRefill = inFlight.length <= 0.75 * this.readWidth;
      for (; shouldRefill && at < requests.length && inFlight.length < this.readWidth; at++) {
        const request = requests.at(at)!;
        // An object's size says nothing about its metadata message.
        const bytes = (this.bucket.kind === 'kv' ? request.expectedBytes : undefined) ?? unknownMessageBytes;
        if (inFlight.length > 0 && bytesInFlight + bytes > maxInFlightBytes) break;
        const reply = this.readEntry(request);
        // The rejection is handled when the promise leaves the window.
        reply.catch(() => undefined);
        inFlight.push({ bytes, reply });
        bytesInFlight += bytes;
      }
      const index = at - inFlight.length;
      const { bytes, reply } = inFlight.shift()!;
      const message = await reply;
      bytesInFlight -= bytes;
      this.readWidth = limitWidth(this.readWidth + 1, message?.body.length ?? 0);
      if (message !== undefined) yield Object.assign(message, { index });
    }
  }

  /**
   * Requests the next message from several consecutive sequences concurrently, because the chunks of an object are
   * usually adjacent. If they are not, the replies repeat and fewer requests are sent.
   */
  async *readSubject(subject: string): AsyncGenerator<RawMessage, void> {
    for (let from = 1n, width = 1; ;) {
      const starts = Array.from({ length: width }, (_, offset) => from + BigInt(offset));
      const messages: RawMessage[] = [];
      for (const message of await Promise.all(starts.map((start) => this.readNext(subject, start)))) {
        if (message?.subject !== subject) return yield* messages;
        if (message.seq < from) continue;
        messages.push(message);
        from = message.seq + 1n;
      }
      const largest = Math.max(unknownMessageBytes, ...messages.map(({ body }) => body.length));
      width = limitWidth(messages.length === width ? 2 * width : messages.length, largest);
      yield* messages;
    }
  }

  /** Reads the first message at or after a sequence that matches a subject filter. */
  async readNext(filter: string, from: bigint): Promise<RawMessage | undefined> {
    return await readNextRawMessage(this.api.connection, this.info.config.name, from, filter, readTimeoutMs);
  }

  /** Reads the entry's message that has the highest sequence in the bucket. */
  async readNewest(): Promise<RawMessage | undefined> {
    const filter = this.subjects.subjectOf('>');
    return await readLastRawMessage(this.api.connection, this.info.config.name, filter, readTimeoutMs);
  }

  async readEntry({ id, seq }: MessageRequest): Promise<RawMessage | undefined> {
    const subject = this.subjects.subjectOf(id);
    const message = await (seq === undefined
      ? readLastRawMessage(this.api.connection, this.info.config.name, subject, readTimeoutMs)
      : this.readNext(subject, seq));
    // The subjects differ if the ID has a wildcard.
    return message?.subject === subject && message.seq === (seq ?? message.seq) ? message : undefined;
  }
}

/**
 * Reads the info of a bucket's stream.
 *
 * @throws BackupError `streamNotFound`, or as `apiRequest`
 */
export async function readBucketInfo(api: JetStreamApi, bucket: Bucket): Promise<StreamInfo> {
  const stream = streamNameOf(bucket);
  const info = await api.findStream(stream);
  if (info !== undefined) return info;
  const text =
    `Bucket ${bucket.name} does not exist in context "${api.connection.settings.context}". ` +
    `Restore the whole stream ${stream}, or create the bucket first.`;
  throw new BackupError('streamNotFound', text);
}

/** Limits the number of concurrent requests by the size of a recent reply. */
function limitWidth(width: number, replyBytes: number): number {
  return Math.max(1, Math.min(width, maxConcurrentRequests, Math.floor(maxInFlightBytes / replyBytes)));
}
