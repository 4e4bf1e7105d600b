import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { exportTgz } from '../../../src/engine/jobs/restore/extract/exportTgz';
import type { ExtractToStoreRequest } from '../../../src/engine/jobs/restore/extract/extractRequest';
import { extractToStore } from '../../../src/engine/jobs/restore/extract/extractToStore';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { isBackupError, type ErrorCode } from '../../../src/engine/errors';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { waitTimeoutMs } from '../../support/waitTimeout';
import { withNatsServer } from '../../support/servers/natsServer';
import { hasArchiveV2, natsServerVersions } from '../../support/servers/tools';
import {
  createSampleStreams,
  readStream,
  withClient,
  type RestorableStreamState,
} from '../../support/streams/sampleStreams';
import { writeStreamFolder } from '../../support/streams/streamFolder';

const streams = ['EVENTS', 'KV_settings', 'LIMITED', 'ORDERS'];

/**
 * Confirmation that no server is using the target data directory. Required because other tests run servers whose data
 * directories cannot be determined.
 */
const confirm = 'stopped';

async function runExtractToStore(request: Omit<ExtractToStoreRequest, 'account' | 'parallel' | 'workerFile'>) {
  const fullRequest = { account: '$G', parallel: 2, confirm, ...request };
  return (await finishRun((ctx) => extractToStore(fullRequest, ctx))).result;
}

function matchesError(code: ErrorCode, text: RegExp) {
  return (error: unknown) => isBackupError(error) && error.code === code && text.test(error.message);
}

/** Pairs of the server version that is backed up and the version that loads the files. A V2 backup suits them all. */
const versionPairs = natsServerVersions.flatMap((origin) =>
  (hasArchiveV2(origin) ? natsServerVersions : [origin]).map((version) => ({ origin, version })),
);

for (const { origin, version } of versionPairs) {
  const variant = hasArchiveV2(origin) ? `, with a backup from ${origin} @full` : '';
  const tier = origin === natsServerVersions[0] ? ' @full' : '';
  describe(`the data directory of a stopped nats-server ${version}${variant}${tier}`, () => {
    const temp = useSuiteTempDir();
    const original = new Map<string, RestorableStreamState>();
    let source = '';

    /** Starts a server on the directory and asserts that it loads the original streams. */
    async function assertLoaded(storeDirectory: string, names: readonly string[] = streams): Promise<void> {
      await withNatsServer({ version, storeDirectory }, async (server) => {
        for (const name of names) assert.deepEqual(await readStream(server.url, name), original.get(name), name);
        assert.doesNotMatch(server.log(), /\[(WRN|ERR)\].*(stream|consumer)/i);
      });
    }

    before(async () => {
      await withNatsServer({ version: origin, storeDirectory: temp('first') }, async ({ url }) => {
        await createSampleStreams(url);
        // Messages removed by a limit are recorded only in the index.
        await withClient(url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'LIMITED', subjects: ['limited.*'], max_msgs: 10 });
          for (let id = 0; id < 30; id += 1) await nc.jetstream().publish(`limited.${id % 3}`, `body ${id}`);
          await jsm.streams.update('LIMITED', { max_msgs: -1 });
        });
        // A V1 archive omits memory consumers, just as it omits consumers on other servers of a cluster.
        await withClient(url, async (nc, jsm) => {
          await jsm.consumers.add('ORDERS', { durable_name: 'MEM', ack_policy: AckPolicy.Explicit, mem_storage: true });
          const consumer = await nc.jetstream().consumers.get('ORDERS', 'MEM');
          for await (const message of await consumer.fetch({ max_messages: 10, expires: waitTimeoutMs })) {
            await message.ackAck();
          }
        });
        for (const name of streams) original.set(name, await readStream(url, name));
        source = (await runBackup(backupRequest(plainSettings(url), temp('sets')))).result.directory ?? '';
        const store = { source, storeDirectory: temp('first') };
        await assert.rejects(
          runExtractToStore(store),
          matchesError('fileAccess', /is in use by nats-server \(process \d+\)\. Stop every process that has files/),
        );
      });
    });

    it('contains every message and consumer after a backup is extracted into it @quick', async () => {
      mkdirSync(temp('store', 'jetstream'), { recursive: true });
      const result = await runExtractToStore({ source, storeDirectory: temp('store') });
      const folder = temp('store', 'jetstream', '$G', 'streams');
      assert.deepEqual(
        result.streams.map(({ outcome, error }) => [outcome, error]),
        streams.map(() => ['extracted', undefined]),
      );
      assert.deepEqual(
        [...result.directories].sort(),
        streams.map((name) => join(folder, name)),
      );
      assert.deepEqual(readdirSync(folder).sort(), streams);
      assert.equal(statSync(join(folder, 'ORDERS', 'meta.inf')).mode & 0o777, 0o600);
      assert.equal(statSync(join(folder, 'ORDERS', 'obs', 'NEW')).mode & 0o777, 0o700);
      await assertLoaded(temp('store'));
      const again = await runExtractToStore({ source, storeDirectory: temp('store'), streams: ['ORDERS'] });
      assert.match(again.streams[0]?.error?.message ?? '', /ORDERS already exists and was not replaced/);
      assert.deepEqual(readdirSync(folder).sort(), streams);
    });

    it('can be populated with "tar xzf" from an exported .tgz file, which also passes verification @quick', async () => {
      const request = { source, target: temp('files'), parallel: 2 };
      const { files } = (await finishRun((ctx) => exportTgz(request, ctx))).result;
      assert.deepEqual(
        [...files].sort(),
        streams.map((name) => temp('files', `stream_${name}.tgz`)),
      );
      for (const name of streams) {
        const folder = temp('extracted', 'jetstream', '$G', 'streams', name);
        mkdirSync(folder, { recursive: true });
        execFileSync('tar', ['xzf', temp('files', `stream_${name}.tgz`), '-C', folder]);
      }
      await assertLoaded(temp('extracted'));
      const verified = await finishRun((ctx) => verifyBackup({ source: temp('files'), parallel: 2 }, ctx));
      assert.deepEqual(
        verified.result.archives.flatMap(({ problems }) => problems),
        [],
      );
      assert.equal(verified.result.archives.length, streams.length);
      const second = (await finishRun((ctx) => exportTgz({ ...request, streams: ['ORDERS'] }, ctx))).result;
      assert.match(second.streams[0]?.error?.message ?? '', /stream_ORDERS\.tgz already exists/);
    });

    it('receives a clustered stream and its consumers with a single replica', async () => {
      const config = { name: 'R3', subjects: ['r3'], storage: 'file', retention: 'limits', num_replicas: 3 };
      const consumer = { durable_name: 'C', ack_policy: 'explicit', deliver_policy: 'all', num_replicas: 3 };
      const consumers = [{ name: 'C', config: consumer }];
      const r3 = await writeStreamFolder(temp('R3'), { format: 'v1', config, subjects: ['r3', 'r3'], consumers });
      mkdirSync(temp('alone', 'jetstream'), { recursive: true });
      const {
        streams: [extractedStream],
      } = await runExtractToStore({ source: r3, storeDirectory: temp('alone') });
      assert.match(extractedStream?.warnings.join() ?? '', /had 3 replicas and now has one/);
      await withNatsServer({ version, storeDirectory: temp('alone') }, async ({ url }) => {
        const { messages, consumers: loadedConsumers } = await readStream(url, 'R3');
        assert.deepEqual([messages.length, loadedConsumers.map(({ name }) => name)], [2, ['C']]);
      });
    });

    it('is left unchanged if it belongs to a clustered server or to other accounts @quick', async () => {
      const config =
        'server_name: a\ncluster { name: c, listen: "127.0.0.1:-1", routes: ["nats-route://127.0.0.1:1"] }';
      await withNatsServer({ version, storeDirectory: temp('cluster'), config }, () => Promise.resolve());
      const clustered = { source, storeDirectory: temp('cluster') };
      await assert.rejects(
        runExtractToStore(clustered),
        matchesError('notSupported', /data directory of a clustered server/),
      );
      const otherAccountRequest = { source, storeDirectory: temp('first'), account: 'APP' };
      await assert.rejects(
        runExtractToStore(otherAccountRequest),
        matchesError('invalidOption', /has no folder for account APP, only for \$G/),
      );
      const nonStoreRequest = { source, storeDirectory: temp('sets') };
      await assert.rejects(
        runExtractToStore(nonStoreRequest),
        matchesError('invalidOption', /is not a nats-server data directory/),
      );
      assert.equal(existsSync(temp('cluster', 'jetstream', '$G', 'streams', 'ORDERS')), false);
    });
  });
}
