import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import type { JetStreamManager, NatsConnection } from 'nats';
import { applyConfiguration, planConfiguration } from '../../../../src/engine/jobs/recreate/configurationOperations';
import { listNamesToConfirm } from '../../../../src/engine/jobs/configuration/plan/confirmations';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { SeededRandom, testSeed } from '../../../support/mutation/seededRandom';
import { eachRuleGeneration } from '../../../support/servers/eachRuleGeneration';
import { withNatsServer } from '../../../support/servers/natsServer';
import { withClient } from '../../../support/streams/sampleStreams';

const streamCount = 300;
/** Seeds of rare cases: an unused consumer of the last message, leaving interest retention, and `ack_policy: all`. */
const rareSeeds = [44427, 23572, 23251, 29197];
const seeds = new Set([...Array.from({ length: streamCount }, (_, index) => testSeed + index), ...rareSeeds]);

function randomFilter(random: SeededRandom, stream: string): { filter_subject: string | undefined } {
  return {
    filter_subject: random.pick([undefined, undefined, `${stream}.*`, `${stream}.a`, `${stream}.b`, `${stream}.idle`]),
  };
}

function randomConsumer(random: SeededRandom, stream: string, name: string): object {
  const start = { deliver_policy: 'by_start_sequence', opt_start_seq: random.between(1, 30) };
  const filter = randomFilter(random, stream);
  const last = { deliver_policy: filter.filter_subject === undefined ? 'last' : 'last_per_subject' };
  return {
    durable_name: name,
    ack_policy: random.pick(['explicit', 'explicit', 'all', 'none']),
    ...filter,
    ...random.maybeFields(0.35, () => random.pick<object>([start, last, { deliver_policy: 'new' }])),
  };
}

function randomStreamEdit(random: SeededRandom): object {
  return {
    ...random.maybeFields(0.5, () => ({ retention: random.pick(['interest', 'interest', 'interest', 'limits']) })),
    ...random.maybeFields(0.15, () => ({ max_msgs: random.between(1, 40) })),
    ...random.maybeFields(0.15, () => ({ max_bytes: random.between(100, 8000) })),
    ...random.maybeFields(0.15, () => ({ max_msgs_per_subject: random.between(1, 12) })),
    ...random.maybeFields(0.1, () => ({ max_age: 3600e9 })),
    ...random.maybeFields(0.1, () => ({ discard: random.pick(['old', 'new']) })),
  };
}

/** Creates a stream with partly processed messages, and returns its edited files by name. */
async function createCase(nc: NatsConnection, jsm: JetStreamManager, seed: number): Promise<Map<string, object>> {
  const random = new SeededRandom(seed);
  const name = `S${seed}`;
  const stream: object = {
    name,
    subjects: [`${name}.*`],
    retention: random.pick(['limits', 'limits', 'interest']),
    discard: random.pick(['old', 'old', 'new']),
  };
  const publish = async () => {
    const size = random.pick([0, 10, 500]);
    for (let count = random.between(3, 12); count > 0; count -= 1)
      await nc.jetstream().publish(`${name}.${random.pick(['a', 'a', 'b', 'c'])}`, 'x'.repeat(size));
  };
  await jsm.streams.add(stream);
  await publish();
  const files = new Map([[`stream_${name}`, { ...stream, ...randomStreamEdit(random) }]]);
  const consumers = ['A', 'B', 'C'].slice(0, random.between(0, 3));
  for (const consumer of consumers) {
    const config = randomConsumer(random, name, consumer);
    await jsm.consumers.add(name, config);
    await publish();
    files.set(`stream_${name}_consumer_${consumer}`, {
      ...config,
      ...random.maybeFields(0.3, () => randomFilter(random, name)),
    });
  }
  for (const consumerName of consumers) {
    const consumer = await nc.jetstream().consumers.get(name, consumerName);
    const { num_pending: pending, config } = await consumer.info();
    const count = random.pick([0, pending, random.between(0, pending)]);
    const ackChance = String(config.ack_policy) === 'none' ? 0 : random.pick([0, 0.7, 1]);
    if (count === 0) continue;
    for await (const message of await consumer.fetch({ max_messages: count, expires: 1000 })) {
      if (!random.chance(ackChance)) continue;
      // Server 2.10 can ignore the acknowledgment of this policy's initial messages, and then sends no reply.
      if (String(config.deliver_policy) === 'last_per_subject') message.ack();
      else await message.ackAck();
    }
  }
  if (random.chance(0.15)) files.set(`stream_${name}_consumer_NEW`, randomConsumer(random, name, 'NEW'));
  if (rareSeeds.includes(seed)) return files;
  // A filter that was widened earlier matches messages that the consumer has already passed.
  if (consumers.includes('A') && random.chance(0.25))
    await jsm.consumers.update(name, 'A', { filter_subject: `${name}.*` });
  if (random.chance(0.1)) files.set(`stream_${name}`, { ...files.get(`stream_${name}`), max_age: 100e6 });
  return files;
}

function countMessages(url: string): Promise<Map<string, number>> {
  return withClient(url, async (_, jsm) => {
    const counts = new Map<string, number>();
    for await (const { config, state } of jsm.streams.list()) counts.set(config.name, state.messages);
    return counts;
  });
}

eachRuleGeneration('random edits of random streams and consumers', (version) => {
  const temp = useTempDir();
  const runServer = <T>(body: (url: string) => Promise<T>) =>
    withNatsServer({ version, storeDirectory: temp('store') }, (server) =>
      body(server.url).finally(() => server.end()),
    );

  it('delete the announced number of messages, or at most the announced bound, even after a restart', async () => {
    const source = temp('nats');
    mkdirSync(source);
    await runServer((url) =>
      withClient(url, async (nc, jsm) => {
        for (const seed of seeds)
          for (const [name, config] of await createCase(nc, jsm, seed))
            writeFileSync(temp('nats', `${name}.json`), JSON.stringify(config));
      }),
    );
    // The first restart removes the messages that the server would have removed without any edit.
    const { before, changes } = await runServer(async (url) => {
      const counts = await countMessages(url);
      const request = { settings: plainSettings(url), source, updateStreams: true, undoFolder: temp('undo') };
      const { result } = await finishRun(async (ctx) => {
        const plan = await planConfiguration(request, ctx);
        return await applyConfiguration(
          { ...request, confirmed: listNamesToConfirm(plan), backUpFirst: false },
          plan,
          ctx,
        );
      });
      assert.deepEqual(
        result.failed.filter(({ action }) => action !== 'refused'),
        [],
      );
      return { before: counts, changes: result.plan.filter(({ action }) => action !== 'unchanged') };
    });
    const findWrongCount = (stream: string, deleted: number) => {
      const own = changes.filter((change) => change.stream === stream);
      const counts = own.flatMap(({ deletes }) => deletes ?? []);
      const announced = counts.reduce((sum, { messages }) => sum + messages, 0);
      const isRight = counts.every(({ exact }) => exact) ? deleted === announced : deleted <= announced;
      const edits = own.map(({ consumer, changes, values, deletes }) => [
        consumer,
        values ?? changes.map(({ field, from, to }) => [field, from, to]),
        deletes,
      ]);
      return isRight ? [] : `${stream} lost ${deleted} of ${before.get(stream)}: ${JSON.stringify(edits)}`;
    };
    await runServer((url) =>
      eventually(async () => {
        const losses = [...(await countMessages(url))].map(
          ([stream, count]) => [stream, (before.get(stream) ?? 0) - count] as const,
        );
        assert.ok(
          losses.filter(([, deleted]) => deleted > 0).length > streamCount / 10,
          'Too few edits deleted messages.',
        );
        const wrong = losses.flatMap(([stream, deleted]) => findWrongCount(stream, deleted));
        assert.ok(wrong.length === 0, wrong.join('\n'));
      }),
    );
  });
});
