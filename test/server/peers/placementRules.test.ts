import assert from 'node:assert/strict';
import { planStreamRemoval } from '../../../src/engine/jobs/recovery/peers/planStreamRemoval';
import { removePeer } from '../../../src/engine/jobs/recovery/peers/removePeer';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { finishRun } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { Deployment } from '../../support/servers/deployment';
import { natsServerVersions } from '../../support/servers/tools';

for (const version of natsServerVersions) {
  describe(`peer removal with unique_tag on nats-server ${version}`, () => {
    let deployment: Deployment;
    before(async () => {
      const tags = { n1: ['az:1'], n2: ['az:2'], n3: ['az:3'] };
      const clusters = { east: Object.keys(tags) };
      deployment = await Deployment.start({ version, clusters, tags, jetstream: 'unique_tag: "az:"' });
      await deployment.createStream('ORDERS', 'n1', 3);
      await deployment.fill('ORDERS', 20);
      await deployment.startServer('n4', ['az:1']);
      await deployment.waitUntilPlaceable('n4');
      await deployment.server('n3').end();
    });
    after(() => deployment.stop());

    const assessOrders = (verdict: string, hasSystemContext = true) =>
      eventually(async () => {
        const report = await deployment.assess({}, hasSystemContext);
        const [orders] = report.streams;
        assert.deepEqual([orders?.verdict, report.quorumOfMeta?.held], [verdict, true], orders?.why);
        assert.ok(orders?.leader !== undefined);
        return { orders, removal: planStreamRemoval(report, { streams: ['ORDERS'], peer: 'n3' }) };
      });
    const remove = async ({ removal }: Awaited<ReturnType<typeof assessOrders>>) => {
      const request = { settings: deployment.settings, peer: 'n3', streams: removal };
      return await finishRun((ctx) => removePeer(request, ctx));
    };

    it('does not promise that a server in an occupied zone takes over @versions', async () => {
      const isRuleReported = !version.startsWith('2.9.');
      const { orders, removal } = await assessOrders(isRuleReported ? 'noFreeServer' : 'waitsForPeerRemoval');
      assert.equal(orders.conditions.freeServer.state, isRuleReported ? 'notMet' : 'notKnown');
      assert.match(removal[0]?.error?.message ?? removal[0]?.cautions.join() ?? '', /az:1/);
    });

    it('reports the true state after a removal that the server could not place, and recovers as advised @versions', async () => {
      const { messages } = await remove(await assessOrders('waitsForPeerRemoval', false));
      assert.match(messages.join(), /10075.* No other server can host the replica/);
      const hasShrunk = !serverRules(version).refusedRemovalKeepsPeer;
      // The server replies before the cluster applies the change (`removePeerFromStreamLocked` in jetstream_cluster.go).
      await eventually(async () => {
        const { orders } = await assessOrders('noFreeServer');
        assert.equal(orders.peers.length, hasShrunk ? 2 : 3);
      });

      await deployment.startServer('n5', ['az:3']);
      if (!hasShrunk) {
        // A new server replies to an assessment before the meta leader considers it (`selectPeerGroup`).
        await deployment.waitUntilPlaceable('n5');
        const second = await remove(await assessOrders('waitsForPeerRemoval'));
        assert.doesNotMatch(second.messages.join(), /10075/);
      }
      assert.equal(await deployment.waitUntilReplicated('ORDERS', 3), 20);
    });
  });
}
