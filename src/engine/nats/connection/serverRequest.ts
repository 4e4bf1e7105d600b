import { ErrorCode, NatsError, type Msg } from 'nats/lib/nats-base-client/core';
import type { MuxSubscription } from 'nats/lib/nats-base-client/muxsubscription';
import { RequestOne } from 'nats/lib/nats-base-client/request';

/** The client library also cancels a request after its reply. A new error for each would cost a stack trace. */
const finishedError = NatsError.errorForCode(ErrorCode.Cancelled);

/** A request that keeps waiting if another client replies. */
export class ServerRequest extends RequestOne {
  private hasIgnoredReply = false;
  private isFinished = false;

  constructor(
    inbox: MuxSubscription,
    subject: string,
    timeoutMs: number,
    private readonly isServerReply: ReplyFilter,
  ) {
    super(inbox, subject, { timeout: timeoutMs }, false);
  }

  override resolver(error: Error | null, message: Msg): void {
    this.isFinished = error !== null || this.isServerReply(message.data);
    if (this.isFinished) super.resolver(error, message);
    else this.hasIgnoredReply = true;
  }

  override cancel(error?: NatsError): void {
    super.cancel(this.isFinished ? finishedError : error);
  }

  async waitForReply(): Promise<Uint8Array> {
    try {
      return (await Promise.race([this.timer, this.deferred])).data;
    } catch (error) {
      this.cancel();
      const isTimeout = error instanceof NatsError && error.code === (ErrorCode.Timeout as string);
      throw isTimeout && this.hasIgnoredReply ? new UnansweredRequestError(this.requestSubject) : error;
    }
  }
}

/** Returns whether a reply has the form that the server uses for a kind of request. */
type ReplyFilter = (data: Uint8Array) => boolean;

const startsWith =
  (pattern: RegExp): ReplyFilter =>
  (data) =>
    pattern.test(String.fromCharCode(...data.subarray(0, 48)));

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
