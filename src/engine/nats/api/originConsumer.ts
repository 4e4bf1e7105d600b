import { isBackupError } from '../../errors';
import type { JsonObject } from '../../model';
import type { ApiConnection, ServerConnection } from '../connection/serverConnection';
import { apiRequest, requestExpectingRejection, requestMessage, sendChangeRequest, serverCodes } from './apiRequest';
import { bigintOf, objectOf, textOf } from './replies';

interface OriginConsumerState {
  ackFloor: bigint;
  /** The lowest sequence to which the consumer can be reset. */
  startSeq: bigint;
  /** Whether a stream or a client subscribes to its messages. */
  isRead: boolean;
}

/**
 * The consumer that a mirror or source names (2.14+). Its origin can be in another account or domain. Each method throws the same
 * errors as {@link apiRequest}.
 */
export class OriginConsumer {
  readonly origin: string;
  readonly name: string;
  private readonly connection: ApiConnection;

  constructor(connection: ServerConnection, mirrorOrSource: JsonObject) {
    this.origin = textOf(mirrorOrSource['name']);
    this.name = textOf(objectOf(mirrorOrSource['consumer'])['name']);
    const prefix = textOf(objectOf(mirrorOrSource['external'])['api']);
    this.connection = prefix === '' ? connection : connection.withApiPrefix(prefix);
  }

  get label(): string {
    return `consumer ${this.name} of ${this.origin}`;
  }

  get resetSubject(): string {
    return this.connection.apiSubject(...this.tokensOf('RESET'));
  }

  /** Returns undefined if the consumer or its stream does not exist. */
  async find(): Promise<OriginConsumerState | undefined> {
    const reply = await apiRequest(this.connection, this.tokensOf('INFO'), `Reading ${this.label}`).catch(
      (error: unknown) => {
        const code = isBackupError(error) ? error.serverCode : undefined;
        if (code === serverCodes.streamNotFound || code === serverCodes.consumerNotFound) return undefined;
        throw error;
      },
    );
    return reply && toState(reply);
  }

  /** Resets the consumer to its ack floor, as a follower does when it connects. An account may export no other request. */
  async readByReset(): Promise<OriginConsumerState> {
    return toState(await apiRequest(this.connection, this.tokensOf('RESET'), `Resetting ${this.label}`));
  }

  /** Returns the sequence of the origin's first message at or after a time, or undefined if there is none. */
  async findFirstSequenceSince(time: string): Promise<bigint | undefined> {
    const operation = `Reading a message of ${this.origin}`;
    const message = await requestMessage(this.connection, this.origin, operation, { start_time: time });
    return message && bigintOf(message['seq']);
  }

  async reset(seq: bigint): Promise<void> {
    await sendChangeRequest(this.connection, this.tokensOf('RESET'), `Resetting ${this.label}`, { seq });
  }

  /** Checks that a reset would reach the consumer, with a request that the server cannot parse. */
  async assertMayReset(): Promise<void> {
    await requestExpectingRejection(this.connection, this.tokensOf('RESET'), `Resetting ${this.label}`, { seq: '' });
  }

  private tokensOf(action: 'INFO' | 'RESET'): string[] {
    return ['CONSUMER', action, this.origin, this.name];
  }
}

function toState(reply: JsonObject): OriginConsumerState {
  return {
    ackFloor: bigintOf(objectOf(reply['ack_floor'])['stream_seq']),
    startSeq: bigintOf(objectOf(reply['config'])['opt_start_seq']),
    isRead: reply['push_bound'] === true,
  };
}
