import { BackupError, isBackupError } from '../../errors';
import type { StreamConfig } from '../../model';
import { poll } from '../../util/async/retry';
import { joinNames } from '../../util/text/format';
import { apiRequest, serverCodes } from '../api/apiRequest';
import { listDeniedSubjects } from '../api/listDeniedSubjects';
import { numberOf, objectOf, toClusterInfo } from '../api/replies';
import { generateBackupConsumerName } from '../connection/readOnly';
import type { ServerConnection } from '../connection/serverConnection';
import { pullMessages, type PulledMessage } from './pullMessages';

/** Time without a request after which the server removes the consumer of a killed backup, in nanoseconds. */
const inactiveThreshold = 30e9;
const idleTimeoutMs = 30_000;
/** Bounds on the bytes of one request. The first is small, because a server drops a client that falls 10 s behind. */
const minPullBytes = 256 * 1024;
const maxPullBytes = 8 * 1024 * 1024;
/** Size above which a request cannot be too small for the next message. */
const maxMessageBytes = 128 * 1024 * 1024;
/** Maximum duration of a request after which the next one is larger, in milliseconds. */
const fastPullMs = 500;
/**
 * Time in which "no responders" to the first request is not final. In a cluster, the reply to the creation can arrive before
 * the connected server has learned of the consumer's subscription.
 */
const subscriptionGraceMs = 2000;

/** The consumer with which a backup reads the exact bytes of a stream's messages. Only for limits retention. */
export class TemporaryConsumer {
  private pullBytes = minPullBytes;
  private consumerSeq = 0n;

  private constructor(
    private readonly connection: ServerConnection,
    private readonly stream: string,
    private readonly name: string,
    private readonly maxMessages: number,
    /** Name of the server whose replica the consumer reads. Undefined on a standalone server. */
    readonly server: string | undefined,
    private readonly keepsPullsSmall: boolean,
  ) {}

  /**
   * Creates a consumer, which reads nothing from the stream before the first call of {@link read}.
   *
   * @param options.keepsPullsSmall Whether the requests keep their first size, which fits into any server's `max_pending`.
   * @param options.maxPullMessages Maximum number of messages that one read returns.
   * @throws BackupError as `apiRequest`
   */
  static async create(
    connection: ServerConnection,
    stream: StreamConfig,
    firstSeq: number,
    { keepsPullsSmall = false, maxPullMessages = 16_384 } = {},
  ): Promise<TemporaryConsumer> {
    const name = generateBackupConsumerName();
    const streamLimit = numberOf(objectOf(stream['consumer_limits'])['inactive_threshold']);
    // Never set `direct`: a work queue accepts such a consumer, which then removes every message that it reads.
    // Never set `headers_only`: the server crashes at a message whose header block is a single byte, which any
    // publisher can store (`convertToHeadersOnly` in consumer.go, seen on 2.9.10 to 2.15.4).
    const config = {
      name,
      description: 'Temporary consumer of JetStream Backup',
      ack_policy: 'none',
      deliver_policy: 'by_start_sequence',
      opt_start_seq: firstSeq,
      mem_storage: true,
      num_replicas: 1,
      inactive_threshold: Math.min(inactiveThreshold, streamLimit || Infinity),
    };
    const tokens = ['CONSUMER', 'CREATE', stream.name, name];
    const body = { stream_name: stream.name, config };
    const reply = await apiRequest(connection, tokens, 'Creating a temporary consumer', body, 20_000).catch(
      async (error: unknown) => {
        // A cluster keeps a consumer that it has assigned to a server that does not respond.
        if (isBackupError(error) && error.code === 'timeout')
          await deleteTemporaryConsumer(connection, stream.name, name);
        throw await withAllDenials(connection, stream.name, error);
      },
    );
    const serverLimit = numberOf(objectOf(reply['config'])['max_batch']);
    const maxMessages = Math.min(maxPullMessages, serverLimit || Infinity);
    const server = toClusterInfo(reply['cluster'])?.leader;
    return new TemporaryConsumer(connection, stream.name, name, maxMessages, server, keepsPullsSmall);
  }

  /**
   * Returns the next messages, or none if the consumer has reached the end of the stream.
   *
   * @throws BackupError `serverError` if a message was lost or the server ended the request; as `pullMessages`
   */
  async read(signal: AbortSignal): Promise<PulledMessage[]> {
    const { connection, stream, name: consumer, maxMessages } = this;
    for (let maxBytes = this.pullBytes; ; maxBytes *= 2) {
      const startTime = performance.now();
      const request = { stream, consumer, maxMessages, maxBytes, idleTimeoutMs, signal };
      const { messages, status = '' } = await poll(() => pullMessages(connection, request), {
        delayMs: 50,
        isDone: (result) =>
          !result.status?.startsWith('503') ||
          this.consumerSeq > 0n ||
          performance.now() - startTime > subscriptionGraceMs,
      }).catch(async (error: unknown) => {
        throw await withAllDenials(connection, stream, error);
      });
      const isFull = /^409 Message Size Exceeds MaxBytes/i.test(status);
      if (isFull && messages.length === 0 && maxBytes < maxMessageBytes) continue;
      if (messages.length === 0 && !/^40[48]/.test(status))
        throw new BackupError(
          'serverError',
          `The server ended the temporary consumer's request with status ${status}.`,
        );
      if (!messages.every(({ consumerSeq }) => consumerSeq === ++this.consumerSeq))
        throw new BackupError('serverError', 'A message of the temporary consumer did not arrive.');
      if (isFull && !this.keepsPullsSmall && performance.now() - startTime < fastPullMs)
        this.pullBytes = Math.min(4 * this.pullBytes, maxPullBytes);
      return messages;
    }
  }

  /** Deletes the consumer. See {@link deleteTemporaryConsumer}. */
  async delete(): Promise<boolean> {
    return await deleteTemporaryConsumer(this.connection, this.stream, this.name);
  }
}

/** Replaces a denial with one that names every permission which the consumer lacks. A nightly job would otherwise find one each night. */
async function withAllDenials(connection: ServerConnection, stream: string, error: unknown): Promise<unknown> {
  if (!isBackupError(error) || error.code !== 'permissionDenied') return error;
  // This consumer does not exist, and a request without a body cannot create it.
  const name = generateBackupConsumerName();
  const subjects = [['CREATE'], ['MSG', 'NEXT'], ['DELETE']].map((verb) =>
    connection.apiSubject('CONSUMER', ...verb, stream, name),
  );
  const denied = (await listDeniedSubjects(connection, subjects)).map((each) => `"${each.replace(name, '*')}"`);
  const text = `A temporary consumer needs the permission to publish to ${joinNames(denied)}. Ask for that, or use a context that has it.`;
  return denied.length === 0 ? error : new BackupError('permissionDenied', text, { cause: error });
}

/**
 * Deletes a backup's temporary consumer. If that fails, the server that hosts it removes it after 30 seconds. Never
 * throws.
 *
 * @returns False if the consumer no longer existed, for example because its stream was replaced.
 */
export async function deleteTemporaryConsumer(
  connection: ServerConnection,
  stream: string,
  name: string,
): Promise<boolean> {
  try {
    await apiRequest(connection, ['CONSUMER', 'DELETE', stream, name], 'Deleting a temporary consumer');
    return true;
  } catch (error) {
    return (
      !isBackupError(error) || (error.code !== 'streamNotFound' && error.serverCode !== serverCodes.consumerNotFound)
    );
  }
}
