import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { AckPolicy, StorageType } from 'nats';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { takeSnapshot } from '../../../src/engine/nats/stream/snapshot';
import { InMemoryArchiveSink } from '../../../src/engine/transfer/backup/backupReceiver';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { withNatsServer } from '../../support/servers/natsServer';
import { readStream, withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';
import { natsServerVersions } from '../../support/servers/tools';

/** Number of streams by server version. On the newest server, the stream list spans more than one page. */
const streamCountsByVersion = new Map([
  [natsServerVersions[0], 100],
  [natsServerVersions[1], 110],
  [natsServerVersions.at(-1), 320],
]);

describe('many small streams in one account', () => {
  const folder = useTempDir();

  for (const [version, count] of streamCountsByVersion) {
    if (version === undefined) continue;
    it(`are all backed up and restored (${count} streams on nats-server ${version})`, async () => {
      const names = Array.from({ length: count }, (_, index) => `S${String(index).padStart(3, '0')}`);
      const set = await withNatsServer({ version }, async (server) => {
        await createStreams(server.url, names);
        const run = await runBackup(backupRequest(plainSettings(server.url), folder('backups'), { parallel: 4 }));
        const failed = run.result.streams.filter(({ outcome, verified }) => outcome !== 'backedUp' || !verified);
        assert.deepEqual(failed, []);
        assert.deepEqual(
          run.result.streams.map(({ name, messages }) => [name, messages]),
          names.map((name, index) => [name, messageCountOf(index)]),
        );
        return run.result.directory ?? '';
      });
      const manifest = await readManifest(set);
      assert.deepEqual(
        manifest.streams.map(({ name, folder: streamFolder, consumers }) => [name, streamFolder, consumers]),
        names.map((name, index) => [name, name, consumerCountOf(index)]),
      );
      assert.deepEqual(readdirSync(`${set}/data`).sort(), names);

      await withNatsServer({ version }, async (server) => {
        const request = restoreRequest(plainSettings(server.url), set, { parallel: 4 });
        const { plan, result } = await runRestore(request);
        assert.deepEqual(
          plan.streams.map(({ name }) => name),
          names,
        );
        const failedRestores = result.streams.filter(
          (each) => each.outcome !== 'restored' || each.differences.length > 0,
        );
        // Include the end of the server log, which shows the cause if the server crashed.
        assert.equal(
          failedRestores.length,
          0,
          `${JSON.stringify(failedRestores.slice(0, 3))}\n${server.log().slice(-2000)}`,
        );
        assert.deepEqual(
          result.streams.map(({ name, actual }) => [name, actual?.messages, actual?.consumers]),
          names.map((name, index) => [name, messageCountOf(index), consumerCountOf(index)]),
        );
        const accountInfo = await withClient(server.url, (_, jsm) => jsm.getAccountInfo());
        assert.equal(accountInfo.streams, count);
        const { messages } = await readStream(server.url, names.at(-1) ?? '');
        assert.deepEqual(
          messages.map(({ body }) => Buffer.from(body, 'base64').toString()),
          Array.from({ length: messageCountOf(count - 1) }, (_, id) => `body ${id} of ${names.at(-1)}`),
        );
      });
    });
  }

  it('have their archives garbage-collected while the shared connection is still open', async () => {
    const version = natsServerVersions.at(-1) ?? '';
    await withNatsServer({ version }, async ({ url }) => {
      await createStreams(url, ['ONE']);
      const connection = await connectServer(plainSettings(url), { purpose: 'transfer' });
      const request = {
        stream: 'ONE',
        noConsumers: false,
        checkMessages: false,
        chunkSize: 1024,
        idleTimeoutMs: 10_000,
      };
      const receiveArchive = async () => {
        const archive = new InMemoryArchiveSink('ONE', () => undefined);
        await takeSnapshot(connection, serverRules(version), request, archive);
        assert.ok(archive.bytes > 0);
        return new WeakRef(archive);
      };
      const received = await receiveArchive();
      await eventually(() => {
        collectGarbage();
        // Avoid `assert.equal`: its error would hold a reference to the archive and prevent garbage collection.
        assert.ok(received.deref() === undefined);
      });
      await connection.close();
    });
  });

  it('are backed up together with a stream whose consumers make its archive large', async () => {
    await withNatsServer({ version: natsServerVersions[1] ?? '' }, async ({ url }) => {
      await createStreams(url, ['FIRST', 'LARGE', 'LAST']);
      await withClient(url, async (_, jsm) => {
        for (let id = 0; id < 30; id += 1) {
          const metadata = { text: randomBytes(50_000).toString('hex') };
          await jsm.consumers.add('LARGE', { durable_name: `LARGE${id}`, ack_policy: AckPolicy.Explicit, metadata });
        }
      });
      const { result } = await runBackup(backupRequest(plainSettings(url), folder('large')));
      assert.deepEqual(
        result.streams.map(({ name, compared, missingConsumers }) => [name, compared, missingConsumers]),
        ['FIRST', 'LARGE', 'LAST'].map((name) => [name, 'equal', []]),
      );
      assert.ok((result.streams[1]?.archiveBytes ?? 0) > 1024 * 1024);
    });
  });
});

function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
}

/** Returns the message count for the stream at `index`. Every eleventh stream is empty. */
function messageCountOf(index: number): number {
  return index % 11;
}

/** Returns the consumer count for the stream at `index`: one for every eighth stream, two for every sixteenth. */
function consumerCountOf(index: number): number {
  return index % 16 === 0 ? 2 : index % 8 === 0 ? 1 : 0;
}

async function createStreams(url: string, names: string[]): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    await inParallel(names, 8, async (name, index) => {
      await jsm.streams.add({ name, subjects: [`${name}.*`], storage: StorageType.File });
      for (let id = 0; id < messageCountOf(index); id += 1) {
        await nc.jetstream().publish(`${name}.${id % 3}`, `body ${id} of ${name}`);
      }
      for (let id = 0; id < consumerCountOf(index); id += 1) {
        await jsm.consumers.add(name, { durable_name: `C${id}`, ack_policy: AckPolicy.Explicit });
      }
    });
  });
}
