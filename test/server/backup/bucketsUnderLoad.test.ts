import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { waitTimeoutMs } from '../../support/waitTimeout';
import { eachServer } from '../../support/servers/eachServer';
import { withNatsServer } from '../../support/servers/natsServer';
import { withClient } from '../../support/streams/sampleStreams';

const backupCount = Number(process.env['JETSTREAM_TEST_BUSY_BACKUPS'] ?? 3);

/**
 * Reports of the two faults of servers before 2.15: a snapshot that cannot be extended, and a block that every attempt
 * skips. The second occurs because `removeMsgBlock` in filestore.go shifts the list that `streamSnapshot` is reading.
 */
const reportedServerFault =
  /^incomplete: .*requires nats-server 2\.15 or later|^(incomplete|failed): .*Servers before 2\.15 skip a block/;

eachServer('backups of a bucket that is written all the time', (server, version) => {
  const folder = useTempDir();

  /**
   * Backs up and restores a stream repeatedly while `write` runs in a loop. Returns the number of complete backups, the
   * number of those that were extended past the snapshot, and the sum of the `countLost` results.
   */
  async function backUpUnderLoad(
    stream: string,
    write: (iteration: number) => Promise<unknown>,
    countLost: (nc: NatsConnection) => Promise<number>,
  ) {
    const totals = { complete: 0, extended: 0, lost: 0 };
    const stop = new AbortController();
    const writing = (async () => {
      for (let iteration = 0; !stop.signal.aborted; iteration += 1) await Promise.all([write(iteration), delay(10)]);
    })();
    try {
      await withNatsServer({ version }, async ({ url }) => {
        for (let run = 0; run < backupCount; run += 1) {
          const { result } = await runBackup(
            backupRequest(plainSettings(server().url), folder(), { streams: [stream] }),
          );
          const { directory = '', streams } = result;
          const { status, details } = assessBackup(result);
          if (status !== 'ok') {
            assert.match(`${status}: ${details.join(' ')}`, reportedServerFault);
            continue;
          }
          totals.complete += 1;
          if (streams[0]?.differsBecause?.includes('extended')) totals.extended += 1;
          const [restored] = (await runRestore(restoreRequest(plainSettings(url), directory))).result.streams;
          assert.equal(restored?.outcome, 'restored', restored?.error?.message);
          await withClient(url, async (nc, jsm) => {
            totals.lost += await countLost(nc);
            await jsm.streams.delete(stream);
          });
          rmSync(directory, { recursive: true });
        }
      });
    } finally {
      stop.abort();
      await writing;
    }
    console.log(`      ${backupCount} backups of ${stream}: ${JSON.stringify(totals)}`);
    return totals;
  }

  it('contain every key', async function () {
    this.timeout(waitTimeoutMs + backupCount * 10_000);
    const keyCount = 40_000;
    await withClient(server().url, async (nc) => {
      const kv = await nc.jetstream().views.kv('B', { history: 1 });
      for (let id = 0; id < keyCount; id += 1) nc.publish(`$KV.B.key.${id}`, randomBytes(512));
      await kv.put('key.0', 'stored after all the others');
      const { complete, lost } = await backUpUnderLoad(
        'KV_B',
        (iteration) => kv.put(`key.${iteration % 50}`, randomBytes(512)),
        async (restoredConnection) =>
          keyCount -
          ((await (await restoredConnection.jetstreamManager()).streams.info('KV_B')).state.num_subjects ?? 0),
      );
      assert.deepEqual({ complete, lost }, { complete: backupCount, lost: 0 });
    });
  });

  it('contain every object with all its chunks @versions', async function () {
    this.timeout(waitTimeoutMs + backupCount * 10_000);
    const names = Array.from({ length: 30 }, (_, id) => `object ${id}`);
    await withClient(server().url, async (nc) => {
      const store = await nc.jetstream().views.os('O');
      for (const name of names) await store.putBlob({ name }, randomBytes(1_000_000));
      const { complete, lost } = await backUpUnderLoad(
        'OBJ_O',
        (iteration) => store.putBlob({ name: `object ${iteration % 3}` }, randomBytes(1_000_000)),
        async (restoredConnection) => {
          const completeObjects = new Set<string>();
          const { state } = await (
            await restoredConnection.jetstreamManager()
          ).streams.info('OBJ_O', { subjects_filter: '>' });
          for (const { name, nuid, chunks } of await (await restoredConnection.jetstream().views.os('O')).list()) {
            if (state.subjects?.[`$O.O.C.${nuid}`] === chunks) completeObjects.add(name);
          }
          return names.length - completeObjects.size;
        },
      );
      assert.equal(lost, 0);
      // Snapshots before 2.15 can omit the chunks of a replaced object and cannot be extended, so those backups are
      // reported as incomplete or failed. This is common on 2.9.10 and rare on later versions.
      if (isServerVersionAtLeast(version, 15)) assert.equal(complete, backupCount);
      else if (version !== '2.9.10') assert.ok(complete > 0, 'every backup was incomplete');
    });
  });
});
