import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, DeliverPolicy, RetentionPolicy } from 'nats';
import { drainBacklog } from '../../../support/application/checkAftermath';
import {
  backlog,
  describeServers,
  mergeCommand,
  useSwapSite,
  type SwapStep,
} from '../../../support/application/useSwapSite';
import { numbered } from '../../../support/engine/useMergeSite';
import { eventually } from '../../../support/eventually';
import { checkClusterReady } from '../../../support/servers/cluster';
import { buildDeniedUserConfig } from '../../../support/servers/limitedAccounts';
import type { NatsServer } from '../../../support/servers/natsServer';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { moveLeader } from '../../../support/streams/moveLeader';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const newer = numbered('new', 10);
const interest = { retention: RetentionPolicy.Interest };
const worker = { deliver_policy: DeliverPolicy.All, num_replicas: 3 };

for (const version of [newestV1Version, newestVersion])
  describe(`the restore of a replicated interest stream while a server is down on ${describeServers(version, 3)} @versions`, () => {
    let returned: NatsServer | undefined;
    afterEach(() => returned?.stop());
    const site = useSwapSite(version, 3, buildDeniedUserConfig('no_delete', '$JS.API.STREAM.DELETE.*'));
    const publish = (subject: string, payloads: readonly string[]) =>
      withClient(site.url(), async (nc) => {
        for (const payload of payloads)
          await eventually(() => nc.jetstream().publish(subject, payload, { msgID: payload }));
      });

    async function stopServer(signal?: 'SIGKILL'): Promise<void> {
      const server = site.servers()[2]!;
      if (signal) server.signal(signal);
      await server.end();
      // A request during an election gets no reply.
      await eventually(() => site.listStreams());
    }

    const awaitOfflineReplica = () =>
      eventually(async () => {
        const { cluster } = await site.readInfo();
        assert.ok(cluster?.leader && cluster.replicas?.some(({ offline }) => offline));
      });

    async function loseStream(): Promise<void> {
      await site.createBacklog(interest, worker);
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'ORDERS');
    }

    /** Publishes, starts the server, runs the printed apply, and reads every message from the new replica. */
    async function assertRecovers(out: string, subject = 'ORDERS.new'): Promise<void> {
      assert.match(out, /It has 2 instead of 3 replicas.* Server n3 is offline/);
      const { cluster } = await site.readInfo();
      assert.deepEqual([cluster?.leader, ...(cluster?.replicas ?? []).map(({ name }) => name)].sort(), ['n1', 'n2']);
      await publish(subject, newer);
      returned = await site.servers()[2]!.restart();
      // The cluster places a replica on the server only after its first report.
      await eventually(() => checkClusterReady([...site.servers().slice(0, 2), returned!]));
      const command = /jetstream-backup (apply .*)/.exec(out)?.[1] ?? assert.fail(out);
      await site.tool.run(0, ...command.split(' '), '--yes');
      await withClient(site.url(), async (nc, jsm) => {
        const hasMoved = async (kind: 'STREAM' | 'CONSUMER', name: string, read: () => Promise<string | undefined>) => {
          if ((await read()) !== 'n3') await moveLeader(nc, kind, name);
          assert.equal(await read(), 'n3');
        };
        await eventually(() => hasMoved('STREAM', 'ORDERS', async () => (await site.readInfo()).cluster?.leader));
        const readLeader = async () => (await jsm.consumers.info('ORDERS', 'worker')).cluster?.leader;
        await eventually(() => hasMoved('CONSUMER', 'ORDERS.worker', readLeader));
      });
      const expected = [...backlog, ...newer];
      assert.deepEqual(await drainBacklog(site.url(), 'ORDERS', 'worker', expected.length), expected);
      assert.doesNotMatch((await site.listStreams()).join(), /_JETSTREAM_BACKUP/);
    }

    for (const signal of [undefined, 'SIGKILL'] as const)
      it(`leaves out the replica of a ${signal ? 'crashed' : 'stopped'} server, and prints the apply that adds it`, async () => {
        await loseStream();
        await stopServer(signal);
        await assertRecovers((await site.run(3, 'restore')).out);
      });

    it('leaves out the replica of a mirror', async () => {
      await withClient(site.url(), async (_, jsm) => {
        await jsm.streams.add({ name: 'ORIGIN', num_replicas: 3 });
        await jsm.streams.add({ name: 'ORDERS', mirror: { name: 'ORIGIN' }, num_replicas: 3, ...interest });
        await jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
      });
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'ORDERS');
      await publish('ORIGIN', backlog);
      await stopServer();
      await assertRecovers((await site.run(3, 'restore', '--stream', 'ORDERS')).out, 'ORIGIN');
    });

    for (const existing of ['replace', 'merge'])
      it(`leaves out the replica in a ${existing}, as its plan states`, async () => {
        await site.loseBacklog(interest, worker);
        await stopServer();
        await awaitOfflineReplica();
        const { out } = await site.run(3, 'restore', '--existing', existing);
        assert.match(out, /Server n3 is offline.* is restored with fewer replicas/);
        await assertRecovers(out);
      });

    async function killMerge(step: SwapStep): Promise<void> {
      await site.loseBacklog(interest, worker);
      await stopServer();
      await awaitOfflineReplica();
      await site.kill(mergeCommand, step);
    }

    it('reports the missing replica when it opens the upload of a killed merge', async () => {
      await killMerge('before the opening');
      assert.match((await site.run(3, 'restore', '--resolve', 'finish')).out, /has 2 instead of 3 replicas/);
    });

    it('finishes a killed merge with all replicas once the server is back', async () => {
      await killMerge('before the upload');
      returned = await site.servers()[2]!.restart();
      await eventually(() => withClient(returned!.url, (_, jsm) => jsm.streams.names().next()));
      await site.run(0, 'restore', '--resolve', 'finish');
      await site.assertOpen();
    });

    it('rejects a recreation', async () => {
      await site.createBacklog({ retention: RetentionPolicy.Workqueue }, worker);
      await stopServer();
      await awaitOfflineReplica();
      const { config, created } = await site.readInfo();
      mkdirSync(site.files(), { recursive: true });
      writeFileSync(join(site.files(), 'stream_ORDERS.json'), JSON.stringify({ ...config, ...interest }));
      const { code, out, log } = await site.start(
        ['apply', site.files(), '--update-streams', '--recreate'],
        () => undefined,
      ).ended;
      assert.notEqual(code, 0, out);
      assert.match(out + log, /ORDERS cannot be recreated now.* Server n3 is offline/);
      assert.equal((await site.readInfo()).created, created);
    });

    it('exits with 3 if the user may not test the placement', async () => {
      await loseStream();
      await stopServer();
      const url = site.url().replace('//', '//no_delete:secret@');
      const { out } = await site.tool.run(3, 'restore', '--server', url, ...site.location(), '--yes');
      assert.match(out, /Server n3 is offline.*\. Its replica of ORDERS can lack/);
    });
  });
