import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type ApiError, type ConsumerInfo, type NatsConnection, type StreamInfo } from 'nats';

/** Time in milliseconds for which a step is repeated. A follower can need 30 seconds to attach to its origin again. */
const settleTimeoutMs = 60_000;
/** Timeout of one request in milliseconds. It is short, because a request during an election gets no reply. */
const requestTimeoutMs = 4000;

/** Runs `body` with a client that survives a restart of its server. */
export async function withPlainClient<T>(url: string, body: (nc: NatsConnection) => Promise<T>): Promise<T> {
  const options = { maxReconnectAttempts: -1, reconnectTimeWait: 200, ignoreClusterUpdates: true, noAsyncTraces: true };
  const nc = await connect({ servers: url, ...options });
  try {
    return await body(nc);
  } finally {
    await nc.close();
  }
}

/**
 * Repeats `body` until it stops throwing. Unlike in a test, a condition that never holds is an ordinary result here, so
 * this times out sooner than `eventually` and polls less often.
 */
export async function settle<T>(body: () => Promise<T>, timeoutMs = settleTimeoutMs): Promise<T> {
  const deadline = Date.now() + timeoutMs;
  for (let delayMs = 50; ; delayMs = Math.min(2 * delayMs, 1000)) {
    try {
      return await body();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await delay(delayMs);
    }
  }
}

/** Sends a request to the JetStream API, and throws if the reply is an error. */
export async function requestApi<T>(nc: NatsConnection, subject: string, body?: object): Promise<T> {
  const reply = await nc.request(`$JS.API.${subject}`, body && JSON.stringify(body), { timeout: requestTimeoutMs });
  const result = reply.json<T & { error?: ApiError }>();
  assert.ok(result.error === undefined, `${subject}: ${result.error?.description}`);
  return result;
}

export function readStreamInfo(nc: NatsConnection, stream: string): Promise<StreamInfo> {
  return requestApi(nc, `STREAM.INFO.${stream}`);
}

export function readConsumerInfo(nc: NatsConnection, stream: string, consumer: string): Promise<ConsumerInfo> {
  return requestApi(nc, `CONSUMER.INFO.${stream}.${consumer}`);
}

export async function listStreamNames(nc: NatsConnection): Promise<string[]> {
  return (await requestApi<{ streams: string[] | null }>(nc, 'STREAM.NAMES')).streams ?? [];
}

export async function deleteStream(nc: NatsConnection, stream: string): Promise<void> {
  await settle(async () => {
    if ((await listStreamNames(nc)).includes(stream)) await requestApi(nc, `STREAM.DELETE.${stream}`);
  });
}

/** Publishes a message whose payload is also its ID, so that a repetition stores no second one. */
export async function publishOnce(nc: NatsConnection, subject: string, payload: string): Promise<void> {
  await nc.jetstream().publish(subject, payload, { msgID: payload, timeout: requestTimeoutMs });
}

/** Receives and acknowledges the messages that a pull consumer has now. Adds their payloads to `received`, by sequence. */
export async function receiveWaiting(
  nc: NatsConnection,
  stream: string,
  consumer: string,
  received: Map<number, string>,
): Promise<void> {
  const inbox = `_INBOX.${crypto.randomUUID()}`;
  const messages = nc.subscribe(inbox, { timeout: requestTimeoutMs });
  const timer = setTimeout(() => messages.unsubscribe(), 2 * requestTimeoutMs);
  const request = JSON.stringify({ batch: 10_000, no_wait: true });
  nc.publish(`$JS.API.CONSUMER.MSG.NEXT.${stream}.${consumer}`, request, { reply: inbox });
  try {
    for await (const message of messages) {
      // A status message ends the batch.
      if (!message.reply) return;
      const tokens = message.reply.split('.');
      received.set(Number(tokens[tokens.length === 9 ? 5 : 7]), message.string());
      message.respond('+ACK');
    }
  } finally {
    clearTimeout(timer);
    messages.unsubscribe();
  }
}
