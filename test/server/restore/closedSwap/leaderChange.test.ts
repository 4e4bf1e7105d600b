import assert from 'node:assert/strict';
import { AckPolicy, DeliverPolicy, type NatsConnection } from 'nats';
import { useRecreationSite } from '../../../support/application/useRecreationSite';
import { backlog, describeServers } from '../../../support/application/useSwapSite';
import { numbered } from '../../../support/engine/useMergeSite';
import { eventually } from '../../../support/eventually';
import { newestVersion } from '../../../support/servers/tools';
import { moveLeader } from '../../../support/streams/moveLeader';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';
import { matrixUnless } from '../../../support/tiers';

/** A new replica chooses a wrong start only if the messages reach it before the consumer, so each kind has several consumers. */
const consumers = {
  unused: numbered('unused', 6),
  new: ['worker', ...numbered('new', 5)],
  last: numbered('last', 6),
};

/** Acknowledges and returns a consumer's messages, up to the one with the payload `end`. */
async function drain(nc: NatsConnection, name: string, end: string): Promise<string[]> {
  const payloads: string[] = [];
  const consumer = await nc.jetstream().consumers.get('ORDERS', name);
  while (payloads.at(-1) !== end) {
    const message = await eventually(async () => (await consumer.next({ expires: 2000 })) ?? assert.fail(name));
    payloads.push(message.string());
    await message.ackAck();
  }
  return payloads;
}

for (const version of ['2.10.29', '2.11.17', '2.12.15', newestVersion]) {
  describe(`idle consumers whose leaders change on ${describeServers(version, 3)} @versions`, () => {
    const site = useRecreationSite(version, 3);
    const atZero = numbered('atZero', 6);

    beforeEach(() =>
      withClient(site.url(), async (nc, jsm) => {
        const add = (names: string[], deliver_policy: DeliverPolicy) =>
          Promise.all(
            names.map((durable_name) =>
              jsm.consumers.add('ORDERS', { durable_name, deliver_policy, ack_policy: AckPolicy.Explicit }),
            ),
          );
        await jsm.streams.add({ name: 'ORDERS', subjects: ['ORDERS.*'], num_replicas: 3 });
        await add([...atZero, ...consumers.new], DeliverPolicy.New);
        await nc.jetstream().publish('ORDERS.old', 'old');
        await add(consumers.unused, DeliverPolicy.New);
        await add(consumers.last, DeliverPolicy.Last);
        await Promise.all([...consumers.new, ...consumers.last].map((name) => drain(nc, name, 'old')));
        for (const payload of backlog) await nc.jetstream().publish('ORDERS.lost', payload);
      }),
    );

    const assertDeliversBacklog = () =>
      withClient(site.url(), async (nc) => {
        const names = [...atZero, ...Object.values(consumers).flat()];
        await Promise.all(names.map((name) => moveLeader(nc, 'CONSUMER', `ORDERS.${name}`)));
        await nc.jetstream().publish('ORDERS.new', 'end');
        assert.deepEqual(
          await Promise.all(names.map(async (name) => [name, ...(await drain(nc, name, 'end'))].join())),
          names.map((name) => [name, ...(atZero.includes(name) ? ['old'] : []), ...backlog, 'end'].join()),
        );
      });

    it(`deliver their backlog after a repair${matrixUnless(version !== '2.11.17')}`, async () => {
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'ORDERS');
      await site.run(0, 'repair', '--stream', 'ORDERS');
      await assertDeliversBacklog();
    });

    it('deliver their backlog after a recreation @matrix', async () => {
      await site.edit({ consumer: { ack_policy: AckPolicy.All } });
      await site.run(0, ...site.command());
      await assertDeliversBacklog();
    });
  });
}
