import { ErrorCode, NatsError } from 'nats/lib/nats-base-client/core';

/** Returns whether a reply has the form that the server uses for a kind of request. */
export type ReplyFilter = (data: Uint8Array) => boolean;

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
