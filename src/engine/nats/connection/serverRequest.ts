import { ErrorCode, NatsError, type Msg, type Request } from 'nats/lib/nats-base-client/core';
import type { MuxSubscription } from 'nats/lib/nats-base-client/muxsubscription';

/**
 * A request that keeps waiting if another client replies. It has one promise instead of the client library's three, because
 * a restore sends several requests for each key.
 */
export class ServerRequest implements Request {
  /** The end of the reply subject. Empty until the request is added to its inbox. */
  token = '';
  /** Number of replies that did not come from the server. */
  received = 0;
  /** The data of the server's first reply. */
  readonly reply: Promise<Uint8Array>;
  private resolve!: (data: Uint8Array) => void;
  private reject!: (error: Error) => void;
  private readonly timer: NodeJS.Timeout;

  constructor(
    /** The connection that sends the request. */
    readonly owner: object,
    private readonly inbox: MuxSubscription,
    readonly requestSubject: string,
    timeoutMs: number,
    private readonly isServerReply: ReplyFilter,
  ) {
    this.reply = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
    this.timer = setTimeout(() => this.cancel(NatsError.errorForCode(ErrorCode.Timeout)), timeoutMs);
  }

  resolver(error: Error | null, message: Msg): void {
    if (error !== null) return this.cancel(error);
    const { data } = message;
    if (this.isServerReply(data)) {
      this.stopWaiting();
      this.resolve(data);
    } else this.received += 1;
  }

  cancel(error: Error = NatsError.errorForCode(ErrorCode.Cancelled)): void {
    this.stopWaiting();
    const isTimeout = error instanceof NatsError && error.code === (ErrorCode.Timeout as string);
    this.reject(isTimeout && this.received > 0 ? new UnansweredRequestError(this.requestSubject) : error);
  }

  private stopWaiting(): void {
    clearTimeout(this.timer);
    this.inbox.cancel(this);
  }
}

/** Returns whether a reply has the form that the server uses for a kind of request. */
type ReplyFilter = (data: Uint8Array) => boolean;

const startsWith =
  (pattern: RegExp): ReplyFilter =>
  ({ buffer, byteOffset, length }) =>
    pattern.test(Buffer.from(buffer, byteOffset, length).toString('latin1', 0, 48));

/**
 * Recognizes a reply of the JetStream API or of a system service by its first field. Any client that subscribes to a
 * request's subject, for example through `>`, can reply before the server does.
 */
export const isApiReply = startsWith(/^\{\s*"(type":\s*"io\.nats\.|(server|error)":\s*\{)/);

/** Recognizes a stream's reply to a published message. */
export const isPublishReply = startsWith(/^\{\s*"(stream":\s*"|error":\s*\{)/);

/** The timeout of a request to which only other clients replied. */
export class UnansweredRequestError extends NatsError {
  constructor(readonly subject: string) {
    super('only other clients replied', ErrorCode.Timeout);
  }
}
