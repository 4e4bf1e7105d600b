import assert from 'node:assert/strict';
import { consumerOpts, type NatsConnection, type StreamConfig } from 'nats';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { publishOnce, readConsumerInfo, readStreamInfo, requestApi, settle } from '../accounts/accountClient';

/** The pasts of a stream, by the names of the streams that have them. */
export const histories = {
  SHORT: 'a short history, and no followers',
  FAR: 'sequences in the tens of millions',
  SOURCED: 'a busy queue that sources it',
  CHURNED: 'hundreds of finished, unwanted and purged messages',
} as const;

const farSequence = 20_000_000;
const worker = { durable_name: 'worker', ack_policy: 'explicit' };

/** A way in which an application uses a stream. It throws if it cannot. */
export interface Client {
  name: string;
  use: () => Promise<unknown>;
  /** The words with which the tool's output may announce that it fails. */
  announcement?: RegExp;
}

/** A stream with limits retention, its worker and its mirror. */
export class EventStream {
  /** The configurations that the application and its files have. */
  config: Partial<StreamConfig>;
  consumer: object;
  private count = 0;

  constructor(
    private readonly nc: NatsConnection,
    readonly name: string,
    private readonly history: keyof typeof histories,
    private readonly placed: Partial<StreamConfig>,
    isFiltered: boolean,
  ) {
    this.config = { name, subjects: [`${name}.>`], ...placed, ...(history === 'FAR' && { first_seq: farSequence }) };
    this.consumer = { ...worker, ...(isFiltered && { filter_subject: `${name}.event` }) };
  }

  /** The followers' configurations. A queue that has no messages does not show its position before 2.15. */
  get followers(): Partial<StreamConfig>[] {
    const { name } = this;
    const queue = { name: `${name}_JOBS`, retention: 'workqueue', first_seq: farSequence, sources: [{ name }] };
    if (this.history === 'SHORT') return [];
    return [
      { name: `${name}_COPY`, mirror: { name }, ...this.placed },
      ...(this.history === 'SOURCED' ? [queue as object] : []),
    ];
  }

  async create(): Promise<void> {
    const { nc, name } = this;
    await settle(() => requestApi(nc, `STREAM.CREATE.${name}`, this.config));
    await settle(() => requestApi(nc, `CONSUMER.CREATE.${name}.worker`, { stream_name: name, config: this.consumer }));
    for (const follower of this.followers)
      await settle(() => requestApi(nc, `STREAM.CREATE.${follower.name}`, follower));
    if (this.history === 'CHURNED') {
      await inParallel(Array.from({ length: 300 }), 20, (_, index) =>
        this.publish(1, index % 2 ? 'event' : 'unwanted'),
      );
      await requestApi(nc, `STREAM.PURGE.${name}`, { filter: `${name}.unwanted` });
      const consumer = await nc.jetstream().consumers.get(name, 'worker');
      for await (const message of await consumer.fetch({ max_messages: 150 })) message.ack();
    }
    await this.publish(20);
    await this.awaitFollowers();
  }

  async publish(count: number, token = 'event'): Promise<void> {
    for (let left = count; left > 0; left--) {
      const payload = `${this.name} ${++this.count}`;
      await settle(() => publishOnce(this.nc, `${this.name}.${token}`, payload));
    }
  }

  /** Waits until the mirror has the last message, and lets the queue finish its jobs. */
  async awaitFollowers(): Promise<void> {
    const { nc, name } = this;
    await this.awaitMirror();
    if (this.history !== 'SOURCED') return;
    await settle(async () =>
      assert.ok((await readStreamInfo(nc, `${name}_JOBS`)).state.last_seq >= farSequence + this.count - 1),
    );
    await requestApi(nc, `STREAM.PURGE.${name}_JOBS`);
  }

  private async awaitMirror(): Promise<void> {
    if (this.followers.length === 0) return;
    const readEnd = async (stream: string) => (await readStreamInfo(this.nc, stream)).state.last_seq;
    await settle(async () =>
      assert.equal(await readEnd(`${this.name}_COPY`), await readEnd(this.name), 'It is behind.'),
    );
  }

  /** Returns the clients in the order in which they must run. The event store is first, because any new message unblocks it. */
  listClients(): Client[] {
    const { nc, name } = this;
    return [
      { name: 'an event store', use: () => this.replayAndAppend(), announcement: /error 10071/ },
      {
        name: 'a create',
        use: () => requestApi(nc, `STREAM.CREATE.${name}`, this.config),
        announcement: /error 10058/,
      },
      { name: 'a worker that binds by subject', use: () => this.bindAndReceive() },
      { name: 'a mirror', use: () => this.awaitMirror() },
      { name: 'a create-or-update', use: () => requestApi(nc, `STREAM.UPDATE.${name}`, this.config) },
    ];
  }

  private async replayAndAppend(): Promise<void> {
    const js = this.nc.jetstream();
    const { messages } = (await readStreamInfo(this.nc, this.name)).state;
    let lastSequence = 0;
    const replay = await (await js.consumers.get(this.name)).fetch({ max_messages: messages });
    for await (const { seq } of replay) lastSequence = seq;
    await js.publish(`${this.name}.event`, 'appended', { expect: { lastSequence } });
  }

  private async bindAndReceive(): Promise<void> {
    const { nc, name } = this;
    const subject = (this.consumer as { filter_subject?: string }).filter_subject ?? `${name}.>`;
    const payloads: string[] = [];
    const options = consumerOpts().bind(name, 'worker');
    options.callback((_, message) => void payloads.push(message?.string() ?? ''));
    const subscription = await nc.jetstream().pullSubscribe(subject, options);
    subscription.pull({ batch: 1000 });
    await settle(async () => assert.equal((await readConsumerInfo(nc, name, 'worker')).num_pending, 0));
    await this.publish(1);
    await settle(() =>
      Promise.resolve(assert.ok(payloads.includes(`${name} ${this.count}`), 'It gets no new message.')),
    );
  }
}
