import { ErrorCode, NatsError, type Msg } from 'nats/lib/nats-base-client/core';
import type { MuxSubscription } from 'nats/lib/nats-base-client/muxsubscription';
import { RequestOne } from 'nats/lib/nats-base-client/request';
import { UnansweredRequestError, type ReplyFilter } from './serverReplies';

/** A request that keeps waiting if another client replies. */
export class ServerRequest extends RequestOne {
  private hasIgnoredReply = false;

  constructor(
    inbox: MuxSubscription,
    subject: string,
    timeoutMs: number,
    private readonly isServerReply: ReplyFilter,
  ) {
    super(inbox, subject, { timeout: timeoutMs }, false);
  }

  override resolver(error: Error | null, message: Msg): void {
    if (error !== null || this.isServerReply(message.data)) super.resolver(error, message);
    else this.hasIgnoredReply = true;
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
