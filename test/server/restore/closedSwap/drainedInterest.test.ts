import assert from 'node:assert/strict';
import { AckPolicy, DeliverPolicy, RetentionPolicy } from 'nats';
import { drainBacklog, drainConsumer } from '../../../support/application/checkAftermath';
import { backlog, describeServers, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { newestV1Version } from '../../../support/servers/tools';
import { moveLeader } from '../../../support/streams/moveLeader';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

for (const version of ['2.12.15', newestV1Version])
  describe(`a drained interest stream on ${describeServers(version, 3)} @versions`, () => {
    let restarted: NatsServer[] = [];
    afterEach(() => Promise.all(restarted.splice(0).map((server) => server.stop())));
    const site = useSwapSite(version, 3);

    const publishBacklog = (url: string, stream: string) =>
      withClient(url, async (nc) => {
        for (const payload of backlog) {
          const msgID = crypto.randomUUID();
          await eventually(() => nc.jetstream().publish(stream, payload, { msgID }));
        }
      });

    /** Uses another server, because a crash soon after the deletion of a stream can harm its successor even without a scale-up. */
    async function backUpStreams(names: readonly string[], drained: readonly string[]): Promise<void> {
      const other = await startNatsServer({ version });
      try {
        for (const name of names) {
          await withClient(other.url, async (_, jsm) => {
            await jsm.streams.add({ name, retention: RetentionPolicy.Interest });
            await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
          });
          await publishBacklog(other.url, name);
          if (drained.includes(name)) await drainConsumer(other.url, name, 'worker');
        }
        await site.tool.run(0, 'backup', '--server', other.url, ...site.location());
      } finally {
        await other.stop();
      }
    }

    async function assertCrashKeepsNewMessages(names: readonly string[]): Promise<void> {
      await Promise.all(names.map((name) => publishBacklog(site.url(), name)));
      for (const server of site.servers()) server.signal('SIGKILL');
      await Promise.all(site.servers().map((server) => server.end()));
      restarted = await Promise.all(site.servers().map((server) => server.restart()));

      const assertLeaderIsComplete = (name: string) =>
        eventually(async () => {
          const [{ state, cluster }, worker] = await withClient(site.url(), (_, jsm) =>
            Promise.all([jsm.streams.info(name), jsm.consumers.info(name, 'worker')]),
          );
          assert.deepEqual(
            [state.messages, state.last_seq],
            [backlog.length, 2 * backlog.length],
            `${name} has other messages than the new ones: ${JSON.stringify({ state, cluster, worker })}`,
          );
        });
      const receive = async (name: string) => {
        // The replica that received the upload keeps its messages in any case, so a second one must lead too.
        await assertLeaderIsComplete(name);
        await withClient(site.url(), (nc) => moveLeader(nc, 'STREAM', name));
        await assertLeaderIsComplete(name);
        return await drainConsumer(site.url(), name, 'worker');
      };
      for (const received of await Promise.all(names.map(receive))) assert.deepEqual(received, backlog);
    }

    it('keeps its new messages if all servers crash after its restore, even if it was drained during the restore', async () => {
      // The loss is a race, which a server with a single stream wins.
      const drained = ['A', 'B', 'C', 'D', 'E'];
      const names = [...drained, 'ORDERS'];
      await backUpStreams(names, drained);
      const { reached, ended } = site.startHeld(['restore', '--replicas', '3'], (step) =>
        step === 'before the replication' ? drainBacklog(site.url(), 'ORDERS', 'worker', backlog.length) : undefined,
      );
      const { code, out, log } = await ended;
      assert.equal(code, 0, out + log);
      assert.ok(reached.has('before the replication'), 'the stream was not scaled up');
      assert.equal((await site.readInfo()).state.messages, 0, 'ORDERS was not drained');
      await assertCrashKeepsNewMessages(names);
    });

    it('is repaired with one replica first under a worker that declares its consumer at every step', async () => {
      await site.createBacklog({ retention: RetentionPolicy.Interest }, { deliver_policy: DeliverPolicy.All });
      await drainConsumer(site.url(), 'ORDERS', 'worker');
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'ORDERS');
      const app = await site.startApplication('declares its consumer again');
      const { reached, ended } = site.startHeld(['repair', '--stream', 'ORDERS'], () => app.interfere());
      const { code, out, log } = await ended;
      assert.equal(code, 0, out + log);
      assert.ok(reached.has('before the replication'), 'the stream was not scaled up');
      await app.work(5);
      assert.deepEqual(await app.listUndelivered(), []);
      await site.assertOpen();
    });
  });
