import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { AckPolicy, StorageType } from 'nats';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { newestV1Version } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const megabyte = 1024 * 1024;
/**
 * Number of consumers, each with 100 KB of metadata. Their total size exceeds the snapshot data in flight, so the
 * server has not yet read the last consumer when the first ones arrive.
 */
const consumerCount = 120;

describe('a snapshot that the server aborts', () => {
  const folder = useTempDir();

  /** Backs up a stream, and deletes one of its last consumers during each of the first `abortCount` attempts. */
  function backUpWithAborts(abortCount: number) {
    return withNatsServer({ version: newestV1Version }, async ({ url }) => {
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'USED', subjects: ['used'], storage: StorageType.File });
        await nc.jetstream().publish('used', 'body');
        for (let id = 1; id <= consumerCount; id += 1) {
          const metadata = { text: randomBytes(50_000).toString('hex') };
          await jsm.consumers.add('USED', { durable_name: `C${id}`, ack_policy: AckPolicy.Explicit, metadata });
        }
      });
      const deletions: Promise<unknown>[] = [];
      const deleteDuringSnapshot = (bytes: Buffer) => {
        if (deletions.length < abortCount && bytes.includes('$JS.API.STREAM.SNAPSHOT.USED')) {
          const name = `C${consumerCount - deletions.length}`;
          const begun = relay.waitForBytes(relay.sent + relay.received + megabyte);
          deletions.push(begun.then(() => withClient(url, (_, jsm) => jsm.consumers.delete('USED', name))));
        }
        return 0;
      };
      const target = new URL(url).host;
      const relay: Relay = await startRelay({ target, bytesPerSecond: 4 * megabyte, late: deleteDuringSnapshot });
      try {
        const request = backupRequest(plainSettings(relay.url), folder(), { windowSize: megabyte });
        const { result, messages } = await runBackup(request);
        await Promise.all(deletions);
        const [stream] = result.streams;
        assert.deepEqual([stream?.outcome, stream?.error], ['backedUp', undefined]);
        return { missingConsumers: stream?.missingConsumers, log: messages.join('\n') };
      } finally {
        await relay.cut();
      }
    });
  }

  it('is retried with a notice if the cause is a deleted consumer', async () => {
    const { missingConsumers, log } = await backUpWithAborts(1);
    assert.match(log, /^Retrying the backup of stream USED, because .* store is closed/m);
    assert.deepEqual(missingConsumers, []);
  });

  it('is taken without consumers if another one is deleted during the retry', async () => {
    const { missingConsumers, log } = await backUpWithAborts(2);
    assert.match(log, /was deleted during the snapshot\. Taking a snapshot without consumers/);
    assert.equal(missingConsumers?.length, consumerCount - 2);
  });
});
