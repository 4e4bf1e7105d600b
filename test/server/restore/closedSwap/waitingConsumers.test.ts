import assert from 'node:assert/strict';
import { AckPolicy, DeliverPolicy } from 'nats';
import {
  findConsumersPastBacklog,
  findWaitingConsumers,
} from '../../../../src/engine/jobs/restore/upload/findWaitingConsumers';
import { withApi } from '../../../../src/engine/jobs/server/withApi';
import { neverAborted } from '../../../../src/engine/util/async/abort';
import { useSwapSite } from '../../../support/application/useSwapSite';
import { plainSettings } from '../../../support/engine/engineRun';
import { eachServer } from '../../../support/servers/eachServer';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

eachServer('a restored consumer that has moved forward without a delivery @quick', (server) => {
  it('counts as waiting only if it has passed no message of its filter', async () => {
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'S', subjects: ['s.*'] });
      await jsm.consumers.add('S', { durable_name: 'C', ack_policy: AckPolicy.Explicit, filter_subject: 's.own' });
      for (const subject of ['s.other', 's.other', 's.own', 's.other']) await nc.jetstream().publish(subject);
    });
    await withApi({ settings: plainSettings(server().url) }, neverAborted, async (api) => {
      const [info, saved] = await Promise.all([api.streamInfo('S'), api.listConsumers('S')]);
      const isWaitingAt = async (stream: bigint) => {
        const live = saved.map((each) => ({
          ...each,
          position: { ...each.position, delivered: { consumer: 0n, stream } },
        }));
        return (await findWaitingConsumers(api, info, saved, live)).has('C');
      };
      assert.deepEqual(await Promise.all([2n, 3n, 4n].map(isWaitingAt)), [true, false, false]);
    });
  });
});

describe('a restored consumer that reports nothing as pending on a cluster of nats-server 2.10.29', () => {
  const site = useSwapSite('2.10.29', 3);

  it('counts as past its backlog only if a restored message of its filter follows its position', async () => {
    await site.createBacklog();
    await withClient(site.url(), (_, jsm) =>
      jsm.consumers.add('ORDERS', {
        durable_name: 'filtered',
        ack_policy: AckPolicy.Explicit,
        deliver_policy: DeliverPolicy.New,
        filter_subject: 'ORDERS.old',
      }),
    );
    await withApi({ settings: plainSettings(site.url()) }, neverAborted, async (api) => {
      const [info, consumers] = await Promise.all([api.streamInfo('ORDERS'), api.listConsumers('ORDERS')]);
      const find = async (pending: number, lastSeq: bigint) => {
        const delivered = { consumer: 10n, stream: 20n };
        const live = consumers.map((each) => ({ ...each, position: { ...each.position, delivered, pending } }));
        return (await findConsumersPastBacklog(api, info, lastSeq, live)).map(({ name }) => name);
      };
      assert.deepEqual([await find(0, 30n), await find(10, 30n), await find(0, 20n)], [['worker'], [], []]);
    });
  });
});

for (const version of ['2.9.10', '2.10.29']) {
  describe(`an idle consumer with a backlog on a cluster of nats-server ${version}`, () => {
    const site = useSwapSite(version, 3);

    for (const replicas of [1, 3]) {
      it(`matches its backup after a plain restore with num_replicas ${replicas} @matrix`, async () => {
        await site.loseBacklog({ num_replicas: replicas }, { filter_subject: 'ORDERS.*' });
        await deleteStream(site.url(), 'ORDERS');
        await site.run(0, 'restore');
      });
    }
  });
}
