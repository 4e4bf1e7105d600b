import assert from 'node:assert/strict';
import type { NatsConnection } from 'nats';
import { assessConsumerRestore } from '../../../src/engine';
import { withApi } from '../../../src/engine/jobs/server/withApi';
import { recreateConsumers } from '../../../src/engine/jobs/restore/upload/recreateConsumers';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { runConsumerRun } from '../../support/engine/consumerRun';
import { backupRequest, createContext, plainSettings, runBackup } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer } from '../../support/servers/natsServer';
import { connectTestClient } from '../../support/servers/testClient';
import { natsServerVersions } from '../../support/servers/tools';
import {
  consume,
  createConsumer,
  createNumberedStream,
  deleteConsumer,
  publishNumbered,
  range,
  readConsumer,
  requestApi,
  startWaitingClient,
} from '../../support/streams/consumerClients';

const consumers = { pull: {}, push: { deliver_subject: 'deliveries', max_ack_pending: 40 } };

for (const version of natsServerVersions.filter((each) => !each.startsWith('2.9.'))) {
  describe(`restoring consumers with connected clients on nats-server ${version}`, () => {
    const folder = useTempDir();
    const cleanUp = useCleanUp();
    const connect = async (url: string) => cleanUp(await connectTestClient({ servers: url }), (nc) => nc.close());
    const restore = (url: string) =>
      runConsumerRun(
        { settings: plainSettings(url), stream: 'S', consumers: ['*'], contextFolder: folder('test') },
        createContext(),
      );

    async function backUpConsumers(url: string, replicas: number): Promise<string> {
      await createNumberedStream(url, 'S', 40, { num_replicas: replicas });
      for (const [name, config] of Object.entries(consumers)) {
        await createConsumer(url, 'S', name, config);
        await consume(url, 'S', name, 40);
      }
      await publishNumbered(url, 'S', 20);
      return (await runBackup(backupRequest(plainSettings(url), folder()))).result.directory!;
    }

    async function startClients(nc: NatsConnection) {
      const clients = [
        await startWaitingClient(nc, 'S', 'pull'),
        await startWaitingClient(nc, 'S', 'push', 'deliveries'),
      ];
      return clients.map((client) => cleanUp(client, () => Promise.resolve(client.stop())));
    }

    for (const request of ['RESET', 'PAUSE']) {
      it(`delivers nothing early if the leaders of three replicas step down during the ${request} request`, async () => {
        const { url } = cleanUp(await startCluster({ version }), (cluster) => cluster.stop());
        await backUpConsumers(url, 3);
        for (const name of Object.keys(consumers)) await deleteConsumer(url, 'S', name);
        const nc = await connect(url);
        const clients = await startClients(nc);
        const stepDowns = Object.keys(consumers).map(async (name) => {
          await nc.subscribe(`$JS.API.CONSUMER.${request}.S.${name}`, { max: 1 })[Symbol.asyncIterator]().next();
          await requestApi(nc, `CONSUMER.LEADER.STEPDOWN.S.${name}`);
        });
        await nc.flush();
        const result = await restore(url);
        assert.equal(assessConsumerRestore(result).status, 'ok', JSON.stringify(result));
        await Promise.all(stepDowns);
        for (const client of clients) {
          await client.waitFor(60);
          assert.deepEqual(client.received, range(41, 60));
        }
        for (const [name, config] of Object.entries(consumers)) await createConsumer(url, 'S', name, config);
      });
    }

    it('rewinds a consumer whose leader is killed after the plan', async () => {
      const cluster = cleanUp(await startCluster({ version }), (each) => each.stop());
      await backUpConsumers(cluster.url, 3);
      await consume(cluster.url, 'S', 'pull', 15);
      const leader = Number((await readConsumer(cluster.url, 'S', 'pull')).cluster?.leader?.slice(1)) - 1;
      const { url } = cluster.servers[(leader + 1) % 3]!;
      const run = { settings: plainSettings(url), stream: 'S', consumers: ['pull'], contextFolder: folder('test') };
      const result = await runConsumerRun(run, createContext(), () =>
        Promise.resolve(cluster.servers[leader]!.signal('SIGKILL')),
      );
      assert.equal(assessConsumerRestore(result).status, 'ok', JSON.stringify(result));
      assert.deepEqual(await eventually(() => consume(url, 'S', 'pull', 1)), [41]);
    });

    it('holds the consumers that a stream restore recreates from the manifest until they are in position', async () => {
      const { url } = cleanUp(await startNatsServer({ version }), (server) => server.stop());
      await backUpConsumers(url, 1);
      const missing = await withApi({ settings: plainSettings(url) }, createContext().signal, (api) =>
        api.listConsumers('S'),
      );
      for (const name of Object.keys(consumers)) await deleteConsumer(url, 'S', name);
      const clients = await startClients(await connect(url));
      await withApi({ settings: plainSettings(url) }, createContext().signal, (api) =>
        recreateConsumers(api, { name: 'S' }, missing),
      );
      for (const client of clients) {
        await client.waitFor(60);
        assert.deepEqual(client.received, range(41, 60));
      }
      for (const [name, config] of Object.entries(consumers)) await createConsumer(url, 'S', name, config);
    });

    it('creates no consumer that it may not resume, and a stream restore still recreates them', async () => {
      const config = `authorization { users: [{ user: admin }, { user: narrow, permissions: { publish: { deny: "$JS.API.CONSUMER.PAUSE.>" } } }] }\nno_auth_user: admin`;
      const { url } = cleanUp(await startNatsServer({ version, config }), (server) => server.stop());
      await backUpConsumers(url, 1);
      const settings = { ...plainSettings(url), credentials: { user: 'narrow' } };
      const missing = await withApi({ settings }, createContext().signal, (api) => api.listConsumers('S'));
      for (const name of Object.keys(consumers)) await deleteConsumer(url, 'S', name);
      const run = { settings, stream: 'S', consumers: ['pull'], contextFolder: folder('test') };
      await assert.rejects(runConsumerRun(run, createContext()), /Nothing was changed.*CONSUMER\.PAUSE\.S\.\*/);
      await withApi({ settings }, createContext().signal, (api) => recreateConsumers(api, { name: 'S' }, missing));
      for (const name of Object.keys(consumers)) assert.deepEqual(await consume(url, 'S', name, 1), [41]);
    });
  });
}
