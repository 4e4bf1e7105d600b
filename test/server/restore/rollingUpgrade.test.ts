import assert from 'node:assert/strict';
import { listPrintedCommands, useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { eventually } from '../../support/eventually';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import type { NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions, newestV1Version } from '../../support/servers/tools';
import {
  consume,
  createConsumer,
  createNumberedStream,
  publishNumbered,
  range,
  readConsumer,
} from '../../support/streams/consumerClients';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const users = `authorization { users: [
  { user: admin, password: secret },
  { user: restricted, password: secret, permissions: { publish: { deny: ["$JS.API.CONSUMER.DURABLE.CREATE.>"] } } }
] }
no_auth_user: admin`;

describe('a stream on upgraded servers, while an older server leads the metadata', () => {
  const tool = useConfigurationTool();
  let cluster: Cluster;
  let upgraded: NatsServer[];
  let url: string;
  const readRetention = async () => (await withClient(url, (_, jsm) => jsm.streams.info('ORDERS'))).config.retention;

  beforeEach(async () => {
    const config = (server: string) => `server_tags: [${server.startsWith('new') ? 'new' : 'old'}]\n${users}`;
    cluster = await startCluster({ version: newestV1Version, config });
    ({ url } = cluster);
    upgraded = [];
    tool.select(url);
  });
  afterEach(async () => {
    for (const server of upgraded) await server.stop();
    await cluster.stop();
  });

  async function backUpOrders(retention: string, replicas = 1): Promise<void> {
    for (const number of range(1, replicas))
      upgraded.push(await cluster.addServer(`new${number}`, natsServerVersions.at(-1)));
    const config = { retention, num_replicas: replicas, placement: { tags: ['new'] } };
    await eventually(() => createNumberedStream(url, 'ORDERS', 0, config));
    for (const name of ['billing', 'audit']) await createConsumer(url, 'ORDERS', name);
    await publishNumbered(url, 'ORDERS', 100);
    await consume(url, 'ORDERS', 'billing', 40);
    await consume(url, 'ORDERS', 'audit', 30);
    await tool.run(0, 'backup');
  }

  async function assertPositionsAfterRestart(): Promise<void> {
    for (const server of upgraded) await server.end();
    upgraded = await Promise.all(upgraded.map((server) => server.restart()));
    for (const name of ['billing', 'audit'])
      await eventually(async () => assert.ok((await readConsumer(url, 'ORDERS', name)).cluster?.leader));
    assert.deepEqual(await consume(url, 'ORDERS', 'billing', 60), range(41, 100));
    assert.deepEqual(await consume(url, 'ORDERS', 'audit', 70), range(31, 100));
  }

  for (const [retention, replicas, existing] of [
    ['interest', 1, 'replace'],
    ['limits', 1, 'fail'],
    ['interest', 3, 'replace'],
  ] as const)
    it(`keeps its consumers if an R${replicas} stream with ${retention} retention is ${existing === 'fail' ? 'restored' : 'replaced'}`, async () => {
      await backUpOrders(retention, replicas);
      if (existing === 'fail') await deleteStream(url, 'ORDERS');

      await tool.run(0, 'restore', '--existing', existing, '--yes', '--confirm', 'ORDERS');

      await assertPositionsAfterRestart();
      assert.equal(await readRetention(), retention);
    });

  it('keeps its messages until the consumers are declared, if the user may not do that', async () => {
    await backUpOrders('interest');
    await deleteStream(url, 'ORDERS');

    const { out } = await tool.run(3, 'restore', '--yes', '--user', 'restricted', '--password', 'secret');

    assert.match(out, /The meta leader is older than the server of ORDERS/);
    assert.equal(await readRetention(), 'limits');
    const [declare, finish] = listPrintedCommands(out).map(
      (line) => `${line.replace(/ --user .*/, '')} --yes --confirm ORDERS`,
    );
    await assert.rejects(tool.runInShell(declare!), { stdout: /--resolve finish/ });
    await tool.runInShell(finish!);
    await assertPositionsAfterRestart();
    assert.equal(await readRetention(), 'interest');
  });
});
