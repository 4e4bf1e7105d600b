import assert from 'node:assert/strict';
import {
  AckPolicy,
  RetentionPolicy,
  type ConsumerInfo,
  type NatsConnection,
  type StreamConfig,
  type Subscription,
} from 'nats';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import {
  deleteStream,
  publishOnce,
  readConsumerInfo,
  readStreamInfo,
  receiveWaiting,
  requestApi,
  settle,
} from './accountClient';
import { deliveryFaults, type AccountFault, type DeliveryKind } from './judgeAccount';
import {
  buildStreamConfig,
  describeShape,
  listConsumerConfigs,
  listSubjects,
  tightMaxMessages,
  type StreamShape,
} from './streamShapes';

interface Message {
  subject: string;
  payload: string;
  /** Whether the message reaches the stream during or after the command. Otherwise, it is part of the backlog. */
  isNew: boolean;
}

/** The payloads of each kind of wrong delivery to one consumer. */
interface Delivery extends Record<DeliveryKind, string[]> {
  consumer: string;
  /** Number of new messages that the consumer is owed. */
  newOwed: number;
}

type Label = 'done' | 'waiting' | 'new' | 'meanwhile' | 'later' | 'last';
type DeliveryFault = Omit<AccountFault, 'isReported'>;

/** Number of a stream's consumers that are used concurrently. */
const concurrentConsumers = 10;

/** One stream as its application uses it, with the messages that its consumers are owed. */
export class UsedStream {
  readonly name: string;
  /** The time, by `Date.now()`, after which a check stops waiting for its condition. Default: each has its own timeout. */
  deadline: number | undefined;
  /** The acknowledged messages that no consumer has received. */
  private owed: Message[] = [];
  /** The payloads that may arrive, but need not: their publisher got no reply, or the user may have chosen to remove them. */
  private readonly optional = new Set<string>();
  private readonly consumers;
  private readonly subjects;
  private count = 0;

  constructor(
    private readonly nc: NatsConnection,
    readonly shape: StreamShape,
    private readonly replicas: number,
  ) {
    this.name = shape.name;
    this.consumers = listConsumerConfigs(shape);
    this.subjects = listSubjects(shape);
  }

  /** Creates the stream and its pull consumers. */
  async declare(): Promise<void> {
    const { nc, name } = this;
    await settle(() => requestApi(nc, `STREAM.CREATE.${name}`, buildStreamConfig(this.shape, this.replicas)));
    await inParallel(this.consumers, concurrentConsumers, (config) =>
      this.createConsumer(`${name}.${config.name}`, config),
    );
  }

  /** Waits for the consumer's replicas, because a replica of an interest stream discards messages until it has the consumer. */
  private async createConsumer(path: string, config: object): Promise<void> {
    const { nc, name: stream_name } = this;
    const { name } = await settle(() =>
      requestApi<ConsumerInfo>(nc, `CONSUMER.CREATE.${path}`, { stream_name, config }),
    );
    await settle(async () => {
      const { cluster } = await readConsumerInfo(nc, stream_name, name);
      assert.ok(
        cluster?.replicas?.every(({ current }) => current) ?? true,
        `${name} of ${stream_name} lacks a replica`,
      );
    });
  }

  /** Creates the ephemeral consumer, which lives until shortly after the end of the returned subscription. */
  async subscribeEphemeral(): Promise<Subscription> {
    const { nc, name, shape } = this;
    const subject = `deliver.${name}`;
    const acknowledges = shape.backlog === 'no backlog' || this.consumers.length > 0;
    const subscription = nc.subscribe(subject, { callback: (_, message) => acknowledges && message.respond('+ACK') });
    const config = {
      deliver_subject: subject,
      ack_policy: AckPolicy.Explicit,
      ack_wait: 600e9,
      inactive_threshold: 5e9,
    };
    await this.createConsumer(name, config);
    return subscription;
  }

  async delete(): Promise<void> {
    await deleteStream(this.nc, this.name);
  }

  async purge(): Promise<void> {
    await settle(() => requestApi(this.nc, `STREAM.PURGE.${this.name}`));
  }

  /** Publishes `rounds` messages to each subject. They are owed, unless `fate` says otherwise. */
  async publish(label: Label, rounds: number, fate: 'owed' | 'optional' | 'removed' = 'owed'): Promise<void> {
    const isNew = label === 'later' || label === 'last' || (label === 'new' && this.shape.role !== 'stream');
    for (let round = 0; round < rounds; round += 1)
      await inParallel(this.subjects, concurrentConsumers, async (subject) => {
        const payload = this.createPayload(label);
        await this.settle(() => publishOnce(this.nc, subject, payload), 20_000);
        if (fate === 'owed') this.owed.push({ subject, payload, isNew });
        if (fate === 'optional') this.optional.add(payload);
      });
  }

  /** Publishes enough messages to exceed a tight limit, to the subject that a filtered consumer does not need. */
  async publishUnwanted(): Promise<void> {
    const payloads = Array.from({ length: 2 * tightMaxMessages }, () => this.createPayload('new'));
    await inParallel(payloads, concurrentConsumers, (payload) =>
      settle(() => publishOnce(this.nc, this.subjects[1]!, payload)),
    );
  }

  /** Publishes one message, as an application that continues if the stream rejects it. */
  async tryToPublish(): Promise<void> {
    const message = { subject: this.subjects[0]!, payload: this.createPayload('meanwhile'), isNew: true };
    await publishOnce(this.nc, message.subject, message.payload).then(
      () => this.owed.push(message),
      () => this.optional.add(message.payload),
    );
  }

  /** Makes the new messages so far optional, or those with one label, because the user has chosen to remove them. */
  waiveNewMessages(label?: Label): void {
    const waived = this.owed.filter(({ payload, isNew }) => isNew && (!label || payload.includes(` ${label} `)));
    for (const { payload } of waived) this.optional.add(payload);
    this.owed = this.owed.filter((each) => !waived.includes(each));
  }

  private createPayload(label: Label): string {
    return `${this.name} ${label} ${++this.count}`;
  }

  /** Waits until the consumers have the owed messages, which takes a moment in a mirror or a sourcing stream. */
  async awaitBacklog(): Promise<void> {
    const { nc, name, shape } = this;
    if (shape.consumers === 'an ephemeral' && shape.backlog === 'a backlog')
      await settle(async () =>
        assert.ok((await readStreamInfo(nc, name)).state.messages >= this.owed.length, `${name} lacks its backlog`),
      );
    await inParallel(this.consumers, concurrentConsumers, (consumer) =>
      settle(async () => {
        const { num_pending: pending } = await readConsumerInfo(nc, name, consumer.name);
        assert.ok(pending >= this.listOwed(consumer).length, `${consumer.name} of ${name} lacks its backlog`);
      }),
    );
  }

  /** Throws unless the stream has the configuration that its application declares. */
  async checkConfig(): Promise<void> {
    const { config } = await this.settle(() => readStreamInfo(this.nc, this.name), 15_000);
    const declared = { max_msgs: -1, max_bytes: -1, ...buildStreamConfig(this.shape, this.replicas) };
    const fields: (keyof StreamConfig)[] = [
      'subjects',
      'retention',
      'storage',
      'num_replicas',
      'max_msgs',
      'max_bytes',
    ];
    const differing = fields.filter(
      (field) => JSON.stringify(config[field]) !== JSON.stringify((declared as StreamConfig)[field]),
    );
    assert.ok(
      differing.length === 0,
      differing.map((field) => `${field} is ${JSON.stringify(config[field])}`).join(', '),
    );
  }

  /** Throws unless each consumer exists, with as many replicas as the server gives a new one. */
  async checkConsumers(): Promise<void> {
    await inParallel(this.consumers, concurrentConsumers, ({ name, durable_name: durable }) =>
      this.settle(async () => {
        const { cluster } = await readConsumerInfo(this.nc, this.name, name);
        const replicas = 1 + (cluster?.replicas?.length ?? 0);
        const isReplicated = durable !== undefined || this.shape.retention !== RetentionPolicy.Limits;
        assert.ok(!isReplicated || replicas === this.replicas, `${name} has ${replicas} of ${this.replicas} replicas`);
      }, 15_000),
    );
  }

  /** Asks the leaders of the stream and of its first consumers to step down. */
  async moveLeaders(): Promise<void> {
    const groups = [
      ['STREAM', this.name],
      ...this.consumers.slice(0, 2).map(({ name }) => ['CONSUMER', `${this.name}.${name}`]),
    ];
    for (const [kind, name] of groups)
      await settle(async () => {
        const { cluster } = await requestApi<{ cluster?: { replicas?: object[] } }>(this.nc, `${kind}.INFO.${name}`);
        if (cluster?.replicas !== undefined) await requestApi(this.nc, `${kind}.LEADER.STEPDOWN.${name}`);
      });
  }

  /** Receives all messages, and returns how they differ from what each consumer is owed. */
  async drain(): Promise<DeliveryFault[]> {
    const deliveries =
      this.shape.consumers === 'an ephemeral'
        ? await this.countStoredMessages()
        : await inParallel(this.consumers, concurrentConsumers, (consumer) => this.receiveAll(consumer));
    if (this.consumers.length > 0) this.owed = [];
    const stream = describeShape(this.shape);
    return (Object.keys(deliveryFaults) as DeliveryKind[]).flatMap((kind) => {
      const wrong = deliveries.filter((each) => each[kind].length > 0);
      if (wrong.length === 0) return [];
      const listed = wrong
        .slice(0, 3)
        .map((each) => `${each[kind].length} for ${each.consumer} (from ${each[kind][0]})`);
      return {
        name: `${stream} ${deliveryFaults[kind]}`,
        kind,
        detail: listed.join(', ') + (wrong.length > 3 ? ` and ${wrong.length - 3} more consumers` : ''),
        stream,
        counts: Object.fromEntries(wrong.map((each) => [each.consumer, each[kind].length])),
        isMost: wrong.some((each) => 2 * each.new.length > each.newOwed),
      };
    });
  }

  private async receiveAll(consumer: { name: string; filter_subject?: string }): Promise<Delivery> {
    const { nc, name } = this;
    const owed = this.listOwed(consumer);
    const received = new Map<number, string>();
    await this.settle(async () => {
      await receiveWaiting(nc, name, consumer.name, received);
      const { num_pending: pending, num_ack_pending: unacknowledged } = await readConsumerInfo(nc, name, consumer.name);
      assert.equal(pending + unacknowledged, 0);
      // Messages arrive in order, so no earlier one can follow the last.
      assert.ok(owed.length === 0 || [...received.values()].includes(owed.at(-1)!.payload));
    }).catch(() => undefined);
    const payloads = [...received.values()].filter((each) => !this.optional.has(each));
    const unreceived = new Set(owed.map(({ payload }) => payload));
    const repeats = payloads.filter((payload) => !unreceived.delete(payload));
    // At a deadline, the new messages after the last received one can still be in flight.
    const end =
      this.deadline === undefined ? owed.length : owed.findLastIndex(({ payload }) => !unreceived.has(payload));
    const missing = owed.filter(({ payload, isNew }, index) => unreceived.has(payload) && (!isNew || index < end));
    return toDelivery(consumer.name, owed, missing, repeats);
  }

  /** Checks a stream without a lasting consumer. With interest retention, it owes nothing. */
  private async countStoredMessages(): Promise<Delivery[]> {
    const { retention, backlog } = this.shape;
    if (retention === RetentionPolicy.Interest || (retention === RetentionPolicy.Workqueue && backlog === 'no backlog'))
      return [];
    let stored = 0;
    await this.settle(async () => {
      stored = (await readStreamInfo(this.nc, this.name)).state.messages;
      assert.ok(stored >= this.owed.length);
    }, 45_000).catch(() => undefined);
    // A count does not show which messages are missing, so this assumes the newest.
    const missing = this.owed.slice(stored).filter(({ isNew }) => !isNew || this.deadline === undefined);
    return [toDelivery('the stream', this.owed, missing, [])];
  }

  private listOwed({ filter_subject: filter }: { filter_subject?: string }): Message[] {
    return this.owed.filter(({ subject }) => filter === undefined || subject === filter);
  }

  private async settle<T>(body: () => Promise<T>, timeoutMs?: number): Promise<T> {
    return await settle(body, this.deadline === undefined ? timeoutMs : this.deadline - Date.now());
  }
}

function toDelivery(consumer: string, owed: Message[], missing: Message[], repeats: string[]): Delivery {
  const list = (messages: Message[], isNew: boolean) =>
    messages.flatMap((each) => (each.isNew === isNew ? each.payload : []));
  return {
    consumer,
    backlog: list(missing, false),
    new: list(missing, true),
    repeats,
    newOwed: list(owed, true).length,
  };
}
