import assert from 'node:assert/strict';
import { DeliverPolicy, RetentionPolicy } from 'nats';
import { drainConsumer } from '../../support/application/checkAftermath';
import { assertReceived } from '../../support/application/ledger';
import { backlog, useSwapSite } from '../../support/application/useSwapSite';
import { withClient } from '../../support/streams/sampleStreams';

describe('the rollback of a repair whose upload could be read on nats-server 2.15.2', () => {
  const site = useSwapSite('2.15.2', 1);
  const publish = (payload: string) => withClient(site.url(), (nc) => nc.jetstream().publish('ORDERS.new', payload));
  const drain = () => drainConsumer(site.url(), 'ORDERS', 'worker');
  const rollbacks = {
    'a failure': async () => {
      const purge = () => withClient(site.url(), (_, jsm) => jsm.streams.purge('ORDERS'));
      const repair = site.start(['repair'], (step) => (step === 'directly after the upload' ? purge() : undefined));
      assert.match((await repair.ended).out, /rolled back to/);
    },
    'a kill': async () => {
      await site.kill(['repair'], 'before the comparison');
      await site.run(0, 'restore', '--resolve', 'roll-back', '--stream', 'ORDERS');
    },
  };

  for (const retention of [RetentionPolicy.Limits, RetentionPolicy.Workqueue])
    for (const [cause, rollBack] of Object.entries(rollbacks))
      it(`continues after the upload and stays repairable after ${cause}, with ${retention} retention`, async () => {
        await site.createBacklog({ retention }, { deliver_policy: DeliverPolicy.All });
        await site.tool.run(0, 'backup', ...site.target());
        await withClient(site.url(), (_, jsm) => jsm.streams.delete('ORDERS'));
        await site.declare({ retention }, { deliver_policy: DeliverPolicy.All });
        await publish('before');
        await rollBack();

        // The upload had the 30 sequences of the backup, and one for the new message.
        assert.equal((await publish('after')).seq, 32);
        assert.deepEqual(await drain(), ['before', 'after']);
        await site.tool.run(7, 'status', ...site.location());
        await site.run(0, 'repair');
        const received = (await drain()).filter((payload) => backlog.includes(payload));
        assertReceived('worker', received, { payloads: backlog });
      });
});
