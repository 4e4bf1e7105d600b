import assert from 'node:assert/strict';
import { useApplicationTool } from '../../support/application/useApplicationTool';
import { readFollower } from '../../support/application/followers';
import { eachServerTiered } from '../../support/servers/eachServer';
import {
  consume,
  createConsumer,
  createNumberedStream,
  publishNumbered,
  range,
} from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';

eachServerTiered('an event store', (server) => {
  const tool = useApplicationTool();
  const url = () => server().url;
  const reuse = ['--next-sequence', 'backup'];
  const readEnd = () => withClient(url(), async (_, jsm) => (await jsm.streams.info('ORDERS')).state.last_seq);
  const appendAfter = (lastSequence: number) =>
    withClient(url(), (nc) => nc.jetstream().publish('ORDERS.new', 'new', { expect: { lastSequence } }));
  const run = async (command: string, ...args: string[]) =>
    (await tool.run(0, command, ...tool.restoreArguments(url(), ...args).slice(1))).out;

  const consumeAll = (count: number) =>
    Promise.all(['projection', 'volatile'].map((name) => consume(url(), 'ORDERS', name, count)));

  /** Each operation leaves the first 20 of 30 messages. */
  const operations: Record<string, (...args: string[]) => Promise<string>> = {
    'a replace': (...args) => run('restore', '--stream', 'ORDERS', '--existing', 'replace', ...args),
    'a rollback': async (...args) => {
      await tool.backUp(url(), '--incremental');
      return await run('restore', '--stream', 'ORDERS', '--existing', 'replace', '--until', '20', ...args);
    },
    'the repair of a purge': async (...args) => {
      await withClient(url(), (_, jsm) => jsm.streams.purge('ORDERS'));
      return await run('repair', '--stream', 'ORDERS', ...args);
    },
  };

  beforeEach(async () => {
    await createNumberedStream(url(), 'ORDERS', 20);
    await createConsumer(url(), 'ORDERS', 'projection');
    // A snapshot before 2.15 omits this one.
    await createConsumer(url(), 'ORDERS', 'volatile', { mem_storage: true });
    await consumeAll(20);
    await tool.backUp(url());
    await publishNumbered(url(), 'ORDERS', 10);
    await consumeAll(10);
  });
  afterEach(() =>
    withClient(url(), async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    }),
  );

  for (const [title, operate] of Object.entries(operations)) {
    it(`is warned about in the plan of ${title}, with both ways out`, async () => {
      assert.match(await operate(), /Sequence 30 will have no message.*10071.*Publish an.*--next-sequence backup/);
      await assert.rejects(appendAfter(20), /wrong last sequence: 30/);
    });

    it(`can append after ${title} with the next sequence "backup", and its consumers and backups continue @versions`, async () => {
      const output = await operate(...reuse);
      assert.match(output, /uses sequences 21 to 30 again/);
      assert.doesNotMatch(output, /have no message|are not reused/);
      await appendAfter(20);
      await publishNumbered(url(), 'ORDERS', 14);
      assert.deepEqual(await consumeAll(15), [range(21, 35), range(21, 35)]);
      await tool.assertNoAlarm(url());
      await withClient(url(), (_, jsm) => jsm.streams.delete('ORDERS'));
      await run('restore');
      const { state } = await withClient(url(), (_, jsm) => jsm.streams.info('ORDERS'));
      assert.deepEqual([state.messages, state.last_seq], [35, 35]);
    });
  }

  it('is not advised to reuse sequences that a mirror has passed', async () => {
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'COPY', mirror: { name: 'ORDERS' } }));
    assert.match(
      await operations['a replace']!('--dry-run'),
      /error 10071\. Publish an unconditional message afterward\.$/m,
    );
  });

  it('keeps its end after a cut if a mirror is restored from another backup', async () => {
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'COPY', mirror: { name: 'ORDERS' } }));
    await readFollower(url(), 'COPY', 'message 30');
    for (const name of ['COPY', 'ORDERS']) await tool.backUp(url(), '--stream', name);
    for (const name of ['COPY', 'ORDERS']) await withClient(url(), (_, jsm) => jsm.streams.delete(name));
    await run('restore', '--until', '20', ...reuse);
    assert.equal(await readEnd(), 30);
  });

  it('keeps its end after a rollback if a mirror has passed the last message @quick', async () => {
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'COPY', mirror: { name: 'ORDERS' } }));
    await readFollower(url(), 'COPY', 'message 30');
    assert.match(await operations['a rollback']!(...reuse), /keeps that sequence, because it has followers/);
    assert.equal(await readEnd(), 30);
  });
});
