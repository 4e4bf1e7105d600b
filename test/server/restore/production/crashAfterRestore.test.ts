import assert from 'node:assert/strict';
import { AckPolicy, connect } from 'nats';
import { describeServers, swapSteps, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { startCluster } from '../../../support/servers/cluster';
import type { NatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { hasArchiveV2, newestV1Version, newestVersion } from '../../../support/servers/tools';
import { awaitListening } from '../../../support/streams/awaitListening';
import { moveLeader } from '../../../support/streams/moveLeader';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';
import { matrixUnless } from '../../../support/tiers';

const tagServer = (name: string) => `server_tags: [${name}]`;

for (const version of ['2.9.10', '2.10.29', '2.11.17', '2.12.15', newestV1Version, newestVersion]) {
  describe(`a crash of the leader directly after a restore to ${describeServers(version, 3)} @versions`, () => {
    let restarted: NatsServer | undefined;
    afterEach(() => restarted?.stop());
    const site = useSwapSite(version, 3, tagServer);

    const publish = (url = site.url()) =>
      withClient(url, async (nc) => {
        await awaitListening(nc, 'ORDERS');
        await nc.jetstream().publish('ORDERS');
      });

    async function create(url: string, replicas: number, consumer?: string): Promise<void> {
      // The restored stream must be on the server that had the deleted one.
      const placement = replicas === 1 && { placement: { cluster: '', tags: ['n2'] } };
      await withClient(url, async (_, jsm) => {
        await jsm.streams.add({ name: 'ORDERS', num_replicas: replicas, ...placement });
        if (consumer) await jsm.consumers.add('ORDERS', { durable_name: consumer, ack_policy: AckPolicy.Explicit });
      });
      await publish(url);
    }

    async function backUpAndDelete(replicas: number, consumer?: string): Promise<void> {
      await create(site.url(), replicas, consumer);
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'ORDERS');
    }

    async function backUpElsewhere(otherVersion: string, replicas: number): Promise<void> {
      const other = await startCluster({ version: otherVersion, config: tagServer });
      try {
        await create(other.url, replicas);
        await site.tool.run(0, 'backup', '--server', other.url, ...site.location());
      } finally {
        await other.stop();
      }
    }

    async function backUpAndPublish(): Promise<void> {
      await create(site.url(), 1, 'worker');
      await site.tool.run(0, 'backup', ...site.target());
      await publish();
    }

    /** Restores through a link that breaks once, before it forwards the traffic that matches. */
    async function restoreWithout(traffic: RegExp, ...flags: string[]): Promise<void> {
      let hasBroken = false;
      const relay = await startRelay({
        target: new URL(site.url()).host,
        hold: (bytes) => {
          if (hasBroken || !traffic.test(bytes.toString('latin1'))) return undefined;
          hasBroken = true;
          relay.dropConnections();
          return new Promise(() => undefined);
        },
      });
      await site.tool
        .run(0, 'restore', '--server', relay.url, ...site.location(), '--yes', ...flags)
        .finally(() => relay.cut());
      assert.ok(hasBroken);
    }

    async function assertSurvivesCrash(): Promise<void> {
      await publish();
      const { cluster: { leader = '' } = {}, state } = await site.readInfo();
      const server = site.servers()[Number(leader.slice(1)) - 1] ?? assert.fail(leader);
      server.signal('SIGKILL');
      await server.end();
      const current = (restarted = await server.restart());
      // The server creates this stream only after it has applied all earlier changes of the cluster.
      const later = JSON.stringify({ name: 'LATER', placement: { tags: [leader] } });
      await eventually(async () => {
        if (current.log().includes('panic:')) return;
        const nc = await connect({ servers: current.url });
        const reply = await nc.request('$JS.API.STREAM.CREATE.LATER', later).finally(() => nc.close());
        assert.doesNotMatch(reply.string(), /"error"/);
      });
      assert.doesNotMatch(current.log(), /panic:/);
      await eventually(site.readInfo);
      await publish();
      // Only a leader reports the state of its own replica.
      while ((await site.readInfo()).cluster?.leader !== leader)
        await withClient(site.url(), (nc) => moveLeader(nc, 'STREAM', 'ORDERS'));
      const { messages, consumer_count } = (await site.readInfo()).state;
      assert.deepEqual([messages, consumer_count], [3, state.consumer_count]);
      await site.tool.run(0, 'backup', ...site.target());
    }

    for (const [title, replicas, consumer] of [
      ['one replica', 1],
      ['three replicas', 3],
      ['a consumer', 1, 'worker'],
    ] as const)
      it(`loses no message of a stream with ${title}${matrixUnless(version === newestV1Version || !consumer)}`, async () => {
        // After a crash, 2.9.10 stops updating its replica of any stream that was just recreated, even without a restore.
        if (version === '2.9.10' && replicas > 1) await backUpElsewhere(version, replicas);
        else await backUpAndDelete(replicas, consumer);
        await site.run(0, 'restore');
        await assertSurvivesCrash();
      });

    it(`loses no message if another stream was created in between${matrixUnless(version === '2.11.17')}`, async () => {
      await backUpAndDelete(1);
      await site.run(0, 'restore');
      await withClient(site.url(), (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
      await assertSurvivesCrash();
    });

    if (!hasArchiveV2(version))
      it(`loses no message if the request that protects the stream was lost${matrixUnless(version === newestV1Version)}`, async () => {
        await backUpAndDelete(1);
        await restoreWithout(/STREAM\.(UPDATE|CREATE)\.ORDERS [^]*"name":"ORDERS"/);
        await assertSurvivesCrash();
      });

    if (version === newestV1Version)
      it('loses no message if the reply to the restore was lost and the server has added defaults', async () => {
        await backUpElsewhere('2.9.10', 1);
        await create(site.url(), 1);
        await deleteStream(site.url(), 'ORDERS');
        await restoreWithout(swapSteps['directly after the upload']);
        await assertSurvivesCrash();
      });

    if (hasArchiveV2(version))
      it('loses no message of a V1 archive from an older server', async () => {
        await backUpElsewhere(newestV1Version, 1);
        await create(site.url(), 1);
        await deleteStream(site.url(), 'ORDERS');
        await site.run(0, 'restore');
        await assertSurvivesCrash();
      });

    it(`loses no message of a replaced stream${matrixUnless(['2.11.17', newestV1Version].includes(version))}`, async () => {
      await backUpAndPublish();
      await site.run(0, 'restore', '--existing', 'replace');
      // The restart can change the creation time that this backup records, which must not raise an alarm.
      await site.tool.run(0, 'backup', ...site.target());
      await assertSurvivesCrash();
    });

    // On the other versions, the update that opens an upload also protects it.
    if (version !== '2.11.17') return;

    it('loses no message of a replaced stream if the request that protects it was lost', async () => {
      await backUpAndPublish();
      await restoreWithout(/STREAM\.CREATE\.ORDERS /, '--existing', 'replace', '--confirm', 'ORDERS');
      await assertSurvivesCrash();
    });

    for (const [evidence, folder] of [
      ['record', 'sets'],
      ['fence', 'elsewhere'],
    ] as const)
      it(`loses no message of a killed replace that was resolved from its ${evidence}`, async () => {
        await backUpAndPublish();
        await site.kill(['restore', '--existing', 'replace'], 'after the comparison');
        const target = ['--server', site.url(), '--name', 'test', '--directory', site.tool.folder(folder)];
        await site.tool.run(0, 'restore', '--resolve', 'finish', ...target, '--yes');
        await assertSurvivesCrash();
      });
  });
}
