import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { AckPolicy } from 'nats';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { inspectSource } from '../../../src/engine/backupSet/read/inspectSource';
import { createEmptyStreamResult } from '../../../src/engine/jobs/backup/backupStreams';
import { compareWithServer } from '../../../src/engine/jobs/backup/snapshot/compareWithServer';
import { createSafetyBackup } from '../../../src/engine/jobs/safety/createSafetyBackup';
import { ServerWatch } from '../../../src/engine/jobs/server/serverWatch';
import { listBackups } from '../../../src/engine/jobs/unattended/status/listBackups';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import type { StreamBackupResult } from '../../../src/engine/results/runResults';
import { transferVerify } from '../../../src/engine/transfer/transferVerify';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { withNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { createBigStream } from '../../support/streams/bigStream';
import { withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';

const version = natsServerVersions.at(-1) ?? '';
const megabyte = 1024 * 1024;
const neverAborted = new AbortController().signal;

/** Server configuration in which only the administrator can request the info of an individual stream. */
const config = `authorization { users = [
  { user: admin, password: secret }
  { user: lister, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.INFO.>" } } }
] }`;

describe('comparison of a backup with the server state', () => {
  const folder = useTempDir();

  /** Asserts that the manifest records the same comparison fields as the result. */
  async function assertManifestMatches(
    directory: string | undefined,
    stream: StreamBackupResult | undefined,
  ): Promise<void> {
    const [entry] = (await readManifest(directory ?? '')).streams;
    for (const field of ['announced', 'compared', 'notComparedBecause', 'differsBecause', 'takenAt'] as const) {
      assert.equal(entry?.[field], stream?.[field], field);
    }
  }

  it('reports messages removed during the backup and records a consumer created during it', async () => {
    await withNatsServer({ version }, async (server) => {
      await createBigStream(server.url, { name: 'BIG', megabytes: 16 });
      const relay = await startRelay({ target: new URL(server.url).host, bytesPerSecond: 8 * megabyte });
      try {
        const purgeAndAddConsumer = () =>
          withClient(server.url, async (_, jsm) => {
            await jsm.streams.purge('BIG', { keep: 10 });
            await jsm.consumers.add('BIG', { durable_name: 'LATE', ack_policy: AckPolicy.Explicit });
          });
        const changed = relay.waitForBytes(2 * megabyte).then(purgeAndAddConsumer);
        const request = backupRequest(plainSettings(relay.url), folder(), { windowSize: megabyte });
        const { result, messages } = await runBackup(request);
        await changed;
        const [stream] = result.streams;
        assert.equal(stream?.outcome, 'backedUp', stream?.error?.message);
        assert.equal(stream.announced, 512);
        assert.ok(stream.messages < 512, `${stream.messages} were saved`);
        assert.equal(stream.compared, 'differs');
        assert.equal(
          stream.differsBecause,
          `${512 - stream.messages} were removed during the snapshot by a purge or deletion`,
        );
        assert.match(messages.join('\n'), new RegExp(`BIG: the backup contains ${stream.messages} of 512 messages`));
        await assertManifestMatches(result.directory, stream);
        const [entry] = (await readManifest(result.directory ?? '')).streams;
        const lateConsumerCount = (entry?.consumers ?? 0) + (entry?.missingConsumers.length ?? 0);
        assert.equal(
          lateConsumerCount,
          1,
          'a consumer created during the backup must be in the archive or the manifest',
        );
      } finally {
        await relay.cut();
      }
    });
  });

  it('keeps the backup as an incomplete one if the stream info cannot be requested afterward @quick', async () => {
    await withNatsServer({ version, config }, async (server) => {
      await createBigStream(server.url, { name: 'BIG', megabytes: 1, credentials: { user: 'admin', pass: 'secret' } });
      const settings = { ...plainSettings(server.url), credentials: { user: 'lister', password: 'secret' } };
      const { result, messages } = await runBackup(backupRequest(settings, folder()));
      const [stream] = result.streams;
      assert.equal(stream?.outcome, 'backedUp', stream?.error?.message);
      assert.equal(stream.verified, true);
      assert.equal(stream.compared, 'notCompared');
      assert.match(stream.notComparedBecause ?? '', /no permission to publish to "\$JS.API.STREAM.INFO.BIG"/);
      assert.match(messages.join('\n'), /BIG was backed up and verified, but not compared with the server/);
      await assertManifestMatches(result.directory, stream);
      const { sets, restorePoints = [] } = await listBackups(folder(), settings.context, ['BIG'], neverAborted);
      assert.deepEqual(
        [...sets, ...restorePoints].map(({ condition }) => condition),
        ['incomplete', 'incomplete'],
      );
    });
  });

  it('rejects a safety backup that could not be compared @quick', async () => {
    await withNatsServer({ version }, async ({ url }) => {
      await createBigStream(url, { name: 'BIG', megabytes: 1 });
      let failing: { mock: { restore(): void } } | undefined;
      const relay = await startRelay({
        target: new URL(url).host,
        hold: (bytes) => {
          if (!bytes.includes('STREAM.SNAPSHOT.BIG')) return undefined;
          failing ??= mock.method(JetStreamApi.prototype, 'findStream', () => Promise.reject(new Error('No reply.')));
          return undefined;
        },
      });
      const request = { settings: plainSettings(relay.url), safetyFolder: folder(), parallel: 1, toolVersion: 'test' };
      try {
        await assert.rejects(
          finishRun((ctx) => createSafetyBackup(request, 'BIG', 'replace', ctx)),
          /was not compared with the server/,
        );
      } finally {
        failing?.mock.restore();
        await relay.cut();
      }
    });
  });

  it('rejects a valid archive that has fewer messages than the server announced @quick', async () => {
    await withNatsServer({ version }, async ({ url }) => {
      const settings = plainSettings(url);
      await createBigStream(url, { name: 'BIG', megabytes: 1 });
      const { result } = await runBackup(backupRequest(settings, folder()));
      const source = (await inspectSource(result.directory ?? '')).streams[0];
      assert.ok(source?.archivePath !== undefined && source.state !== undefined);
      const task = { kind: 'verify', stream: 'BIG', archivePath: source.archivePath } as const;
      const { summary } = await transferVerify(task, () => undefined, neverAborted);

      const server = await ServerWatch.connect({ settings }, neverAborted);
      try {
        const api = await JetStreamApi.open(server.connection);
        const info = await api.streamInfo('BIG');
        const { config } = info;
        const compare = (messages: number) => {
          const snapshot = { summary: { ...summary, messages }, config, state: source.state ?? {} };
          return compareWithServer(
            { requestWithRetry: (send) => server.requestWithRetry(send) },
            api,
            { info, result: createEmptyStreamResult('BIG'), missingConsumers: [] },
            true,
            {
              ...snapshot,
              chunks: 1,
              seconds: 1,
              files: [],
              isFlushed: true,
              key: undefined,
            },
          );
        };
        assert.equal((await compare(summary.messages)).compared.compared, 'equal');
        await assert.rejects(compare(summary.messages - 1), { code: 'archiveMismatch' });
      } finally {
        await server.close();
      }
    });
  });
});
