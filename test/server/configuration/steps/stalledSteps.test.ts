import assert from 'node:assert/strict';
import type { NatsConnection, StreamInfo } from 'nats';
import { findPrintedCommand, useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { newestVersion } from '../../../support/servers/tools';
import { eventually } from '../../../support/eventually';
import { connectTestClient } from '../../../support/servers/testClient';
import { requestApi } from '../../../support/streams/consumerClients';

describe('steps that stall on a server which the plan did not know to be down', () => {
  const tool = useConfigurationTool();
  let cluster: Cluster;
  let client: NatsConnection;
  before(async () => {
    cluster = await startCluster({ version: newestVersion, config: (name) => `server_tags: [${name}, all]` });
    client = await connectTestClient({ servers: cluster.url });
  });
  after(async () => {
    await client.close();
    await cluster.stop();
  });

  it('name that server, and can be undone without it after either run', async () => {
    const names = ['MOVED', 'SCALED'];
    const write = (changes: Record<string, object> = {}) => {
      for (const name of names) {
        const stream = { name, retention: 'interest', max_msgs: 100, placement: { tags: ['n1'] }, ...changes[name] };
        tool.write({
          [`stream_${name}.json`]: stream,
          [`stream_${name}_consumer_C.json`]: { durable_name: 'C', ack_policy: 'explicit' },
        });
      }
    };
    const confirm = names.flatMap((name) => ['--confirm', name]);
    tool.select(cluster.url);
    write();
    await tool.apply(0);
    for (const name of names) await client.jetstream().publish(name);
    cluster.servers[2]?.signal('SIGKILL');
    write({ MOVED: { placement: { tags: ['n3'] } }, SCALED: { num_replicas: 3, placement: undefined } });
    await eventually(() => requestApi(client, 'STREAM.NAMES'));
    const { out, log } = await tool.run(3, 'apply', 'nats', '--update-streams', '--yes', ...confirm);
    assert.match(out + log, /SCALED rejects its publishers.*if they are down: n3/);
    assert.match(out + log, /MOVED rejects its publishers.*if they are down: n3.*CANCEL_MOVE\.MOVED/);
    assert.match(findPrintedCommand(out), /apply \S+undo/);
    const second = await tool.run(3, 'apply', 'nats', '--update-streams', '--yes', ...confirm);
    assert.match(second.out + second.log, /SCALED rejects its publishers until you undo/);
    await requestApi(client, 'STREAM.CANCEL_MOVE.MOVED');
    await tool.runInShell(`${findPrintedCommand(second.out)} --yes ${confirm.join(' ')}`);
    write();
    await tool.run(0, 'drift', 'nats');
    for (const name of names)
      assert.equal((await requestApi<StreamInfo>(client, `STREAM.INFO.${name}`)).state.messages, 1);
  });
});
