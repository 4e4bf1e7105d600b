import assert from 'node:assert/strict';
import { findPrintedCommand, useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../../support/disk/cleanUp';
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
