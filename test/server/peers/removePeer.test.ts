import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { planStreamRemoval } from '../../../src/engine/jobs/recovery/peers/planStreamRemoval';
import { removePeer } from '../../../src/engine/jobs/recovery/peers/removePeer';
import { removeServer } from '../../../src/engine/jobs/recovery/peers/removeServer';
import { stepDown } from '../../../src/engine/jobs/recovery/peers/stepDown';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { finishRun } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { AccountCluster, messagesPerStream } from '../../support/servers/accountCluster';
import type { NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { tierSuffixFor } from '../../support/tiers';

const neverAborted = new AbortController().signal;

for (const version of natsServerVersions) {
  describe(`step-down and peer removal in a cluster of nats-server ${version}${tierSuffixFor(version)}`, () => {
    let cluster: AccountCluster;
    const restarted: NatsServer[] = [];
    before(async () => {
      cluster = await AccountCluster.start(version);
    });
    after(async () => {
      for (const server of restarted) await server.stop();
      await cluster.stop();
    });

    it('steps down the leaders of a stream, a consumer and the meta group @versions', async () => {
      const { settings, systemSettings } = cluster;
      await cluster.createStream('LED', ['n1', 'n2', 'n3']);
      await withClient(cluster.cluster.url, (_, jsm) =>
        jsm.consumers.add('LED', { durable_name: 'READER', ack_policy: AckPolicy.Explicit, num_replicas: 3 }),
      );
      const { leader: before } = (await cluster.assess()).streams.find(({ name }) => name === 'LED') ?? {};
      const preferred = ['n1', 'n2', 'n3'].find((name) => name !== before) ?? '';
      const preferredStepDown = stepDown({ settings, stream: 'LED', preferred }, neverAborted);
      if (serverRules(version).supportsPreferredLeader) {
        assert.deepEqual(await preferredStepDown, { from: before, to: preferred });
      } else {
        await assert.rejects(preferredStepDown, /next leader requires nats-server 2\.11/);
        await assert.rejects(
          stepDown({ settings: systemSettings, preferred }, neverAborted),
          /next leader requires nats-server 2\.11/,
        );
      }
      for (const group of [
        { settings, stream: 'LED', consumer: 'READER' },
        { settings, systemSettings },
      ]) {
        const { from, to } = await stepDown(group, neverAborted);
        assert.match(from, /^n[123]$/);
        assert.match(to ?? '', /^n[123]$/);
      }
      await assert.rejects(stepDown({ settings }, neverAborted), /not a system account context/);
      await withClient(cluster.cluster.url, (_, jsm) => jsm.streams.delete('LED'));
    });

    it('removes a lost server from the streams that lose no data, then from the cluster with the planned consequences @versions', async () => {
      await cluster.createStream('ONE', ['n3']);
      await cluster.createStream('BUSY', ['n3']);
      // Wherever the second replica is placed, one spare server remains.
      await cluster.createStream('PAIR', ['n3', 'any']);
      await cluster.createStream('THREE', ['n1', 'n2', 'n3']);
      const healthy = await cluster.assess();
      const [refused] = planStreamRemoval(healthy, { streams: ['PAIR'], peer: 'n3' });
      assert.match(refused?.error?.message ?? '', /Cannot remove n3 from stream PAIR: the peer is online/);
      // Simulate a stale plan: it was created while the server was down, and the server restarted before the user
      // confirmed.
      const staleRequest = { settings: cluster.settings, peer: 'n3', streams: [{ name: 'PAIR', cautions: [] }] };
      const [staleResult] = (await finishRun((ctx) => removePeer(staleRequest, ctx))).result.streams;
      assert.match(staleResult?.error?.message ?? '', /^n3 is back online and was not removed from stream PAIR/);

      cluster.server('n3').signal('SIGKILL');
      const report = await eventually(async () => {
        const assessed = await cluster.assess();
        assert.equal(assessed.servers.find(({ name }) => name === 'n3')?.online, false);
        assert.ok(assessed.quorumOfMeta?.held);
        return assessed;
      });
      const streams = planStreamRemoval(report, { streams: ['ONE', 'PAIR', 'THREE'], peer: 'n3' });
      const remove = async () =>
        (await finishRun((ctx) => removePeer({ settings: cluster.settings, peer: 'n3', streams }, ctx))).result;
      let result = await remove();
      const [, stalledServer] = /If this persists, restart (n\d)/.exec(result.streams[1]?.why ?? '') ?? [];
      if (stalledServer !== undefined) {
        // On nats-server 2.9.10, the peer removal occasionally stalls. Restart the stalled server, as the result
        // advises, and retry.
        await cluster.server(stalledServer).end();
        restarted.push(await cluster.server(stalledServer).restart());
        result = await remove();
      }
      assert.deepEqual(
        result.streams.map(({ name, outcome, current }) => `${name} ${outcome} ${current}`),
        ['ONE failed 0', 'PAIR current 2', 'THREE failed 0'],
        JSON.stringify(result, undefined, 1),
      );
      assert.match(result.streams[2]?.error?.message ?? '', /no other server can replace it/);
      assert.equal(await cluster.readMessageCount('PAIR'), messagesPerStream);

      const plan = await cluster.planRemoval('n3');
      assert.deepEqual(
        plan.atStake.map(({ name }) => name),
        ['BUSY', 'ONE'],
      );
      assert.deepEqual([plan.moved, plan.shrunk], [[], ['THREE']]);
      assert.deepEqual(plan.before, { size: 3, online: 2, needed: 2 });
      assert.match(plan.notSeen.join(), /BILLING/);
      const { settings, systemSettings } = cluster;
      const removed = await withClient(cluster.cluster.url, async (nc) => {
        const publishing = setInterval(() => nc.publish('BUSY', 'one more'), 100);
        try {
          return (await finishRun((ctx) => removeServer({ settings, systemSettings, plan }, ctx))).result;
        } finally {
          clearInterval(publishing);
        }
      });
      assert.deepEqual(
        removed.streams.map(({ name, outcome, current }) => `${name} ${outcome} ${current}`).sort(),
        ['BUSY empty 1', 'ONE empty 1', 'THREE waiting 2'],
        JSON.stringify(removed, undefined, 1),
      );
      await eventually(async () => assert.equal(await cluster.readMessageCount('ONE'), 0));
      assert.equal((await cluster.assess()).quorumOfMeta?.size, 2);
    });
  });
}
