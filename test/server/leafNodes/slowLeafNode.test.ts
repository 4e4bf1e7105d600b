import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, runBackup } from '../../support/engine/engineRun';
import { acrossLeafNode, type LeafRoute } from '../../support/servers/acrossLeafNode';
import { newestV1Version, newestVersion } from '../../support/servers/tools';

const messageCount = 140;

for (const version of [newestV1Version, newestVersion]) {
  describe(`the backup of a large stream across a leaf node connection on nats-server ${version}`, () => {
    const folder = useTempDir();

    async function backUpAcross(route: Pick<LeafRoute, 'network' | 'hubConfig'>): Promise<string> {
      let log = '';
      await acrossLeafNode({ version, streamsOn: 'hub', ...route }, async ({ settings, nc, jsm }) => {
        await jsm.streams.add({ name: 'BIG' });
        for (let id = 0; id < messageCount; id += 1) await nc.jetstream().publish('BIG', randomBytes(100_000));
        const { result, messages } = await runBackup(backupRequest(settings, folder()));
        const [stream] = result.streams;
        assert.deepEqual([stream?.outcome, stream?.messages, stream?.error], ['backedUp', messageCount, undefined]);
        log = messages.join('\n');
      });
      return log;
    }

    it('does not exceed the write_deadline of a slow connection', async () => {
      await backUpAcross({ network: { bytesPerSecond: 1_000_000 }, hubConfig: 'write_deadline: "3s"' });
    });

    it('restarts with a larger window if only the latency limits it', async () => {
      assert.match(
        await backUpAcross({ network: { latencyMs: 75 } }),
        /Restarting the backup of stream BIG with a larger window/,
      );
    });
  });
}
