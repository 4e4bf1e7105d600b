import assert from 'node:assert/strict';
import { AckPolicy, DeliverPolicy, RetentionPolicy, StorageType } from 'nats';
import { useTempDir } from '../../../support/disk/tempDir';
import { backUpAll } from '../../../support/engine/drillRun';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { useServerVersion } from '../../../support/servers/useServerVersion';
import { withClient } from '../../../support/streams/sampleStreams';

/** The last server that purges such a stream when it restores a V2 archive. */
const purgingVersion = '2.15.2';

describe('an interest stream with a consumer that starts after its last message', () => {
  useServerVersion(purgingVersion);
  const folder = useTempDir();

  const backUp = (version: string) =>
    withNatsServer({ version }, async ({ url }) => {
      await withClient(url, async (nc, jsm) => {
        const start = { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: 100 };
        await jsm.streams.add({ name: 'ODD', retention: RetentionPolicy.Interest });
        await jsm.consumers.add('ODD', { durable_name: 'ALL', ack_policy: AckPolicy.Explicit });
        await jsm.consumers.add('ODD', { durable_name: 'LATE', ack_policy: AckPolicy.Explicit, ...start });
        for (let count = 0; count < 8; count++) await nc.jetstream().publish('ODD', 'body');
      });
      return await backUpAll(url, folder());
    });
  const countMessages = (url: string) =>
    withClient(url, async (_, jsm) => (await jsm.streams.info('ODD')).state.messages);

  it(`is rejected as a V2 archive, and keeps its messages if the advice is followed on ${purgingVersion}`, async () => {
    const source = await backUp(purgingVersion);
    await withNatsServer({ version: purgingVersion }, async ({ url }) => {
      const request = restoreRequest(plainSettings(url), source);
      const { result } = await runRestore(request);
      assert.match(result.streams[0]?.error?.message ?? '', /remove all of its messages.* consumer LATE /);
      await runRestore({ ...request, overrides: { config: { retention: 'limits' } } });
      await withClient(url, async (_, jsm) => {
        await jsm.consumers.delete('ODD', 'LATE');
        const { config } = await jsm.streams.info('ODD');
        await jsm.streams.update('ODD', { ...config, retention: RetentionPolicy.Interest } as typeof config);
      });
      assert.equal(await countMessages(url), 8);
    });
  });

  for (const [origin, target] of [
    [newestV1Version, purgingVersion],
    [newestV1Version, newestVersion],
    [purgingVersion, newestVersion],
  ] as const)
    it(`keeps its messages if a backup of ${origin} is restored to ${target}`, async () => {
      const source = await backUp(origin);
      await withNatsServer({ version: target }, async ({ url }) => {
        const [restored] = (await runRestore(restoreRequest(plainSettings(url), source))).result.streams;
        assert.deepEqual([await countMessages(url), restored?.outcome, restored?.differences], [8, 'restored', []]);
      });
    });
});

describe('an unused consumer that nats-server 2.9.10 positioned before its configured start', () => {
  const folder = useTempDir();

  it('is restored at that start without a reported difference', async () => {
    const source = await withNatsServer({ version: '2.9.10' }, async ({ url }) => {
      await withClient(url, async (nc, jsm) => {
        const start = { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: 5 };
        await jsm.streams.add({ name: 'ODD', storage: StorageType.Memory });
        await nc.jetstream().publish('ODD', 'body');
        await jsm.consumers.add('ODD', { durable_name: 'LATE', ack_policy: AckPolicy.Explicit, ...start });
        for (let count = 0; count < 7; count++) await nc.jetstream().publish('ODD', 'body');
      });
      const { result } = await runBackup(backupRequest(plainSettings(url), folder(), { memoryStreams: true }));
      return result.directory ?? '';
    });
    await withNatsServer({ version: newestVersion }, async ({ url }) => {
      const [restored] = (await runRestore(restoreRequest(plainSettings(url), source))).result.streams;
      const { delivered } = await withClient(url, (_, jsm) => jsm.consumers.info('ODD', 'LATE'));
      assert.deepEqual([delivered.stream_seq, restored?.compared, restored?.differences], [4, 'equal', []]);
    });
  });
});
