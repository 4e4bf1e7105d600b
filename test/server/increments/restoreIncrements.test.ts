import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, DeliverPolicy, headers } from 'nats';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { removeIdleArchives } from '../../../src/engine/jobs/source/fetchArchives';
import { minorVersionOf } from '../../../src/engine/util/serverVersion';
import { useChain } from '../../support/engine/useChain';
import { eventually } from '../../support/eventually';
import { eachCluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';
import { tierSuffixFor } from '../../support/tiers';
import { hasArchiveV2 } from '../../support/servers/tools';

const anySize = { ignoresIncrementSize: true };

eachServer('an incremental backup', (server, version) => {
  const { withServer, request, create, publish, backUp, addIncrement, observe, plan, replaceFrom } = useChain(
    () => server().url,
  );
  const publishWith = (subject: string, fields: Record<string, string>, body = '') =>
    withServer((nc) => {
      const block = headers();
      for (const [name, value] of Object.entries(fields)) block.set(name, value);
      return nc.jetstream().publish(subject, body, { headers: block });
    });
  /** Delivers messages of a consumer, and acknowledges those that `shouldAck` accepts. */
  const consume = (name: string, count: number, shouldAck: (seq: number) => boolean) =>
    withServer(async (nc) => {
      const consumer = await nc.jetstream().consumers.get('LOG', name);
      for await (const message of await consumer.fetch({ max_messages: count }))
        if (shouldAck(message.seq)) await message.ackAck();
    });

  it('merges the chain again if the copy of its plan has been removed', async () => {
    await backUp();
    const set = await addIncrement();
    const state = await observe();
    assert.deepEqual(await replaceFrom(set, 'LOG', {}, removeIdleArchives), state);
  });

  it(`restores every restore point of a chain with its messages, gaps and configuration @versions @quick${tierSuffixFor(version)}`, async () => {
    await backUp();
    await publishWith('log.b', { Zebra: '1', Ant: 'ü' }, 'with headers');
    await publish(9);
    for (const seq of [1, 50, 103, 110]) await request('STREAM.MSG.DELETE.LOG', { seq });
    const first = await backUp();
    const firstState = await observe();
    await request('STREAM.UPDATE.LOG', { ...firstState.config, max_msgs: 90, description: 'changed' });
    await publish(5);
    const second = await backUp();
    const secondState = await observe();
    assert.deepEqual([first.stream.increment, second.stream.increment], [{ messages: 8 }, { messages: 5 }]);
    assert.deepEqual(readdirSync(join(second.set, 'data', 'LOG')), ['increment.arc.s2', 'increment.json']);
    assert.deepEqual(await replaceFrom(first.set), firstState);
    assert.deepEqual(await replaceFrom(second.set), secondState);
  });

  it(`leaves no consumer on the server or in the backup @quick${tierSuffixFor(version)}`, async () => {
    await backUp();
    const set = await addIncrement();
    assert.equal((await observe()).consumers.size, 0);
    assert.equal((await replaceFrom(set)).consumers.size, 0);
  });

  it('saves a consumer exactly, or at its ack floor if it has unacknowledged messages', async () => {
    await backUp();
    await withServer(async (_, { consumers }) => {
      const ack_policy = AckPolicy.Explicit;
      for (const name of ['DONE', 'BUSY']) await consumers.add('LOG', { durable_name: name, ack_policy });
      await consumers.add('LOG', { durable_name: 'NEW', ack_policy, deliver_policy: DeliverPolicy.New });
    });
    await publish(3);
    await consume('DONE', 20, () => true);
    await consume('BUSY', 20, (seq) => seq !== 11);
    await consume('NEW', 2, () => false);
    const { set, stream } = await backUp();
    const before = await observe();
    assert.deepEqual(stream.rolledBackConsumers, ['BUSY', 'NEW']);
    assert.match(
      (await plan(set)).streams[0]?.warnings.map(textOfWarning).join() ?? '',
      /continue at their ack floor.*BUSY and NEW/,
    );
    const { consumers } = await replaceFrom(set);
    assert.deepEqual(consumers.get('DONE'), before.consumers.get('DONE'));
    assert.deepEqual([consumers.get('BUSY')?.delivered.stream_seq, consumers.get('BUSY')?.num_pending], [10, 93]);
    assert.ok((consumers.get('NEW')?.num_pending ?? 0) >= 3);
  });

  it('continues a bucket whose newest keys were overwritten', async () => {
    await create('KV', { max_msgs_per_subject: 1 });
    const put = async (...keys: number[]) => {
      for (const key of keys) await publish(1, `kv.${key}`);
    };
    await put(...Array.from({ length: 60 }, (_, key) => key));
    await backUp();
    await put(59, 58, 57, 3);
    const { set, stream } = await backUp();
    const state = await observe('KV');
    assert.ok(stream.increment, stream.fullBecause);
    assert.deepEqual(await replaceFrom(set, 'KV'), state);
  });

  it('restores a mirror and a sourcing stream, which continue without duplicates', async () => {
    await create('COPY', { mirror: { name: 'LOG' } });
    await create('SUM', { sources: [{ name: 'LOG' }] });
    const waitForCopies = (count: number) =>
      eventually(async () => {
        for (const name of ['COPY', 'SUM']) assert.equal((await observe(name)).messages.size, count);
      });
    await waitForCopies(100);
    await backUp();
    await publish(5);
    await waitForCopies(105);
    const { set, streams } = await backUp();
    assert.deepEqual(
      streams.map(({ increment }) => increment?.messages),
      [5, 5, 5],
    );
    for (const name of ['COPY', 'SUM']) {
      const { messages } = await observe(name);
      assert.deepEqual((await replaceFrom(set, name)).messages, messages);
    }
    await publish(1);
    await waitForCopies(106);
  });

  it('restores counters and schedules, which continue to work', async function () {
    if (minorVersionOf(version) < 12) this.skip();
    await create('COUNT', { allow_msg_counter: true });
    await create('PLAN', { allow_msg_schedules: true, allow_msg_ttl: true });
    const schedule = (name: string, delayMs: number) => {
      const time = new Date(Date.now() + delayMs).toISOString();
      return publishWith(`plan.${name}`, { 'Nats-Schedule': `@at ${time}`, 'Nats-Schedule-Target': 'plan.fired' });
    };
    await publishWith('count.a', { 'Nats-Incr': '+5' });
    await schedule('later', 3_600_000);
    await backUp();
    await publishWith('count.a', { 'Nats-Incr': '+2' });
    await publishWith('plan.other', { 'Nats-TTL': '1h' });
    await schedule('soon', 10_000);
    const { set, streams } = await backUp(anySize);
    const counts = await observe('COUNT');
    assert.ok(streams.every(({ increment }) => increment !== undefined));
    assert.deepEqual(await replaceFrom(set, 'COUNT'), counts);
    assert.equal(((await publishWith('count.a', { 'Nats-Incr': '+1' })) as { val?: string }).val, '8');
    await replaceFrom(set, 'PLAN');
    await eventually(async () => {
      const subjects = [...(await observe('PLAN')).messages.values()].map(({ subject }) => subject);
      assert.deepEqual(subjects, ['plan.later', 'plan.other', 'plan.fired']);
    });
  });

  it('saves messages of the maximum size', async () => {
    await backUp();
    await withServer(async (nc) => {
      for (let count = 0; count < 12; count++)
        await nc.jetstream().publish('log.big', Buffer.alloc(1024 * 1024, count));
    });
    const { set, stream } = await backUp(anySize);
    const state = await observe();
    assert.deepEqual(stream.increment, { messages: 12 }, stream.fullBecause);
    assert.deepEqual(await replaceFrom(set), state);
  });

  it('reads a memory stream if the server cannot snapshot it', async function () {
    if (hasArchiveV2(version)) this.skip();
    await create('CACHE', { storage: 'memory' });
    await publish(20, 'cache.a');
    for (const seq of [7, 20]) await request('STREAM.MSG.DELETE.CACHE', { seq });
    assert.equal((await backUp({ memoryStreams: false })).stream.outcome, 'configurationOnly');
    const { set, stream } = await backUp({ incremental: false });
    const { messages } = await observe('CACHE');
    assert.deepEqual([stream.outcome, stream.messages], ['backedUp', 18], stream.error?.message);
    const restored = await replaceFrom(set, 'CACHE', { overrides: { config: { storage: 'file' } } });
    assert.deepEqual([restored.messages, restored.lastSeq], [messages, 20]);
    await request('STREAM.DELETE.CACHE');
    assert.match((await plan(set, { streams: ['CACHE'] })).streams[0]?.error?.message ?? '', /with storage "file"/);
  });
});

describe('replicated streams', () => {
  eachCluster('an incremental backup', (cluster) => {
    const { request, create, publish, backUp, observe, replaceFrom } = useChain(() => cluster().servers[0]?.url ?? '');

    it('restores the stream as it was', async () => {
      await create('HA', { num_replicas: 3 });
      await publish(100, 'ha.a');
      await backUp();
      await publish(10, 'ha.b');
      await request('STREAM.MSG.DELETE.HA', { seq: 40 });
      const { set, stream } = await backUp();
      const state = await observe('HA');
      assert.deepEqual(stream.increment, { messages: 10 }, stream.fullBecause);
      assert.deepEqual(await replaceFrom(set, 'HA'), state);
    });
  });
});
