import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { withNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('many small streams over a slow network', () => {
  const folder = useTempDir();

  it('are requested no faster than they arrive, so that the server does not drop a slow consumer', async () => {
    const count = 32;
    const size = 240_000;
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async ({ url }) => {
      await createStreams(url, count, size);
      const relay = await startRelay({ target: new URL(url).host, bytesPerSecond: 1_000_000 });
      const outstandingByteCounts: number[] = [];
      await withClient(url, async (nc) => {
        const callback = () =>
          void outstandingByteCounts.push((outstandingByteCounts.length + 1) * size - relay.received);
        nc.subscribe('$JS.API.STREAM.SNAPSHOT.*', { callback });
        await nc.flush();
        const { result } = await runBackup(backupRequest(plainSettings(relay.url), folder('backups')));
        assert.equal(result.streams.filter(({ outcome }) => outcome === 'backedUp').length, count);
        await nc.flush();
      }).finally(() => relay.cut());
      assert.ok(outstandingByteCounts.length >= count);
      assert.ok(
        Math.max(...outstandingByteCounts) < 3_000_000,
        `${Math.max(...outstandingByteCounts)} bytes were requested but not yet received`,
      );
    });
  });

  it("are restored concurrently without hitting the server's timeout", async () => {
    // Newer standalone servers restore only one stream at a time.
    const version = natsServerVersions[0] ?? '';
    const set = await withNatsServer({ version }, async ({ url }) => {
      await createStreams(url, 26, 40_000);
      return (await runBackup(backupRequest(plainSettings(url), folder('set')))).result.directory ?? '';
    });
    await withNatsServer({ version }, async ({ url }) => {
      const relay = await startRelay({ target: new URL(url).host, bytesPerSecond: 140_000 });
      const { result } = await runRestore(restoreRequest(plainSettings(relay.url), set)).finally(() => relay.cut());
      assert.deepEqual(
        result.streams.flatMap(({ compared, error }) => (compared === 'equal' ? [] : [error?.message])),
        [],
      );
    });
  });
});

/** Creates `count` streams, each with one incompressible message. */
async function createStreams(url: string, count: number, size: number): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    for (let id = 0; id < count; id += 1) {
      await jsm.streams.add({ name: `S${id}` });
      await nc.jetstream().publish(`S${id}`, randomBytes(size));
    }
  });
}
