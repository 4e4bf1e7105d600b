import assert from 'node:assert/strict';
import type { ConsumerInfo, NatsConnection, StreamInfo } from 'nats';
import { findPrintedCommand, useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { eventually } from '../../../support/eventually';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { connectTestClient } from '../../../support/servers/testClient';
import { natsServerVersions } from '../../../support/servers/tools';
import { requestApi } from '../../../support/streams/consumerClients';

const left = { tags: ['left'] };
const right = { tags: ['right'] };

for (const version of natsServerVersions.slice(-2)) {
  describe(`a replicated stream with discarded messages in its log, on nats-server ${version} @versions`, () => {
    const tool = useConfigurationTool();
    let cluster: Cluster;
    let client: NatsConnection;
    let count = 0;
    let name: string;
    before(async () => {
      cluster = await startCluster({
        version,
        size: 4,
        config: (server) => `server_tags: [${server < 'n3' ? 'left' : 'right'}]`,
      });
      client = await connectTestClient({ servers: cluster.url });
    });
    after(async () => {
      await client.close();
      await cluster.stop();
    });

    const write = (fields: object) =>
      tool.write({
        [`stream_${name}.json`]: {
          name,
          subjects: [`${name}.*`],
          retention: 'interest',
          num_replicas: 2,
          placement: left,
          ...fields,
        },
        [`stream_${name}_consumer_C.json`]: {
          durable_name: 'C',
          ack_policy: 'explicit',
          filter_subject: `${name}.needed`,
        },
      });
    const readStream = (body = {}) => requestApi<StreamInfo>(client, `STREAM.INFO.${name}`, body);

    /** Creates a stream with a backlog of 50, after which it has discarded 300 messages. */
    async function create(fields: object): Promise<void> {
      name = `S${(count += 1)}`;
      tool.select(cluster.url);
      write(fields);
      await tool.apply(0);
      for (const [subject, length] of [
        ['needed', 50],
        ['other', 300],
      ] as const)
        await Promise.all(Array.from({ length }, () => client.jetstream().publish(`${name}.${subject}`)));
    }

    /** Checks the replica on one of these servers. */
    async function assertBacklogOn(...servers: string[]): Promise<void> {
      await eventually(async () => {
        const { cluster: group } = await readStream();
        assert.ok(group && !('desired' in group) && group.replicas?.every(({ current }) => current));
        if (servers.includes(group?.leader ?? '')) return;
        await requestApi(client, `STREAM.LEADER.STEPDOWN.${name}`, { placement: { preferred: servers[0] } });
        assert.fail(`${group?.leader} leads`);
      });
      const { state } = await eventually(() => readStream({ subjects_filter: `${name}.needed` }));
      assert.deepEqual(state.subjects, { [`${name}.needed`]: 50 });
      await tool.run(0, 'drift', 'nats', '--stream', name);
    }

    it('does not move with a size limit, but by the printed way, which can be undone', async () => {
      await create({ max_msgs: 100 });
      write({ max_msgs: 100, placement: right });
      assert.match(await tool.apply(3), /Move it without max_msgs, and set the limit again in the next apply/);
      write({ placement: right });
      const undo = findPrintedCommand(await tool.apply(0));
      write({ max_msgs: 100, placement: right });
      await tool.apply(0);
      await assertBacklogOn('n3', 'n4');
      write({ placement: right });
      await tool.apply(0);
      await tool.runInShell(`${undo} --yes --confirm ${name}`);
      write({ max_msgs: 100 });
      await assertBacklogOn('n1', 'n2');
    });

    it('moves with a size limit by the recreation that is offered', async () => {
      await create({ max_msgs: 100 });
      write({ max_msgs: 100, placement: right });
      const recreate = findPrintedCommand(await tool.plan(3, '--directory', 'backups'));
      assert.match(recreate, /--recreate/);
      await tool.runInShell(`${recreate} --yes --confirm ${name}`);
      await assertBacklogOn('n3', 'n4');
    });

    it('keeps its backlog from two to four replicas', async () => {
      await create({});
      write({ placement: undefined, num_replicas: 4 });
      await tool.apply(0);
      await assertBacklogOn('n4', 'n3');
    });

    it('ends interest retention only after it has gained replicas', async () => {
      await create({ max_msgs: 100 });
      write({ max_msgs: 100, placement: undefined, num_replicas: 4, retention: 'limits' });
      await tool.apply(0);
      await assertBacklogOn('n3', 'n4');
    });

    it('lowers a limit only after it has moved', async () => {
      await create({ retention: 'limits' });
      await requestApi(client, `STREAM.PURGE.${name}`, { filter: `${name}.other` });
      write({ retention: 'limits', max_msgs: 100, placement: right });
      await tool.apply(0);
      await assertBacklogOn('n3', 'n4');
    });

    it('keeps an ephemeral consumer with its backlog on all replicas as it moves', async () => {
      await create({});
      const config = { name: 'E', ack_policy: 'explicit', filter_subject: `${name}.late`, inactive_threshold: 600e9 };
      await requestApi(client, `CONSUMER.CREATE.${name}.E`, { stream_name: name, config });
      for (let index = 0; index < 10; index += 1) await client.jetstream().publish(`${name}.late`);
      write({ placement: right });
      assert.match(await tool.apply(0), /Set limits retention/);
      const info = await requestApi<ConsumerInfo>(client, `CONSUMER.INFO.${name}.E`);
      assert.deepEqual([info.cluster?.replicas?.length, info.config.num_replicas], [1, 0]);
      assert.doesNotMatch(JSON.stringify(info.config), /jetstream-backup/);
      for (const server of ['n3', 'n4']) {
        await assertBacklogOn(server);
        assert.deepEqual((await readStream({ subjects_filter: `${name}.late` })).state.subjects, {
          [`${name}.late`]: 10,
        });
      }
      assert.equal(info.num_pending, 10);
    });

    it('keeps the backlog of a mirror with a size limit that gets its first replicas', async () => {
      await create({ retention: 'limits', num_replicas: 1 });
      const origin = name;
      name = `${origin}M`;
      const writeMirror = (replicas: number) => {
        write({ subjects: undefined, mirror: { name: origin }, max_msgs: 100, num_replicas: replicas });
        tool.write({
          [`stream_${name}_consumer_C.json`]: {
            durable_name: 'C',
            ack_policy: 'explicit',
            filter_subject: `${origin}.needed`,
          },
        });
      };
      writeMirror(1);
      await tool.apply(0);
      writeMirror(2);
      const publisher = setInterval(() => [1, 2, 3, 4, 5].forEach(() => client.publish(`${origin}.other`)), 100);
      assert.match(await tool.apply(0).finally(() => clearInterval(publisher)), /Lift the size limit/);
      await tool.run(0, 'drift', 'nats', '--stream', name);
      assert.equal((await requestApi<ConsumerInfo>(client, `CONSUMER.INFO.${name}.C`)).num_pending, 50);
    });
  });
}
