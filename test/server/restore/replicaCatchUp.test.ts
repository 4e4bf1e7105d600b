import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { streamFolderOf } from '../../support/servers/streamFolderOf';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const messageCount = 100;
const messageBytes = 50_000;
/** A leader reports a replica as current once it has sent the last window (`runCatchup`), so that much can still be in flight. */
const maxCatchUpBytes = 4 * messageBytes;

function readStoredBytes(store: string): number {
  const folder = join(streamFolderOf(store, 'ORDERS'), 'msgs');
  const blocks = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith('.blk')) : [];
  return blocks.reduce((sum, name) => sum + statSync(join(folder, name)).size, 0);
}

for (const version of natsServerVersions)
  describe(`a plain restore to a cluster of nats-server ${version} with slow routes @versions`, () => {
    const tool = useTool();
    const cleanUp = useCleanUp();

    it('waits for the catch-up of a replica that the quorum needs', async () => {
      const origin = cleanUp(await startNatsServer({ version }), (each) => each.stop());
      await withClient(origin.url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'ORDERS' });
        for (let index = 0; index < messageCount; index += 1)
          await nc.jetstream().publish('ORDERS', randomBytes(messageBytes));
      });
      const location = ['--name', 'test', '--directory', tool.folder('sets')];
      await tool.run(0, 'backup', '--server', origin.url, ...location);
      const routeVia = async (target: string) =>
        new URL(cleanUp(await startRelay({ target, bytesPerSecond: 2_500_000 }), (each) => each.cut()).url).host;
      const { url, servers } = cleanUp(await startCluster({ version, size: 2, routeVia, maxCatchUpBytes }), (each) =>
        each.stop(),
      );

      await tool.run(0, 'restore', '--server', url, ...location, '--replicas', '2', '--yes');

      const sizes = servers.map(({ storeDirectory }) => readStoredBytes(storeDirectory));
      assert.ok(Math.min(...sizes) >= messageCount * messageBytes - 2 * maxCatchUpBytes, String(sizes));
    });
  });
