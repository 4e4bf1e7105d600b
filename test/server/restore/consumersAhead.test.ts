import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { AckPolicy, StorageType, type NatsConnection } from 'nats';
import { S2Decoder } from '../../../src/engine/archive/s2/s2Stream';
import { archiveNames, backupJsonName } from '../../../src/engine/backupSet/layout/layout';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { parseTarFiles, serializeTarFile } from '../../support/mutation/mutateTar';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { waitTimeoutMs } from '../../support/waitTimeout';
import { withNatsServer } from '../../support/servers/natsServer';
import { takeSnapshot, type RawArchive } from '../../support/servers/rawArchive';
import { withClient } from '../../support/streams/sampleStreams';
import { encodeS2 } from '../../unit/archive/makeArchive';

/**
 * Server versions under test. Snapshots of the first two save consumers after the messages, so a consumer can be ahead
 * of the stream. All three are restore targets.
 */
const oldest = '2.9.10';
const versionPairs = [
  [oldest, oldest],
  [newestV1Version, newestV1Version],
  [newestV1Version, newestVersion],
] as const;

async function publish(nc: NatsConnection, count: number): Promise<void> {
  for (let id = 0; id < count; id += 1) await nc.jetstream().publish('busy', `body ${id}`);
}

/** Fetches up to `count` messages, acknowledges those that match `shouldAck`, and returns all fetched sequences. */
async function fetchMessages(
  nc: NatsConnection,
  name: string,
  count: number,
  shouldAck: (seq: number) => boolean = () => true,
) {
  const consumer = await nc.jetstream().consumers.get('BUSY', name);
  const received: number[] = [];
  for await (const message of await consumer.fetch({ max_messages: count, expires: waitTimeoutMs })) {
    received.push(message.seq);
    if (shouldAck(message.seq)) await message.ackAck();
  }
  return received;
}

/**
 * Combines the messages of one snapshot with the consumers of a later one, to simulate a snapshot of a stream in use.
 */
function mergeSnapshots(earlier: RawArchive, later: RawArchive): RawArchive {
  const extractFiles = ({ bytes }: RawArchive) => {
    const decompressedChunks: Buffer[] = [];
    new S2Decoder((each) => decompressedChunks.push(Buffer.from(each))).write(bytes);
    return parseTarFiles(Buffer.concat(decompressedChunks));
  };
  const isConsumer = ({ path }: { path: string }) => path.startsWith('obs/');
  const mergedFiles = [
    ...extractFiles(earlier).filter((file) => !isConsumer(file)),
    ...extractFiles(later).filter(isConsumer),
  ];
  return { ...earlier, bytes: encodeS2(Buffer.concat([...mergedFiles.flatMap(serializeTarFile), Buffer.alloc(1024)])) };
}

describe('consumers that were saved after the messages', () => {
  const folder = useTempDir();

  async function createBusyStreamBackup(version: string): Promise<string> {
    const { config, state, bytes } = await withNatsServer({ version }, (server) =>
      withClient(server.url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'BUSY', subjects: ['busy'], storage: StorageType.File });
        for (const name of ['QUICK', 'SLOW']) {
          await jsm.consumers.add('BUSY', { durable_name: name, ack_policy: AckPolicy.Explicit });
        }
        await publish(nc, 20);
        await fetchMessages(nc, 'SLOW', 10, (seq) => seq !== 5);
        const earlier = await takeSnapshot(nc, 'BUSY');
        await publish(nc, 20);
        await fetchMessages(nc, 'QUICK', 30);
        await fetchMessages(nc, 'SLOW', 20, (seq) => seq < 25);
        return mergeSnapshots(earlier, await takeSnapshot(nc, 'BUSY'));
      }),
    );
    mkdirSync(folder('BUSY'));
    writeFileSync(folder('BUSY', archiveNames.v1), bytes);
    writeFileSync(folder('BUSY', backupJsonName), JSON.stringify({ config, state }));
    return folder('BUSY');
  }

  for (const [origin, target] of versionPairs) {
    it(`on nats-server ${origin} receive every message published after a restore to ${target}`, async () => {
      const source = await createBusyStreamBackup(origin);
      await withNatsServer({ version: target }, async ({ url }) => {
        const { result } = await runRestore(restoreRequest(plainSettings(url), source));
        const [stream] = result.streams;
        assert.deepEqual([stream?.outcome, stream?.compared, stream?.differences], ['restored', 'equal', []]);
        await withClient(url, async (nc, jsm) => {
          const { num_ack_pending: ackPendingCount } = await jsm.consumers.info('BUSY', 'SLOW');
          assert.equal(ackPendingCount, 1, 'only message 5 awaits an acknowledgment');
          await publish(nc, 5);
          for (const name of ['QUICK', 'SLOW'])
            assert.deepEqual(await fetchMessages(nc, name, 5), [21, 22, 23, 24, 25]);
        });
        const again = await runBackup(backupRequest(plainSettings(url), folder('again')));
        assert.equal(again.result.streams[0]?.compared, 'equal');
      });
    });
  }
});
