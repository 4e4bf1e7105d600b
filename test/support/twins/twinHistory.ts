import {
  AckPolicy,
  headers,
  RetentionPolicy,
  StorageType,
  StoreCompression,
  type ConsumerConfig,
  type NatsConnection,
  type StreamConfig,
} from 'nats';
import { eventually } from '../eventually';
import { SeededRandom } from '../mutation/seededRandom';

/** The ways in which a worker handles a message. */
const fates = ['ack', 'ackLast', 'retry', 'term', 'fail', 'fail', 'delay', 'hold'] as const;
export type Fate = (typeof fates)[number];

const hourNs = 3600e9;

/** Returns a seeded stream configuration and the configurations of its consumers. The first consumer is `worker`. */
export function chooseDeclarations(name: string, seed: number, version: string, replicas: number) {
  const random = new SeededRandom(seed);
  const retention = random.pick([RetentionPolicy.Workqueue, ...Object.values(RetentionPolicy)]);
  // Only 2.15 takes a snapshot of a memory stream, and only replicas keep it.
  const isInMemory = random.oneIn(5) && replicas > 1 && version.startsWith('2.15.');
  const stream: Partial<StreamConfig> & { allow_msg_ttl: boolean } = {
    name,
    subjects: [`${name}.*`],
    retention,
    num_replicas: replicas,
    storage: isInMemory ? StorageType.Memory : StorageType.File,
    compression: random.oneIn(4) ? StoreCompression.S2 : StoreCompression.None,
    allow_rollup_hdrs: true,
    allow_msg_ttl: random.oneIn(2),
  };
  const isQueue = retention === RetentionPolicy.Workqueue;
  const filters = { worker: ['a', 'b', 'lost'], audit: isQueue ? ['c'] : ['b', 'c'] };
  const consumers = Object.entries(filters)
    .slice(0, random.pick([1, 2]))
    .map(([durable_name, tokens], _, all): Partial<ConsumerConfig> => ({
      durable_name,
      ack_policy: AckPolicy.Explicit,
      // No timer may fire during a history, because the twins must end in the same state.
      ack_wait: hourNs,
      max_deliver: random.pick([-1, 1, 2, 3]),
      ...(all.length > 1 && { filter_subjects: tokens.map((token) => `${name}.${token}`) }),
    }));
  if (random.oneIn(5)) stream.max_msgs_per_subject = 6;
  // A snapshot before 2.15 omits such a consumer.
  if (random.oneIn(3) && replicas > 1 && consumers[1]) consumers[1].mem_storage = true;
  return { stream, consumers };
}

export type TwinDeclarations = ReturnType<typeof chooseDeclarations>;

export async function declare(nc: NatsConnection, { stream, consumers }: TwinDeclarations): Promise<void> {
  const jsm = await nc.jetstreamManager();
  await jsm.streams.add({ ...stream });
  for (const consumer of consumers) await jsm.consumers.add(stream.name!, { ...consumer });
}

/** Uses a new stream as an application does. The same seed gives every stream the same history. */
export async function playHistory(nc: NatsConnection, declarations: TwinDeclarations, seed: number): Promise<void> {
  const { name = '', allow_msg_ttl: allowsTtl } = declarations.stream;
  const random = new SeededRandom(~seed);
  const jsm = await nc.jetstreamManager();
  let count = 0;
  const publish = async (token: string, header?: [string, string]) => {
    const payload = `${header?.[1] === '1s' ? 'brief' : token} ${++count}`;
    const options = { headers: headers(), msgID: payload };
    if (header) options.headers.set(...header);
    // A cluster can confirm a stream before the connected server knows its subjects.
    await eventually(() => nc.jetstream().publish(`${name}.${token}`, payload, options));
  };
  // A message that stays unacknowledged holds the ack floor back, so half of the histories have none.
  const usedFates = random.oneIn(2) ? fates : fates.slice(0, -2);
  for (let round = 0; round < 3; round++) {
    for (let left = 4 + random.intBelow(6); left > 0; left--) {
      const hasTtl = allowsTtl && random.oneIn(3);
      await publish(random.pick(['a', 'b', 'c']), hasTtl ? ['Nats-TTL', random.pick(['1h', 'never'])] : undefined);
    }
    for (const consumer of declarations.consumers)
      await work(
        nc,
        name,
        consumer,
        Array.from({ length: random.intBelow(10) }, () => random.pick(usedFates)),
      );
    if (random.oneIn(8)) await publish('b', ['Nats-Rollup', 'sub']);
    if (random.oneIn(8)) await jsm.streams.purge(name, { filter: `${name}.${random.pick(['a', 'c'])}` });
  }
  if (random.oneIn(4)) await jsm.consumers.pause(name, 'worker', new Date('2100-01-01'));
  if (allowsTtl) await publish('a', ['Nats-TTL', '1s']);
  for (let left = 3; left > 0; left--) await publish('lost');
}

/** Takes one new message for each fate, as long as there are any. */
export async function work(
  nc: NatsConnection,
  stream: string,
  { durable_name: name, max_deliver: maxDeliver = -1 }: Partial<ConsumerConfig>,
  chosen: readonly Fate[],
): Promise<void> {
  const request = (subject: string, body: string) => nc.request(subject, body, { timeout: 30_000 });
  const pull = async () => {
    const subject = `$JS.API.CONSUMER.MSG.NEXT.${stream}.${name}`;
    // A delivery has the subject of its message, which a shared inbox cannot match with the request.
    const options = { timeout: 30_000, noMux: true };
    return (await eventually(() => nc.request(subject, '{"batch":1,"expires":300000000}', options))).reply;
  };
  const postponed: string[] = [];
  for (const fate of chosen) {
    let reply = await pull();
    if (!reply) break;
    const deliveries = fate === 'fail' ? maxDeliver : fate === 'retry' && maxDeliver !== 1 ? 2 : 1;
    for (let delivery = 1; delivery < deliveries; delivery++) {
      await request(reply, '-NAK');
      reply = (await pull())!;
    }
    if (fate === 'ackLast') postponed.unshift(reply);
    else if (fate === 'delay') await request(reply, `-NAK {"delay":${hourNs}}`);
    else if (fate === 'fail' && maxDeliver > 0) await request(reply, '-NAK');
    else if (fate !== 'hold') await request(reply, fate === 'term' ? '+TERM' : '+ACK');
  }
  for (const reply of postponed) await request(reply, '+ACK');
}
