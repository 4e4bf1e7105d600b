import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { AckPolicy, type KV, type KvEntry, type NatsConnection, type QueuedIterator, type StreamConfig } from 'nats';
import { readPayloads } from '../engine/replaceRun';
import { eventually } from '../eventually';
import { connectTestClient } from '../servers/testClient';
import { withClient } from '../streams/sampleStreams';
import { Ledger } from './ledger';

const writeIntervalMs = 20;
/** Pull options with which a client notices a deleted consumer quickly. */
const pullOptions = { expires: 1000, idle_heartbeat: 500 };
/** Revisions per key. The bucket's history keeps them all and one repetition, so that it holds every acknowledged value. */
const revisionsPerKey = 10;

/**
 * An application that stays connected while a test restores its streams. It uses only the NATS client, and
 * restarts a reader only after an error.
 *
 * - ORDERS has a publisher that retries with message IDs, the durable consumer `worker`, and an ordered consumer.
 * - KV_STATE has a writer that uses compare-and-set, and a watcher.
 */
export class TestApplication {
  readonly ledgers = { ORDERS: new Ledger(), KV_STATE: new Ledger() };
  private readonly writers: Promise<void>[] = [];
  private readonly readers: { stop(): void }[] = [];
  private state: 'running' | 'finishing' | 'closed' = 'running';

  private constructor(
    private readonly url: string,
    private readonly nc: NatsConnection,
  ) {}

  /** Creates the streams, runs `test` while the application uses them, and closes the application. */
  static async run(
    url: string,
    orders: Partial<StreamConfig>,
    test: (app: TestApplication) => Promise<void>,
  ): Promise<void> {
    const app = new TestApplication(
      url,
      await connectTestClient({ servers: url, maxReconnectAttempts: -1, reconnectTimeWait: 100 }),
    );
    try {
      await app.createStreams(orders);
      await app.startOrders();
      await app.startBucket();
      await app.work(10);
      await test(app);
    } finally {
      app.state = 'closed';
      for (const reader of app.readers) reader.stop();
      await app.nc.close();
      await Promise.all(app.writers);
    }
  }

  /** Waits until each stream has acknowledged `count` more messages, and all readers have caught up with the last one. */
  async work(count: number): Promise<void> {
    const ledgers = Object.values(this.ledgers);
    await Promise.all(ledgers.map((ledger) => ledger.awaitWrites(count)));
    await Promise.all(ledgers.map((ledger) => ledger.awaitReaders()));
  }

  /** Lets each writer finish its current message, and waits for the readers. */
  async finish(): Promise<void> {
    this.state = 'finishing';
    await Promise.all(this.writers);
    await this.work(0);
  }

  /**
   * Finishes, and asserts that no acknowledged message is lost or stored twice, that no sequence was reused, and that
   * every reader has received every message of its stream.
   *
   * @param elsewhere The payloads that need not be in the streams, such as those of a safety backup.
   */
  async assertComplete(elsewhere: readonly string[]): Promise<void> {
    await this.finish();
    for (const [stream, ledger] of Object.entries(this.ledgers)) {
      const stored = await readPayloads(this.nc.getServer(), stream);
      assert.deepEqual(ledger.listLost([...stored, ...elsewhere]), [], `lost in ${stream}`);
      const repetitions = (await this.findRepetition(stream)) === undefined ? 0 : 1;
      assert.equal(new Set(stored).size + repetitions, stored.length, `duplicates in ${stream}`);
      assert.deepEqual(ledger.listReusedSequences(), [], `reused in ${stream}`);
      // The worker receives a message again after its ack wait if the first delivery was lost.
      await eventually(() => assert.deepEqual(ledger.listMissed(stored), []));
    }
  }

  /** Returns the sequence at which a restore has repeated the bucket's newest entry, unless the application wrote first. */
  async findRepetition(stream: string): Promise<number | undefined> {
    if (stream !== 'KV_STATE') return undefined;
    const jsm = await this.nc.jetstreamManager();
    const { last_seq: last } = (await jsm.streams.info(stream)).state;
    for (const request = { seq: 1, next_by_subj: '>' }; request.seq <= last;) {
      const { seq, header } = await jsm.streams.getMessage(stream, request);
      if (header.has('JetStream-Backup-Original-Time')) return seq;
      request.seq = seq + 1;
    }
    return undefined;
  }

  /** Creates the streams and the worker's consumer, as an application does when it finds them missing. */
  async createStreams(orders: Partial<StreamConfig>): Promise<void> {
    await withClient(this.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'], ...orders });
      await jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit, ack_wait: 2e9 });
      await nc.jetstream().views.kv('STATE', { history: revisionsPerKey + 1, replicas: orders.num_replicas ?? 1 });
    });
  }

  private async startOrders(): Promise<void> {
    const ledger = this.ledgers.ORDERS;
    const js = this.nc.jetstream({ timeout: 5000 });
    for (const name of ['worker', undefined]) {
      const record = ledger.addReader(name ?? 'ordered');
      const consumer = await js.consumers.get('ORDERS', name);
      const reader = await consumer.consume({
        ...pullOptions,
        callback: (message) => {
          record(message.string());
          if (name !== undefined) message.ack();
        },
      });
      this.readers.push(reader);
    }
    const publish = async (payload: string) => (await js.publish('orders', payload, { msgID: payload })).seq;
    this.writers.push(this.keepWriting(ledger, 'order', publish));
  }

  private async startBucket(): Promise<void> {
    const ledger = this.ledgers.KV_STATE;
    const kv = await this.nc.jetstream({ timeout: 5000 }).views.kv('STATE');
    const record = ledger.addReader('watcher');
    void this.keepWatching(kv, await kv.watch(), record);
    const compareAndSet = async (payload: string) => {
      const key = `key${Math.floor(ledger.acknowledged.length / revisionsPerKey)}`;
      const current = await kv.get(key);
      // An earlier attempt was stored, but its acknowledgment was lost.
      if (current?.string() === payload) return current.revision;
      return await kv.put(key, payload, { previousSeq: current?.revision ?? 0 });
    };
    this.writers.push(this.keepWriting(ledger, 'value', compareAndSet));
  }

  /**
   * Records the values of a watcher. nats.js ends it with an error if the stream is missing when its heartbeats have failed for
   * ten seconds (`_resetOrderedConsumer`). It then continues after the last revision that it received.
   */
  private async keepWatching(
    kv: KV,
    watcher: QueuedIterator<KvEntry>,
    record: (payload: string) => void,
    revision = 0,
  ): Promise<void> {
    this.readers.push(watcher);
    try {
      for await (const entry of watcher) {
        record(entry.string());
        revision = entry.revision;
      }
    } catch (error) {
      assert.match(String(error), /unable to recreate ordered consumer/);
      const next = await eventually(async () =>
        this.state === 'closed' ? undefined : await kv.watch({ resumeFromRevision: revision + 1 }),
      );
      if (next !== undefined) await this.keepWatching(kv, next, record, revision);
    }
  }

  /** Writes one message after another, and retries each until it is acknowledged. */
  private async keepWriting(
    ledger: Ledger,
    prefix: string,
    write: (payload: string) => Promise<number>,
  ): Promise<void> {
    for (let isRetry = false; this.state === 'running' || (isRetry && this.state === 'finishing');) {
      const payload = `${prefix} ${ledger.acknowledged.length + 1}`;
      const seq = await write(payload).catch(() => undefined);
      isRetry = seq === undefined;
      if (seq === undefined) ledger.rejectedCount += 1;
      else ledger.acknowledged.push({ payload, seq });
      await delay(writeIntervalMs);
    }
  }
}
