import { connect, NatsError, type Msg, type MsgHdrs, type NatsConnection } from 'nats';

/** A client gives up a request that a living server answers at once. */
const answerWithinMs = 30_000;

const silentAfterMs = 2_000;

export interface Refusal {
  code: number;
  err_code: number;
  description: string;
}

/** JetStream as any program speaks it: requests in JSON as they are, without the engine or the types of a library. */
export class PlainClient {
  private constructor(private readonly nc: NatsConnection) {}

  static async connect(url: string): Promise<PlainClient> {
    return new PlainClient(await connect({ servers: url, timeout: answerWithinMs, maxReconnectAttempts: -1 }));
  }

  /** A request of the JetStream API, by its subject without `$JS.API.`; a refusal is in `error`. */
  async ask<T = object>(
    subject: string,
    request?: object,
    timeoutMs = answerWithinMs,
  ): Promise<T & { error?: Refusal }> {
    const body = request === undefined ? '' : JSON.stringify(request);
    const reply = await this.nc.request(`$JS.API.${subject}`, body, { timeout: timeoutMs });
    return reply.json();
  }

  /** As {@link ask}, of what a server cannot refuse. */
  async get<T>(subject: string, request?: object, timeoutMs = answerWithinMs): Promise<T> {
    const reply = await this.ask<T>(subject, request, timeoutMs);
    if (reply.error !== undefined) throw new Error(`${subject}: ${reply.error.description}`);
    return reply;
  }

  /** Publishes and waits for the stream's answer. */
  async publish(subject: string, body: Uint8Array, headers?: MsgHdrs): Promise<{ seq?: number; error?: Refusal }> {
    const options = { timeout: answerWithinMs, ...(headers === undefined ? {} : { headers }) };
    return (await this.nc.request(subject, body, options)).json();
  }

  /**
   * Takes what a pull consumer has at once, at most `count` messages. 2.9.10 may be silent where a message that is due
   * again is gone: then that is all.
   */
  async fetch(stream: string, consumer: string, count: number): Promise<Msg[]> {
    const taken: Msg[] = [];
    while (taken.length < count) {
      const request = JSON.stringify({ batch: 1, no_wait: true });
      const subject = `$JS.API.CONSUMER.MSG.NEXT.${stream}.${consumer}`;
      // A message keeps the subject that it was published to, by which a shared inbox would not know whose it is.
      const options = { timeout: silentAfterMs, noMux: true };
      const message = await this.nc.request(subject, request, options).catch(orTimeout);
      // A status, such as 404 for no more messages.
      if (message === undefined || (message.headers?.code ?? 0) > 0) break;
      taken.push(message);
    }
    return taken;
  }

  /** Answers a message of a consumer and waits until the server has taken that. */
  async answer(message: Msg, text: string): Promise<void> {
    await this.nc.request(message.reply ?? '', text, { timeout: answerWithinMs });
  }

  async close(): Promise<void> {
    await this.nc.close();
  }
}

function orTimeout(error: unknown): undefined {
  if (!(error instanceof NatsError) || error.code !== 'TIMEOUT') throw error;
}
