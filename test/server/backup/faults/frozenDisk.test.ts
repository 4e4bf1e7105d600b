import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { BackupResult } from '../../../../src/engine/results/runResults';
import { findSlowDiskSkipReason, withSlowDisk, type SlowDisk } from '../../../support/disk/slowDisk';
import { backupRequest, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { hasArchiveV2, natsServerVersions } from '../../../support/servers/tools';
import { createBigStream } from '../../../support/streams/bigStream';

/** Duration of the freeze. Exceeds the 5 s after which a server aborts a snapshot that is not acknowledged. */
const freezeDurationMs = 7000;
/** Stream size in MiB. Exceeds the amount of data that is buffered while the disk is frozen. */
const megabytes = 48;
const bytesBeforeFreeze = 4 * 1024 * 1024;
/** Relay throughput in bytes per second. Low enough that most of the data is still pending when the disk is frozen. */
const relayBytesPerSecond = 16 * 1024 * 1024;

const newestVersionPerFormat = [
  natsServerVersions.filter((version) => !hasArchiveV2(version)).at(-1),
  natsServerVersions.filter(hasArchiveV2).at(-1),
].filter((version) => version !== undefined);

describe('a backup to a frozen disk', () => {
  const servers: NatsServer[] = [];

  before(async function () {
    const skipReason = await findSlowDiskSkipReason();
    if (skipReason !== undefined) {
      assert.notEqual(process.env['CI'], 'true', skipReason);
      console.log(`    (not tested: ${skipReason})`);
      this.skip();
    }
    for (const version of newestVersionPerFormat) servers.push(await startNatsServer({ version }));
    await Promise.all(servers.map((server) => createBigStream(server.url, { name: 'BIG', megabytes })));
  });
  after(async () => {
    for (const server of servers) await server.stop();
  });

  it(`completes after the disk is frozen for ${freezeDurationMs / 1000} s on nats-server ${newestVersionPerFormat.join(' and ')}`, async () => {
    await withFrozenBackups(servers, undefined, async (disk, results) => {
      await delay(freezeDurationMs);
      await disk.thaw();
      for (const { streams } of await results) {
        assert.deepEqual(
          streams.map(({ name, outcome, verified, error }) => [name, outcome, verified, error]),
          [['BIG', 'backedUp', true, undefined]],
        );
      }
    });
  });

  it('can be canceled while the disk is frozen and cleans up after the disk thaws', async () => {
    const cancel = new AbortController();
    await withFrozenBackups(servers, cancel.signal, async (disk, results) => {
      const startTime = performance.now();
      cancel.abort();
      for (const { directory, streams } of await results) {
        const outcomes = streams.map(({ name, outcome, error }) => [name, outcome, error?.code]);
        assert.deepEqual([directory, outcomes], [undefined, [['BIG', 'cancelled', 'cancelled']]]);
      }
      console.log(`    (${(performance.now() - startTime).toFixed(0)} ms from the cancel to the results)`);
      await disk.thaw();
      await eventually(() => assert.deepEqual(readdirSync(disk.folder), ['lost+found']));
    });
  });
});

/**
 * Backs up from all servers concurrently, freezes the disk mid-transfer, and runs `body`. If `signal` is given, the
 * servers are paused during the freeze call so that the backups cannot finish before they are canceled. The pause must
 * be short, because the servers abort their snapshots after a few seconds.
 */
async function withFrozenBackups(
  servers: NatsServer[],
  signal: AbortSignal | undefined,
  body: (disk: SlowDisk, results: Promise<BackupResult[]>) => Promise<void>,
): Promise<void> {
  await withSlowDisk(servers.length * megabytes + 64, async (disk) => {
    const relays = await Promise.all(
      servers.map(({ url }) => startRelay({ target: new URL(url).host, bytesPerSecond: relayBytesPerSecond })),
    );
    const runs = relays.map(({ url }, index) =>
      runBackup(backupRequest(plainSettings(url, `server-${index}`), disk.folder), signal),
    );
    const results = Promise.all(runs).then((completedRuns) => completedRuns.map(({ result }) => result));
    try {
      await Promise.all(relays.map((relay) => relay.waitForBytes(bytesBeforeFreeze)));
      if (signal !== undefined) for (const server of servers) server.signal('SIGSTOP');
      await disk.freeze();
      for (const server of servers) server.signal('SIGCONT');
      await body(disk, results);
    } finally {
      await disk.thaw();
      await Promise.allSettled(runs);
      await Promise.all(relays.map((relay) => relay.cut()));
    }
  });
}
