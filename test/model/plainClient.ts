import { connect, NatsError, type Msg, type MsgHdrs, type NatsConnection } from 'nats';

/** Timeout in milliseconds for requests that a healthy server answers immediately. */
const requestTimeoutMs = 30_000;

const fetchTimeoutMs = 2_000;

export interface ApiRejection {
  code: number;
  err_code: number;
  description: string;
}

/**
 * Minimal JetStream client that sends raw JSON requests, independently of the engine and the client library's JetStream
 * types.
 */
export class PlainClient {
  private constructor(private readonly nc: NatsConnection) {}

  static async connect(url: string): Promise<PlainClient> {
    return new PlainClient(await connect({ servers: url, timeout: requestTimeoutMs, maxReconnectAttempts: -1 }));
  }

  /** Sends a JetStream API request. `subject` omits the `$JS.API.` prefix. A rejection is returned in `error`. */
  async sendRequest<T = object>(
    subject: string,
    request?: object,
    timeoutMs = requestTimeoutMs,
  ): Promise<T & { error?: ApiRejection }> {
    const body = request === undefined ? '' : JSON.stringify(request);
    const reply = await this.nc.request(`$JS.API.${subject}`, body, { timeout: timeoutMs });
    return reply.json();
  }

  /** Sends a JetStream API request that must succeed. Throws if the server rejects it. */
  async requestOrThrow<T>(subject: string, request?: object, timeoutMs = requestTimeoutMs): Promise<T> {
    const reply = await this.sendRequest<T>(subject, request, timeoutMs);
    if (reply.error !== undefined) throw new Error(`${subject}: ${reply.error.description}`);
    return reply;
  }

  /** Publishes a message and waits for the stream's acknowledgment. */
  async publish(
    subject: string,
    body: Uint8Array,
    headers?: MsgHdrs,
  ): Promise<{ seq?: number; duplicate?: boolean; error?: ApiRejection }> {
    const options = { timeout: requestTimeoutMs, ...(headers === undefined ? {} : { headers }) };
    return (await this.nc.request(subject, body, options)).json();
  }

  /**
   * Fetches up to `count` immediately available messages from a pull consumer. A timeout ends the batch, because 2.9.10
   * may not reply if a message that is due for redelivery has been deleted.
   */
  async fetch(stream: string, consumer: string, count: number): Promise<Msg[]> {
    const fetched: Msg[] = [];
    while (fetched.length < count) {
      const request = JSON.stringify({ batch: 1, no_wait: true });
      const subject = `$JS.API.CONSUMER.MSG.NEXT.${stream}.${consumer}`;
      // A delivered message keeps its original subject, so a shared inbox could not match it to the request.
      const options = { timeout: fetchTimeoutMs, noMux: true };
      const message = await this.nc.request(subject, request, options).catch(ignoreTimeout);
      // Stop on a timeout or a status message, such as 404 for no more messages.
      if (message === undefined || (message.headers?.code ?? 0) > 0) break;
      fetched.push(message);
    }
    return fetched;
  }

  /** Sends an acknowledgment for a consumed message and waits for the server to confirm it. */
  async acknowledge(message: Msg, text: string): Promise<void> {
    await this.nc.request(message.reply ?? '', text, { timeout: requestTimeoutMs });
  }

  async close(): Promise<void> {
    await this.nc.close();
  }
}

function ignoreTimeout(error: unknown): undefined {
  if (!(error instanceof NatsError) || error.code !== 'TIMEOUT') throw error;
}
