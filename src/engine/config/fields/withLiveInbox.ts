import type { JsonObject } from '../../model';

/** A NUID, which most client libraries append to an inbox prefix, or the 13 random bytes of older Ruby and .NET clients. */
const generatedTokenPattern = /^([\da-z]{22}|[\da-f]{26})$/i;

/** An inbox of the .NET client v1. Its NUID can contain `-` and `_`, as chosen names do, so the prefix must be the default. */
const base64InboxPattern = /^_INBOX\.(?=.*[\da-z][A-Z])[\w-]{22}$/;

/** A chosen name that can have the same length, such as `orderProcessingQueueV2`. */
const wordsPattern = /^[A-Z]?[a-z]{2,}([A-Z][a-z]{2,})*V?\d*$/;

/** A chosen name in capitals. About one NUID of nats.js in 800 has this form too, so a single match proves nothing. */
const capitalsPattern = /^[A-Z]*\d*$/;

/**
 * Gives a push consumer the server's `deliver_subject` if its own differs only in the tokens that a client library has
 * generated. Such an inbox changes whenever the application creates the consumer, and its clients listen on the server's.
 */
export function withLiveInbox<T extends JsonObject>(config: T, live: JsonObject | undefined): T {
  const own = config['deliver_subject'];
  const current = live?.['deliver_subject'];
  if (typeof own !== 'string' || typeof current !== 'string') return config;
  return isSameExceptForInbox(own, current) ? { ...config, deliver_subject: current } : config;
}

function isSameExceptForInbox(one: string, other: string): boolean {
  if (one === other) return true;
  const subjects = [one, other];
  if (!subjects.every(endsInGeneratedToken) || subjects.every((each) => capitalsPattern.test(lastTokenOf(each))))
    return false;
  // NATS.Net appends two NUIDs: one for the connection and one for the inbox.
  return isSameExceptForInbox(prefixOf(one), prefixOf(other));
}

function endsInGeneratedToken(subject: string): boolean {
  const token = lastTokenOf(subject);
  return (generatedTokenPattern.test(token) || base64InboxPattern.test(subject)) && !wordsPattern.test(token);
}

function lastTokenOf(subject: string): string {
  return subject.slice(subject.lastIndexOf('.') + 1);
}

function prefixOf(subject: string): string {
  return subject.split('.').slice(0, -1).join('.');
}
