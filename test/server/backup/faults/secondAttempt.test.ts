import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { AckPolicy, StorageType } from 'nats';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { withClient } from '../../../support/streams/sampleStreams';

const megabyte = 1024 * 1024;
/**
 * Number of consumers, each with 100 KB of metadata. Their total size exceeds the snapshot data in flight, so the
 * server has not yet read the last consumer when the first ones arrive.
 */
const consumerCount = 120;

describe('a snapshot that the server aborts', () => {
  const folder = useTempDir();

  it('is retried with a notice if the cause is a deleted consumer', async () => {
    await withNatsServer({ version: '2.14.9' }, async ({ url }) => {
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'USED', subjects: ['used'], storage: StorageType.File });
        await nc.jetstream().publish('used', 'body');
        for (let id = 1; id <= consumerCount; id += 1) {
          const metadata = { text: randomBytes(50_000).toString('hex') };
          await jsm.consumers.add('USED', { durable_name: `C${id}`, ack_policy: AckPolicy.Explicit, metadata });
        }
      });
      const relay = await startRelay({ target: new URL(url).host, bytesPerSecond: 4 * megabyte });
      try {
        // The backup lists the consumers, including their metadata, before it starts the snapshot.
        const listingBytes = consumerCount * 100_000;
        const deleted = relay.waitForBytes(listingBytes + megabyte).then(() =>
          withClient(url, async (_, jsm) => {
            await jsm.consumers.delete('USED', `C${consumerCount}`);
          }),
        );
        const request = backupRequest(plainSettings(relay.url), folder(), { windowSize: megabyte });
        const { result, messages } = await runBackup(request);
        await deleted;
        const [stream] = result.streams;
        assert.equal(stream?.outcome, 'backedUp', stream?.error?.message);
        assert.match(messages.join('\n'), /^Retrying the backup of stream USED, because .* store is closed/m);
        assert.deepEqual(stream.missingConsumers, []);
      } finally {
        await relay.cut();
      }
    });
  });
});
