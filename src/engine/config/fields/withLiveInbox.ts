import type { JsonObject } from '../../model';

/** A NUID, which most client libraries append to an inbox prefix, or the 13 random bytes of older Ruby and .NET clients. */
const generatedTokenPattern = /^([\da-z]{22}|[\da-f]{26})$/i;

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
  if (typeof own !== 'string' || typeof current !== 'string' || own === current) return config;
  const ownTokens = own.split('.');
  const currentTokens = current.split('.');
  // NATS.Net appends two NUIDs: one for the connection and one for the inbox.
  while (areGenerated([ownTokens.at(-1), currentTokens.at(-1)])) {
    ownTokens.pop();
    currentTokens.pop();
  }
  return ownTokens.join('.') === currentTokens.join('.') ? { ...config, deliver_subject: current } : config;
}

function areGenerated(tokens: readonly (string | undefined)[]): boolean {
  return (
    tokens.every((token = '') => generatedTokenPattern.test(token) && !wordsPattern.test(token)) &&
    !tokens.every((token = '') => capitalsPattern.test(token))
  );
}
