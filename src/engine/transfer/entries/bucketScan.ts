import { targetsConnectedServer } from '../../nats/api/apiServer';
import type { RawMessage } from '../../nats/messages/storedMessages';
import type { PulledMessage } from '../../nats/stream/pullMessages';
import { TemporaryConsumer } from '../../nats/stream/temporaryConsumer';
import { neverAborted } from '../../util/async/abort';
import { formatNanosecondTime } from '../../util/serverTime';
import type { ServerBucket } from './serverBucket';

/** Number of keys from which a consumer is faster than a request for each. */
const minScannedKeys = 500;
/** Number of messages that a consumer delivers in the time of one request for a key. */
const messagesPerRequest = 4;
/** Size of a pull. The messages of a larger one would outlive the young generation of the heap. */
const maxPullMessages = 1024;
/** Number of missing messages after which requests are faster, because they are concurrent. */
const maxMisses = 64;

interface ScanRange {
  firstSeq: bigint;
  /** Number of messages that the consumer has to deliver. */
  messages: number;
  /** Number of keys that would otherwise be requested. */
  keys: number;
}

/**
 * Reads a key-value bucket in sequence order through a temporary consumer. The consumer may read a replica that lacks messages, so
 * the caller must request each key that it does not deliver. Never throws: after a failure, the scan delivers nothing more.
 */
export class BucketScan implements AsyncDisposable {
  /** The messages of the latest pull, by sequence. */
  private delivered = new Map<bigint, PulledMessage>();
  private highestSeq = 0n;
  private pull: Promise<PulledMessage[]> | undefined;
  private misses = 0;
  hasFailed = false;

  private constructor(private readonly consumer: TemporaryConsumer) {}

  /** Returns undefined if requests are faster, or if this context or user may not create the consumer. */
  static async open({ api, bucket, info }: ServerBucket, range: ScanRange): Promise<BucketScan | undefined> {
    const { connection } = api;
    const { firstSeq, messages, keys } = range;
    // An imported API may forward only the first reply to a pull.
    if (connection.settings.readOnly || !targetsConnectedServer(connection)) return undefined;
    // In a queue, a consumer would remove the messages that it reads.
    if (bucket.kind !== 'kv' || (info.config.retention ?? 'limits') !== 'limits') return undefined;
    if (keys < minScannedKeys || messages > messagesPerRequest * keys || firstSeq > Number.MAX_SAFE_INTEGER)
      return undefined;
    return await TemporaryConsumer.create(connection, info.config, Math.max(1, Number(firstSeq)), {
      maxPullMessages,
    }).then(
      (consumer) => new BucketScan(consumer),
      () => undefined,
    );
  }

  /** Whether {@link find} is still faster than requests. */
  get isUseful(): boolean {
    return !this.hasFailed && this.misses < maxMisses;
  }

  /** Returns the next messages. There are none at the end of the bucket, and after a failure. */
  async read(): Promise<PulledMessage[]> {
    try {
      return this.hasFailed ? [] : await this.consumer.read(neverAborted);
    } catch {
      this.hasFailed = true;
      return [];
    }
  }

  /** Returns the message with a sequence, if it is delivered. Calls may overlap, but their sequences must ascend. */
  async find(seq: bigint): Promise<PulledMessage | undefined> {
    // A pull that was already running may have ended before the message was stored.
    for (let emptyPulls = 0; seq > this.highestSeq && emptyPulls < 2;)
      if ((await (this.pull ??= this.pullForSearch())).length === 0) emptyPulls++;
    const message = this.delivered.get(seq);
    if (message === undefined) this.misses++;
    return message;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.consumer.delete();
  }

  private async pullForSearch(): Promise<PulledMessage[]> {
    const messages = await this.read();
    this.pull = undefined;
    if (messages.length === 0) return messages;
    this.delivered = new Map(messages.map((message) => [message.seq, message]));
    this.highestSeq = messages.at(-1)!.seq;
    return messages;
  }
}

export function toRawMessage({ seq, nanoseconds, subject, headers, body }: PulledMessage): RawMessage {
  return { seq, time: formatNanosecondTime(nanoseconds), subject: subject.toString(), headers, body };
}
