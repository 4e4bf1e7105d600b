import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type NatsError, type ConsumerConfig, type NatsConnection, type StreamConfig } from 'nats';
import { eventually } from '../eventually';
import { Ledger } from './ledger';

/** The reactions of an application to a failed request. Each habit includes those before it. */
export const habits = ['only retries', 'declares its consumer again', 'declares its stream again'] as const;
export type Habit = (typeof habits)[number];

export interface Declarations {
  /** The stream must listen on `<name>.*`. */
  stream: Partial<StreamConfig> & { name: string };
  consumer: Partial<ConsumerConfig> & { durable_name: string };
  habit: Habit;
  /** Whether the worker reads nothing, so that a work queue keeps its messages. Default: false. */
  isWorkerIdle?: boolean;
}

const intervalMs = 20;
/** Short enough for a whole round of requests to end before a server aborts an upload that a test is holding. */
const requestTimeoutMs = 700;

/** An application with one publisher and one worker, which stays connected and sets itself up again after each failure. */
export class DeclaringApplication {
  readonly ledger = new Ledger();
  /** Every payload that the worker has received, in order. */
  readonly deliveries: string[] = [];
  /** The payloads whose acknowledgment by the worker the server has confirmed. */
  readonly finished: string[] = [];
  private readonly loops: Promise<void>[];
  private attemptCount = 0;
  private state: 'running' | 'draining' | 'stopped' = 'running';

  private constructor(
    private readonly nc: NatsConnection,
    private readonly declarations: Declarations,
  ) {
    this.loops = [this.keepPublishing(), ...(declarations.isWorkerIdle ? [] : [this.keepWorking()])];
  }

  /** Starts to use a stream and a consumer. It declares them only after a failure. */
  static async start(url: string, declarations: Declarations): Promise<DeclaringApplication> {
    const nc = await connect({ servers: url, maxReconnectAttempts: -1, reconnectTimeWait: 100 });
    return new DeclaringApplication(nc, declarations);
  }

  /** Reacts to a failure now, and then publishes. A test calls this while it holds the tool at a step. */
  async interfere(): Promise<void> {
    await this.declare();
    await this.publish().catch(() => undefined);
  }

  /** Waits until `count` more messages are acknowledged, and the worker has finished the last one. */
  async work(count: number): Promise<void> {
    await this.ledger.awaitWrites(count);
    const { payload = '' } = this.ledger.acknowledged.at(-1) ?? {};
    await eventually(() => assert.ok(this.finished.includes(payload), 'the worker receives nothing'));
  }

  /** Stops publishing, lets the worker finish what the server has for it, and returns the payloads that it never received. */
  async listUndelivered(others: readonly string[] = []): Promise<string[]> {
    const { stream, consumer } = this.declarations;
    this.state = 'draining';
    await this.loops[0];
    const jsm = await this.nc.jetstreamManager({ checkAPI: false });
    const listMissing = () => [
      ...this.ledger.listLost(this.deliveries),
      ...others.filter((payload) => !this.deliveries.includes(payload)),
    ];
    const isDrained = async () => {
      const { state } = await jsm.streams.info(stream.name);
      const { num_ack_pending, delivered } = await jsm.consumers.info(stream.name, consumer.durable_name);
      return num_ack_pending === 0 && delivered.stream_seq >= state.last_seq;
    };
    // The timeout applies to each advance, because the worker handles a long backlog one message at a time.
    for (let isDone = false; !isDone;) {
      const { length } = listMissing();
      isDone = await eventually(async () => {
        if (listMissing().length === 0 || (await isDrained())) return true;
        assert.ok(listMissing().length < length, `undelivered: ${listMissing().join()}`);
        return false;
      });
    }
    return listMissing();
  }

  /** Returns a function that lists the later deliveries of `others`, and of the messages that are finished now. */
  watchForRepeats(others: readonly string[] = []): () => string[] {
    const finished = new Set([...this.finished, ...others]);
    const { length } = this.deliveries;
    return () => this.deliveries.slice(length).filter((payload) => finished.has(payload));
  }

  async stop(): Promise<void> {
    this.state = 'stopped';
    await Promise.all(this.loops);
    await this.nc.close();
  }

  private async keepPublishing(): Promise<void> {
    while (this.state === 'running') {
      await this.publish().catch(() => this.declare());
      await delay(intervalMs);
    }
  }

  private async publish(): Promise<void> {
    const payload = `live${(this.attemptCount += 1)}`;
    const js = this.nc.jetstream({ timeout: requestTimeoutMs });
    const { seq } = await js.publish(`${this.declarations.stream.name}.${payload}`, payload);
    this.ledger.acknowledged.push({ payload, seq });
  }

  private async keepWorking(): Promise<void> {
    const { stream, consumer } = this.declarations;
    const next = `$JS.API.CONSUMER.MSG.NEXT.${stream.name}.${consumer.durable_name}`;
    const options = { timeout: requestTimeoutMs };
    while (this.state !== 'stopped') {
      try {
        // A message arrives under its own subject, which a shared inbox cannot match to its request.
        const message = await this.nc.request(next, JSON.stringify({ batch: 1, expires: 300e6 }), {
          ...options,
          noMux: true,
        });
        if (!message.reply) {
          assert.equal(message.headers?.code, 408);
          continue;
        }
        this.deliveries.push(message.string());
        await this.nc.request(message.reply, '+ACK', options);
        this.finished.push(message.string());
      } catch {
        await this.declare();
        await delay(intervalMs);
      }
    }
  }

  private async declare(): Promise<void> {
    const { stream, consumer, habit } = this.declarations;
    if (habit === 'only retries') return;
    const request = async (subject: string, body: object) =>
      await this.nc.request(`$JS.API.${subject}`, JSON.stringify(body), { timeout: requestTimeoutMs }).then(
        (reply) => reply.json<{ error?: { code: number } }>().error?.code,
        (error: NatsError) => error.code,
      );
    // This is the order of CreateOrUpdateStream in nats.go. A rejected update is followed by a create too, as in other clients.
    if (habit === 'declares its stream again' && (await request(`STREAM.UPDATE.${stream.name}`, stream)) !== undefined)
      await request(`STREAM.CREATE.${stream.name}`, stream);
    await request(`CONSUMER.DURABLE.CREATE.${stream.name}.${consumer.durable_name}`, {
      stream_name: stream.name,
      config: consumer,
    });
  }
}
