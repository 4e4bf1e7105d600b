import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, StorageType, type StreamConfig } from 'nats';
import { drainConsumer } from '../../support/application/checkAftermath';
import { createFollowers, readFollower } from '../../support/application/followers';
import { describeServers, useSwapSite } from '../../support/application/useSwapSite';
import { numbered } from '../../support/engine/useMergeSite';
import { eventually } from '../../support/eventually';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const saved = numbered('saved', 20);
const lost = numbered('lost', 30);
const later = numbered('later', 40);
const selection = ['--stream', 'ORDERS'];

/** Like `useSwapSite`, with an origin whose mirror, sourcing stream and sourcing work queue have read past its backup. */
function useFollowersAhead(version: string, replicas: number) {
  const site = useSwapSite(version, replicas);
  const followers = ['ORDERS_MIRROR', 'ORDERS_ARCHIVE'];
  const publish = (payloads: string[]) =>
    withClient(site.url(), async (nc) => {
      for (const payload of payloads) await eventually(() => nc.jetstream().publish('ORDERS.new', payload));
    });
  const assertCopied = async (payloads: string[], names = followers) => {
    for (const name of names) assert.deepEqual(await readFollower(site.url(), name, payloads.at(-1)!), payloads, name);
  };
  const backUp = (...names: string[]) =>
    site.tool.run(0, 'backup', ...site.target(), ...names.flatMap((name) => ['--stream', name]));
  return {
    ...site,
    followers,
    publish,
    assertCopied,
    backUp,

    async create(config: Partial<StreamConfig> = {}) {
      await site.declare(config);
      await createFollowers(site.url(), 'ORDERS', { num_replicas: replicas });
      await publish(saved);
      await backUp('ORDERS');
      await publish(lost);
      await assertCopied([...saved, ...lost]);
    },

    /** Adds a work queue that sources the origin, and finishes its jobs. Before 2.15, nothing then shows its position. */
    async addDrainedQueue() {
      await withClient(site.url(), async (_, jsm) => {
        await jsm.streams.add({ name: 'JOBS', retention: RetentionPolicy.Workqueue, sources: [{ name: 'ORDERS' }] });
        await jsm.consumers.add('JOBS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
      });
      await assertCopied([...saved, ...lost], ['JOBS']);
      await drainConsumer(site.url(), 'JOBS', 'worker');
    },

    async assertNoAlarm() {
      const { out, log } = await backUp();
      assert.doesNotMatch(out + log, /\blos[st]\b/i);
      await site.tool.run(0, 'status', ...site.location());
    },
  };
}

for (const version of [newestV1Version, newestVersion])
  for (const replicas of [1, 3])
    describe(`the followers that are ahead of a backup on ${describeServers(version, replicas)}`, () => {
      const site = useFollowersAhead(version, replicas);
      const tag = replicas === 1 ? '@versions' : '@matrix';
      const lose = () => deleteStream(site.url(), 'ORDERS');
      const recreate = () => lose().then(() => site.declare());

      for (const [operation, arrange, command] of [
        ['a restore', lose, ['restore']],
        ['a replace', () => Promise.resolve(), ['restore', '--existing', 'replace']],
        ['a repair', lose, ['repair']],
        ['the repair of a recreated origin', recreate, ['repair']],
      ] as const)
        it(`get each new message once after ${operation} ${operation === 'a restore' ? '@versions' : tag}`, async () => {
          await site.create();
          await site.addDrainedQueue();
          await arrange();
          const { out, log } = await site.run(0, ...command, ...selection);
          await site.publish(later);
          await site.assertCopied([...saved, ...lost, ...later]);
          await site.assertCopied(later, ['JOBS']);
          assert.doesNotMatch(out + log, /never receive|will copy all|Could not determine|--next-sequence/);
          await site.assertNoAlarm();
        });

      for (const retention of [RetentionPolicy.Workqueue, RetentionPolicy.Interest])
        it(`get each new message once after the restore of an origin with ${retention} retention ${tag}`, async () => {
          await site.create({ retention });
          await lose();
          await site.run(0, 'restore');
          await site.publish(later);
          await site.assertCopied([...saved, ...lost, ...later]);
        });

      for (const count of [5, 60])
        it(`get all ${count} messages of a recreated origin after a merge ${tag}`, async () => {
          await site.create();
          await recreate();
          const interim = numbered('interim', count);
          await site.publish(interim);
          await site.run(0, 'repair', ...selection);
          await site.publish(later);
          for (const name of site.followers) {
            const payloads = new Set(await readFollower(site.url(), name, later.at(-1)!));
            assert.deepEqual(payloads, new Set([...saved, ...lost, ...interim, ...later]), name);
          }
        });

      it(`get each new message once if they are restored from a later backup than their origin ${tag}`, async () => {
        await site.create();
        await site.backUp(...site.followers);
        for (const name of await site.listStreams()) await deleteStream(site.url(), name);
        const { out, log } = await site.run(0, 'restore');
        await site.publish(later);
        await site.assertCopied([...saved, ...lost, ...later]);
        assert.doesNotMatch(out + log, /never receive/);
        await site.assertNoAlarm();
      });
    });

describe(`a restored origin whose followers are ahead on nats-server ${newestVersion}`, () => {
  const site = useFollowersAhead(newestVersion, 1);
  const readLastSeq = async (name = 'ORDERS') =>
    (await withClient(site.url(), (_, jsm) => jsm.streams.info(name))).state.last_seq;
  const lose = async (config?: Partial<StreamConfig>) => {
    await site.create(config);
    await deleteStream(site.url(), 'ORDERS');
  };

  it('continues after them @quick', async () => {
    await lose();
    await site.run(0, 'restore');
    assert.equal(await readLastSeq(), 50);
  });

  it('continues after them in memory', async () => {
    await lose({ storage: StorageType.Memory });
    await site.run(0, 'restore');
    assert.equal(await readLastSeq(), 50);
  });

  it('continues after the mirror of a restored mirror', async () => {
    await site.declare();
    await createFollowers(site.url(), 'ORDERS');
    await withClient(site.url(), (_, jsm) => jsm.streams.add({ name: 'SECOND', mirror: { name: 'ORDERS_MIRROR' } }));
    await site.publish(saved);
    await site.assertCopied(saved);
    await site.backUp('ORDERS', ...site.followers);
    await site.publish(lost);
    await site.assertCopied([...saved, ...lost], ['SECOND']);
    for (const name of ['ORDERS', ...site.followers]) await deleteStream(site.url(), name);
    await site.run(0, 'restore');
    assert.equal(await readLastSeq(), 50);
  });

  it('keeps the sequences of its backup under a new name', async () => {
    await lose();
    await site.run(0, 'restore', ...selection, '--rename-to', 'COPY');
    assert.equal(await readLastSeq('COPY'), 20);
  });

  it('is rejected without a temporary folder, unless it keeps the sequences of its backup', async () => {
    await lose();
    site.tool.env['TMPDIR'] = site.tool.folder('missing');
    const { out, log } = await site.run(1, 'restore');
    assert.match(out + log, /TMPDIR[^]*after sequence 50[^]*--next-sequence to backup/);
    assert.deepEqual(await site.listStreams(), site.followers.toSorted());
    const kept = await site.run(0, 'restore', '--next-sequence', 'backup');
    assert.match(kept.out, /ORDERS_MIRROR will never receive/);
    assert.equal(await readLastSeq(), 20);
  });

  it('is rejected without a temporary folder if they are restored from a later backup', async () => {
    await site.create();
    await site.backUp(...site.followers);
    for (const name of await site.listStreams()) await deleteStream(site.url(), name);
    site.tool.env['TMPDIR'] = site.tool.folder('missing');
    const { out, log } = await site.run(1, 'restore');
    assert.match(out + log, /TMPDIR[^]*after sequence 50[^]*--next-sequence to backup/);
    assert.deepEqual(await site.listStreams(), []);
  });

  it('needs no temporary folder if they are not ahead', async () => {
    await site.create();
    await site.backUp('ORDERS');
    await deleteStream(site.url(), 'ORDERS');
    site.tool.env['TMPDIR'] = site.tool.folder('missing');
    await site.run(0, 'restore');
  });
});

describe(`an origin with a drained sourcing work queue on nats-server ${newestV1Version}`, () => {
  const site = useFollowersAhead(newestV1Version, 1);

  it('keeps the sequences of a backup that it has not passed when it is replaced', async () => {
    await site.create();
    await site.addDrainedQueue();
    await site.backUp('ORDERS');
    await site.run(0, 'restore', ...selection, '--existing', 'replace');
    assert.equal((await site.readInfo()).state.last_seq, 50);
  });

  it('continues after that queue when it is replaced after a rewind', async () => {
    await site.create();
    await site.addDrainedQueue();
    for (const name of ['ORDERS', ...site.followers]) await deleteStream(site.url(), name);
    await site.run(0, 'restore', '--next-sequence', 'backup');
    await site.run(0, 'restore', '--existing', 'replace');
    assert.equal((await site.readInfo()).state.last_seq, 50);
  });
});
