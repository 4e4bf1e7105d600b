import assert from 'node:assert/strict';
import { RetentionPolicy, type NatsConnection, type StreamConfig } from 'nats';
import { drainConsumer } from '../../support/application/checkAftermath';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { backlog, useSwapSite } from '../../support/application/useSwapSite';
import { readPayloads } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { hasArchiveV2, natsServerVersions, newestV1Version, newestVersion } from '../../support/servers/tools';
import { moveLeader } from '../../support/streams/moveLeader';
import { withClient } from '../../support/streams/sampleStreams';

for (const version of [newestV1Version, newestVersion])
  describe(`a followed interest stream on nats-server ${version} @versions`, () => {
    const site = useFollowedStream(version, 1);

    it('loses its waiting messages at a restart without any restore', async () => {
      await site.create(RetentionPolicy.Interest);
      assert.equal((await site.readInfo()).state.messages, backlog.length);
      await site.restart();
      assert.equal((await site.readInfo()).state.messages, 0);
    });
  });

describe('a followed interest stream on a cluster of nats-server 2.12.15', () => {
  const site = useFollowedStream('2.12.15', 3);

  it('loses its waiting messages within seconds without any restore', async () => {
    await site.create(RetentionPolicy.Interest);
    await eventually(async () => assert.equal((await site.readInfo()).state.messages, 0));
  });
});

describe('the restore request for a replicated sourcing stream on nats-server 2.12.15', () => {
  const site = useSwapSite('2.12.15', 3);

  it('crashes the chosen server if that is too slow to become the leader', async () => {
    const slow = site.servers().findLast((server) => !server.log().includes('Self is new JetStream cluster metadata'));
    assert.ok(slow);
    await withClient(site.url(), async (nc, jsm) => {
      await eventually(() => jsm.streams.add({ name: 'ORIGIN', num_replicas: 3 }));
      await eventually(() => nc.jetstream().publish('ORIGIN'));
      const quickly = await nc.jetstreamManager({ timeout: 2000 });
      const hasCrashed = () => /panic: [^]*applyStreamEntries/.test(slow.log());
      // The crash is a race in the server, which can also catch up instead.
      for (let attempts = 1, name = ''; !hasCrashed(); attempts++) {
        assert.ok(attempts <= 5, slow.log());
        slow.signal('SIGSTOP');
        // The cluster chooses a server at random, and only that server replies.
        for (let isAnswered = true; isAnswered;) {
          name += 'S';
          const config = { name, sources: [{ name: 'ORIGIN' }], num_replicas: 3, storage: 'file' };
          const reply = nc.request(`$JS.API.STREAM.RESTORE.${name}`, JSON.stringify({ config }), { timeout: 15_000 });
          // A running server can need an election first. The others can also confirm the empty stream.
          isAnswered = await reply.then(
            (each) => each.string().includes('deliver_subject'),
            () => false,
          );
        }
        await eventually(async () => assert.equal((await quickly.streams.info(name)).state.messages, 1));
        slow.signal('SIGCONT');
        const hasCaughtUp = async () => {
          const info = await quickly.streams.info(name);
          return info.cluster?.replicas?.every(({ current }) => current);
        };
        await eventually(async () => assert.ok(hasCrashed() || (await hasCaughtUp())));
      }
    });
  });
});

describe('a followed work queue on a cluster of nats-server 2.12.15', () => {
  const site = useSwapSite('2.12.15', 3);

  /** The server gives a follower a direct consumer. This one stands for a follower whose delivery is late. */
  const addLateFollower = async (nc: NatsConnection) => {
    const config = { direct: true, deliver_subject: 'late', ack_policy: 'none', inactive_threshold: 600e9 };
    const reply = await nc.request(
      '$JS.API.CONSUMER.CREATE.ORDERS',
      JSON.stringify({ stream_name: 'ORDERS', config }),
      { timeout: 30_000 },
    );
    assert.doesNotMatch(reply.string(), /"error"/);
  };

  it("removes jobs that a connected follower has not received, if the worker's leader is on another server", async () => {
    await site.declare({ retention: RetentionPolicy.Workqueue });
    await withClient(site.url(), async (nc, jsm) => {
      const { leader } = (await site.readInfo()).cluster ?? {};
      const finishJob = async (isOnStreamLeader: boolean) => {
        while (((await jsm.consumers.info('ORDERS', 'worker')).cluster?.leader === leader) !== isOnStreamLeader)
          await moveLeader(nc, 'CONSUMER', 'ORDERS.worker');
        await nc.jetstream().publish('ORDERS.job');
        await drainConsumer(site.url(), 'ORDERS', 'worker');
      };
      await addLateFollower(nc);
      await finishJob(true);
      assert.equal((await site.readInfo()).state.messages, 1);
      await finishJob(false);
      await eventually(() => assert.rejects(jsm.streams.getMessage('ORDERS', { seq: 2 }), /no message found/));
    });
  });
});

for (const version of natsServerVersions.slice(1))
  describe(`a stream with a filtered source and a subject transform on nats-server ${version} @versions`, () => {
    const site = useSwapSite(version, 1);
    const readCopy = () => readPayloads(site.url(), 'COPY');
    const events = {
      'a restart': () => site.restart(),
      'a repair': async () => {
        await site.tool.run(0, 'backup', ...site.target());
        await withClient(site.url(), (_, jsm) => jsm.streams.delete('COPY'));
        await site.run(0, 'repair', '--stream', 'COPY');
      },
    };
    const isAffected = !hasArchiveV2(version);

    const transform = { src: 'ORDERS.a', dest: 'copied' };
    const assertCopies = async (config: Partial<StreamConfig>, cause: () => Promise<void>, expected: string[]) => {
      const publish = (payload: string) => withClient(site.url(), (nc) => nc.jetstream().publish('ORDERS.a', payload));
      await site.declare();
      await publish('first');
      await withClient(site.url(), (_, jsm) => jsm.streams.add({ name: 'COPY', ...config }));
      await eventually(async () => assert.deepEqual(await readCopy(), ['first']));
      await cause();
      await publish('second');
      await eventually(async () => assert.ok((await readCopy()).includes('second')));
      assert.deepEqual(await readCopy(), expected);
    };

    for (const [event, cause] of Object.entries(events))
      it(`copies its origin ${isAffected ? 'again' : 'once'} after ${event}`, () =>
        assertCopies(
          { sources: [{ name: 'ORDERS', filter_subject: 'ORDERS.a' }], subject_transform: transform },
          cause,
          isAffected ? ['first', 'first', 'second'] : ['first', 'second'],
        ));

    it('copies its origin once after a repair if the source has the transform', () =>
      assertCopies({ sources: [{ name: 'ORDERS', subject_transforms: [transform] }] }, events['a repair'], [
        'first',
        'second',
      ]));
  });
