import assert from 'node:assert/strict';
import { numbered, useMergeSite } from '../../support/engine/useMergeSite';
import { eachServerTiered } from '../../support/servers/eachServer';

const older = numbered('old', 10);
const backlog = older.slice(4);
const newer = numbered('new', 5);

eachServerTiered('the consumers of a merged stream', (server) => {
  const site = useMergeSite(() => server().url);
  /** Backs up a stream whose consumers have each processed 4 of 10 messages. */
  const backUpWithBacklog = async (consumers: Record<string, object>, config = {}) => {
    await site.create(config);
    for (const [name, settings] of Object.entries(consumers)) await site.addConsumer(name, settings);
    await site.publish(older);
    for (const name of Object.keys(consumers)) await site.consume(name, 4);
    return await site.backUp();
  };
  const assertReceives = async (name: string, expected: string[]) =>
    assert.deepEqual((await site.consume(name)).sort(), expected.toSorted(), name);

  for (const retention of ['limits', 'workqueue', 'interest']) {
    it(`receive exactly the purged backlog and the unprocessed messages, with ${retention} retention`, async () => {
      const backup = await backUpWithBacklog({ worker: {} }, { retention });
      await site.purge();
      await site.publish(newer);
      await site.consume('worker', 3);
      assert.equal((await site.merge(backup)).redelivered, 0);
      await assertReceives('worker', [...backlog, 'new4', 'new5']);
    });

    it(`skip nothing after a recreation, with ${retention} retention`, async () => {
      const backup = await backUpWithBacklog({ worker: {} }, { retention });
      await site.recreate({ retention });
      await site.addConsumer('worker');
      await site.publish(newer);
      await site.consume('worker', 3);
      const repeats = retention === 'limits' ? newer.slice(0, 3) : [];
      assert.equal((await site.merge(backup)).redelivered, repeats.length);
      await assertReceives('worker', [...backlog, ...repeats, 'new4', 'new5']);
    });
  }

  it('keep the backlog if a client acknowledges a message that it received before the merge', async () => {
    const backup = await backUpWithBacklog({ worker: {} });
    await site.purge();
    await site.publish(newer);
    const held = await (await site.js().consumers.get('ORDERS', 'worker')).next();
    await site.merge(backup);
    await held?.ackAck();
    await assertReceives('worker', [...backlog, ...newer.slice(1)]);
  });

  it('are rewound if they cannot receive the backlog as redeliveries, and the plan counts the repeats', async () => {
    const consumers = {
      none: { ack_policy: 'none' },
      all: { ack_policy: 'all' },
      once: { max_deliver: 1 },
      few: { max_ack_pending: 5 },
    };
    const backup = await backUpWithBacklog(consumers);
    await site.purge();
    await site.publish(newer);
    for (const name of Object.keys(consumers)) await site.consume(name, 3);
    const { redelivered, warnings } = await site.merge(backup);
    assert.equal(redelivered, 12);
    assert.match(warnings, /a second time: .*few \(3\)/);
    for (const name of Object.keys(consumers)) await assertReceives(name, [...backlog, ...newer]);
  });

  it('receive old messages by their policy and filter if the backup lacks them', async () => {
    const backup = await backUpWithBacklog({ saved: {} });
    await site.recreate();
    await site.addConsumer('everything');
    await site.addConsumer('onlyNew', { deliver_policy: 'new' });
    await site.addConsumer('other', { filter_subject: 'orders.us' });
    await site.publish(newer);
    assert.match((await site.merge(backup)).warnings, /return from the backup: saved/);
    await assertReceives('everything', [...older, ...newer]);
    await assertReceives('onlyNew', newer);
    await assertReceives('other', []);
    await assertReceives('saved', [...backlog, ...newer]);
  });

  for (const config of [{ deliver_policy: 'new' }, { mem_storage: true }]) {
    it(`receive a backlog from the first message, with ${JSON.stringify(config)}`, async () => {
      await site.create();
      await site.addConsumer('worker', config);
      await site.publish(older);
      const backup = await site.backUp();
      await site.purge();
      await site.publish(newer);
      await site.merge(backup);
      await assertReceives('worker', [...older, ...newer]);
    });
  }

  it('receive the messages that their filter excluded at the time of the backup', async () => {
    await site.create();
    await site.addConsumer('worker', { filter_subject: 'orders.us' });
    await site.publish(older);
    await site.publish(['done'], 'orders.us');
    await site.consume('worker');
    const backup = await site.backUp();
    await site.recreate();
    await site.addConsumer('worker');
    await site.merge(backup);
    await assertReceives('worker', older);
  });

  it('return with the configuration and the last sequence from the empty safety backup of an interrupted merge', async () => {
    await backUpWithBacklog({ worker: {} }, { description: 'original' });
    await site.purge();
    const safety = await site.backUp();
    await site.recreate();
    await site.publish(newer);
    await site.merge(safety, { isDeletedOriginal: true });
    const { config, state } = await site.jsm().streams.info('ORDERS');
    assert.deepEqual([config.description, state.last_seq], ['original', 15]);
    await assertReceives('worker', newer);
  });

  it('do not include one that was deleted from the same stream', async () => {
    const backup = await backUpWithBacklog({ retired: {} });
    await site.jsm().consumers.delete('ORDERS', 'retired');
    await site.purge();
    assert.match((await site.merge(backup)).warnings, /only in the backup.*: retired/);
    assert.deepEqual(await site.jsm().consumers.list('ORDERS').next(), []);
  });
});
