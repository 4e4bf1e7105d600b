import assert from 'node:assert/strict';
import { RetentionPolicy, type NatsConnection } from 'nats';
import { drainConsumer } from '../../support/application/checkAftermath';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { backlog, useSwapSite } from '../../support/application/useSwapSite';
import { eventually } from '../../support/eventually';
import { moveLeader } from '../../support/streams/moveLeader';
import { withClient } from '../../support/streams/sampleStreams';

for (const version of ['2.14.9', '2.15.2'])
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
