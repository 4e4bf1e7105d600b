import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createBigStream } from '../../support/streams/bigStream';
import { EngineProcess } from '../../support/engine/engineProcess';
import { backupRequest, plainSettings, restoreRequest } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { withNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { findSlowDiskSkipReason, withSlowDisk, type SlowDisk } from '../../support/disk/slowDisk';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2, natsServerVersions } from '../../support/servers/tools';
import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';

/** Maximum memory of the engine process in MiB, regardless of stream size. */
const maxMemoryMiB = 360;
/**
 * Maximum memory growth in MiB while the disk is frozen. Allows for data that the server sends ahead and for delayed
 * garbage collection.
 */
const maxFrozenGrowthMiB = 24;

const newestV1 = natsServerVersions.filter((version) => !hasArchiveV2(version)).at(-1);
const newestV2 = natsServerVersions.filter(hasArchiveV2).at(-1);

describe('memory usage of a transfer', () => {
  const temp = useSuiteTempDir();

  for (const [version, megabytes] of [
    [newestV1, 512],
    [newestV2, 1024],
  ] as const) {
    if (version === undefined) continue;
    it(`stays below a fixed limit for a ${megabytes} MiB stream on nats-server ${version}, even if the disk is slow`, async () => {
      await withNatsServer({ version }, async (server) => {
        await createBigStream(server.url, { name: 'BIG', megabytes, messageSize: 512 * 1024, mixed: true });
        const skipReason = await findSlowDiskSkipReason();
        if (skipReason === undefined) {
          await withSlowDisk(megabytes + 256, (disk) => runRoundTrip(server, disk.folder, disk));
          return;
        }
        assert.notEqual(process.env['CI'], 'true', skipReason);
        console.log(`    (a slow disk is not tested: ${skipReason})`);
        await runRoundTrip(server, temp(version));
      });
    });
  }

  for (const [count, megabytes, kind] of [
    [200, 3, 'buffered'],
    [100, 5, 'too large to be buffered'],
  ] as const)
    it(`stays below the same limit for ${count} streams that are ${kind}`, async () => {
      await withNatsServer({ version: newestV1! }, async (server) => {
        for (let index = 0; index < count; index++)
          await createBigStream(server.url, { name: `S${index}`, megabytes, messageSize: 64 * 1024, mixed: true });
        const engine = new EngineProcess();
        try {
          const { streams } = await engine.backup(backupRequest(plainSettings(server.url), temp('many')));
          assert.equal(streams.filter(({ outcome }) => outcome === 'backedUp').length, count);
          assertPeakMemoryWithinLimit(engine, 'backup');
        } finally {
          await engine.kill();
        }
      });
    });
});

/** Backs up, verifies and restores the stream, checking the peak memory of each step. */
async function runRoundTrip(server: NatsServer, folder: string, disk?: SlowDisk): Promise<void> {
  const settings = plainSettings(server.url);
  const before = await readStreamState(server);
  const engine = new EngineProcess();
  try {
    const source = await backUp(engine, backupRequest(settings, folder), disk);
    assertPeakMemoryWithinLimit(engine, 'backup');
    const verified = await engine.verify({ source, parallel: 2 });
    assert.deepEqual([verified.whole, verified.problems], [true, []]);
    assertPeakMemoryWithinLimit(engine, 'verification');
    await deleteStream(server.url, 'BIG');
    const restored = await engine.restore(restoreRequest(settings, source));
    assert.deepEqual(
      restored.streams.map(({ name, outcome, differences, error }) => [name, outcome, differences, error?.message]),
      [['BIG', 'restored', [], undefined]],
    );
    assertPeakMemoryWithinLimit(engine, 'restore');
    assert.deepEqual(await readStreamState(server), before);
  } finally {
    // Thaw first, because a process that is blocked on the frozen disk cannot exit.
    await disk?.thaw();
    await engine.kill();
  }
}

/** Backs up the stream, throttling the disk if one is given. Returns the folder of the backup set. */
async function backUp(engine: EngineProcess, request: BackupRequest, disk: SlowDisk | undefined): Promise<string> {
  const backupFinished = new AbortController();
  const backup = engine.backup(request).finally(() => backupFinished.abort());
  const throttling = disk === undefined ? Promise.resolve() : throttleDisk(engine, disk, backupFinished.signal);
  const [{ streams, directory }] = await Promise.all([backup, throttling]);
  assert.deepEqual(
    streams.map(({ name, outcome, verified, error }) => [name, outcome, verified, error?.message]),
    [['BIG', 'backedUp', true, undefined]],
  );
  return directory ?? '';
}

/**
 * Freezes the disk briefly and checks memory growth, then keeps the disk slower than the server until the backup is
 * written.
 */
async function throttleDisk(engine: EngineProcess, disk: SlowDisk, backupFinished: AbortSignal): Promise<void> {
  await eventually(() => assert.ok(readPartialArchiveSize(disk.folder) > 32 * 1024 * 1024));
  await disk.freeze();
  // Wait for writes that started before the freeze to finish.
  await delay(300);
  const size = readPartialArchiveSize(disk.folder);
  const resident = engine.residentMiB;
  engine.resetPeak();
  await delay(1000);
  const growthMiB = engine.peakResidentMiB - resident;
  assert.equal(readPartialArchiveSize(disk.folder), size, 'the archive grew while the disk was frozen');
  await disk.thaw();
  console.log(`    (while the disk was frozen: ${growthMiB.toFixed(1)} MiB more)`);
  assert.ok(growthMiB < maxFrozenGrowthMiB, `memory grew while the disk was frozen: ${growthMiB.toFixed(1)} MiB`);
  await disk.stutter(backupFinished);
}

function assertPeakMemoryWithinLimit(engine: EngineProcess, label: string): void {
  console.log(`    (${label}: ${engine.peakResidentMiB.toFixed(0)} MiB)`);
  assert.ok(engine.peakResidentMiB > 0, 'no memory usage was measured');
  assert.ok(
    engine.peakResidentMiB < maxMemoryMiB,
    `the ${label} used ${engine.peakResidentMiB.toFixed(0)} MiB of memory`,
  );
  engine.resetPeak();
}

/** Returns the size in bytes of the archive that is being written, or 0 if there is none. */
function readPartialArchiveSize(folder: string): number {
  const file = readdirSync(folder, { recursive: true, encoding: 'utf8' }).find((name) =>
    /archive-\w+\.partial$/.test(name),
  );
  return file === undefined ? 0 : statSync(join(folder, file)).size;
}

async function readStreamState(server: NatsServer) {
  return await withClient(server.url, async (_, jsm) => {
    const { messages, bytes, first_seq, last_seq } = (await jsm.streams.info('BIG')).state;
    return { messages, bytes, first_seq, last_seq };
  });
}
