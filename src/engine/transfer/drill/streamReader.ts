import { randomUUID } from 'node:crypto';
import type { MessageFields } from '../../archive/messages/messageSource';
import { isBackupError } from '../../errors';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { readNextRawMessage } from '../../nats/messages/storedMessages';
import { pullMessages } from '../../nats/stream/pullMessages';
import { parseTimeToNanoseconds } from '../../util/serverTime';

const readTimeoutMs = 60_000;
/** Maximum number of concurrent requests for single messages. */
const maxConcurrentRequests = 256;

/**
 * Reads all messages of a stream in order, with their exact bytes. A pull consumer is about ten times as fast as a
 * request for each message, but a work queue rejects it, and on an interest stream it would remove messages.
 */
export class StreamReader {
  private nextSeq = 1n;

  private constructor(
    private readonly api: JetStreamApi,
    private readonly stream: string,
    private consumer: string | undefined,
  ) {}

  /** @throws BackupError as `apiRequest` */
  static async open(api: JetStreamApi, stream: string, mayUseConsumer: boolean): Promise<StreamReader> {
    const { retention = 'limits' } = (await api.streamInfo(stream)).config;
    if (!mayUseConsumer || retention !== 'limits') return new StreamReader(api, stream, undefined);
    const name = `drill-${randomUUID()}`;
    try {
      await api.createConsumer(stream, { durable_name: name, ack_policy: 'none', mem_storage: true });
      return new StreamReader(api, stream, name);
    } catch (error) {
      // The stream's limits can forbid another consumer.
      if (isBackupError(error) && error.code === 'serverError') return new StreamReader(api, stream, undefined);
      throw error;
    }
  }

  /**
   * Returns the next messages, or none at the end of the stream.
   *
   * @param expected The messages that probably come next. They only bound the size of the reply.
   * @throws BackupError as `apiRequest`
   */
  async read(expected: readonly { seq: bigint }[]): Promise<MessageFields[]> {
    const count = Math.max(1, expected.length);
    // Server 2.9.10 can count deleted messages as pending, and then never ends a request for more than the stream has.
    let messages = this.consumer === undefined || expected.length === 0 ? [] : await this.pull(this.consumer, count);
    if (messages.length === 0) {
      // A consumer relies on the server's message count, which can be too low, so confirm the end without it.
      await this.close();
      messages = await this.request(expected.slice(0, Math.min(count, maxConcurrentRequests) - 1));
    }
    this.nextSeq = (messages.at(-1)?.seq ?? this.nextSeq - 1n) + 1n;
    return messages;
  }

  async close(): Promise<void> {
    const { consumer } = this;
    this.consumer = undefined;
    if (consumer !== undefined) await this.api.deleteConsumer(this.stream, consumer).catch(() => undefined);
  }

  private async pull(consumer: string, maxMessages: number): Promise<MessageFields[]> {
    const request = { stream: this.stream, consumer, maxMessages, idleTimeoutMs: readTimeoutMs };
    return (await pullMessages(this.api.connection, request)).messages;
  }

  /** Requests the next message, and concurrently the successor of each expected message. */
  private async request(expected: readonly { seq: bigint }[]): Promise<MessageFields[]> {
    const { connection } = this.api;
    const starts = [this.nextSeq, ...expected.map(({ seq }) => seq + 1n)];
    const replies = await Promise.all(
      starts.map((start) => readNextRawMessage(connection, this.stream, start, '>', readTimeoutMs)),
    );
    const messages: MessageFields[] = [];
    let next = this.nextSeq;
    for (const [index, reply] of replies.entries()) {
      // After an unexpected message, no request may have covered the sequences that follow it.
      if (reply === undefined || starts[index]! > next) break;
      if (reply.seq < next) continue;
      messages.push({ ...reply, nanoseconds: parseTimeToNanoseconds(reply.time), subject: Buffer.from(reply.subject) });
      next = reply.seq + 1n;
    }
    return messages;
  }
}
