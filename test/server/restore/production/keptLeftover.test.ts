import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { RetentionPolicy } from 'nats';
import { findPrintedCommand, useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { eventually } from '../../../support/eventually';
import { startCluster } from '../../../support/servers/cluster';
import { startRelay } from '../../../support/servers/network/relay';
import { natsServerVersions } from '../../../support/servers/tools';
import { createBigStream } from '../../../support/streams/bigStream';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const config = `authorization { users = [
  { user: admin, password: secret }
  { user: nodelete, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.DELETE.>" } } }
] }
no_auth_user: admin`;

describe('a failed restore of one replica into a cluster, whose leftover may not be deleted', () => {
  const cleanUp = useCleanUp();
  const tool = useConfigurationTool();

  it('prints the command with which an administrator completes it', async () => {
    const { url } = cleanUp(await startCluster({ version: natsServerVersions.at(-1)!, config }), (each) => each.stop());
    const relay = cleanUp(await startRelay({ target: new URL(url).host, bytesPerSecond: 4e6 }), (each) => each.cut());
    const readState = () => withClient(url, async (_, jsm) => (await jsm.streams.info('BIG')).state);
    await createBigStream(url, { name: 'BIG', megabytes: 8 });
    const { messages } = await readState();
    tool.select(url);
    await tool.run(0, 'backup');
    await deleteStream(url, 'BIG');

    tool.select(relay.url.replace('//', '//nodelete:secret@'));
    void relay.waitForBytes(3e6).then(() => relay.dropConnections());
    const { out, log } = await tool.run(1, 'restore', '--yes');
    tool.select(url);
    await tool.runInShell(`${findPrintedCommand(out + log)} --yes --confirm BIG`);
    assert.equal((await readState()).messages, messages);
  });
});

describe('a restore of a replicated mirror of a work queue, whose link drops', () => {
  const cleanUp = useCleanUp();
  const tool = useConfigurationTool();

  it('blames no earlier files, and prints the command that completes it', async () => {
    const { url } = cleanUp(await startCluster({ version: natsServerVersions.at(-1)! }), (each) => each.stop());
    const relay = cleanUp(await startRelay({ target: new URL(url).host, bytesPerSecond: 4e6 }), (each) => each.cut());
    await withClient(url, async (nc, jsm) => {
      const publish = async (count: number) => {
        for (let sent = 0; sent < count; sent += 1) await nc.jetstream().publish('JOBS', randomBytes(32_000));
      };
      await jsm.streams.add({ name: 'JOBS', retention: RetentionPolicy.Workqueue });
      await jsm.streams.add({ name: 'MIRROR', mirror: { name: 'JOBS' }, num_replicas: 3 });
      await publish(250);
      await eventually(async () => assert.equal((await jsm.streams.info('MIRROR')).state.messages, 250));
      tool.select(url);
      await tool.run(0, 'backup', '--stream', 'MIRROR');
      await deleteStream(url, 'MIRROR');
      await publish(5);

      tool.select(relay.url);
      void relay.waitForBytes(3e6).then(() => relay.dropConnections());
      const { out, log } = await tool.run(1, 'restore', '--yes');
      assert.doesNotMatch(out + log, /still had files/);
      tool.select(url);
      const plan = await tool.runInShell(`${findPrintedCommand(out + log)} --dry-run`);
      assert.match(plan, /replace MIRROR: 250 messages[^]*up to 5 messages that are newer than the backup/);
    });
  });
});
