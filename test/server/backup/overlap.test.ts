import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { AckPolicy } from 'nats';
import { backup } from '../../../src/engine/jobs/backup/backup';
import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';
import { generateBackupConsumerName } from '../../../src/engine/nats/connection/readOnly';
import type { BackupResult } from '../../../src/engine/results/runResults';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { acrossLeafNode } from '../../support/servers/acrossLeafNode';
import { withNatsServer } from '../../support/servers/natsServer';
import { startRelay, type Relay, type RelayOptions } from '../../support/servers/network/relay';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { watchRequests } from '../../support/servers/watchRequests';
import { createBigStream } from '../../support/streams/bigStream';
import { withClient } from '../../support/streams/sampleStreams';

const mediumMegabytes = 0.3;
const snapshotRequest = 'STREAM.SNAPSHOT.';

describe('the concurrent transfers of a backup', () => {
  const folder = useTempDir();

  const backUp = async (url: string, extra: Partial<BackupRequest> = {}) =>
    (await runBackup(backupRequest(plainSettings(url), folder(), { parallel: 1, ...extra }))).result;
  const withServer = (body: (url: string) => Promise<void>, version = newestVersion) =>
    withNatsServer({ version }, ({ url }) => body(url));

  it('overlap the snapshots of medium streams on one connection', async () => {
    await withServer(async (url) => {
      await createMediumStreams(url, 20);
      await withRelay(url, { latencyMs: 5 }, async (relay) => {
        const subjects = await recordRequests(url, async () => assertComplete(await backUp(relay.url), 20));
        assert.ok(countMostOpen(subjects, snapshotRequest, 'STREAM.INFO.') >= 4, subjects.join());
        assert.equal(relay.connections, 2);
      });
    });
  });

  it('overlap medium increments on one connection', async () => {
    await withServer(async (url) => {
      const names = await createMediumStreams(url, 12, 1);
      await backUp(url, { incremental: true });
      for (const name of names) await publish(url, name, 10);
      await withRelay(url, { latencyMs: 2 }, async (relay) => {
        const subjects = await recordRequests(url, async () => {
          const { streams } = await backUp(relay.url, { incremental: true });
          assert.deepEqual(
            streams.map(({ increment }) => increment?.messages),
            names.map(() => 10),
          );
        });
        assert.ok(countMostOpen(subjects, 'CONSUMER.CREATE.', 'CONSUMER.DELETE.') >= 2, subjects.join());
        assert.equal(relay.connections, 2);
      });
    });
  });

  it('do not count the overwritten messages of an increment as throughput', async () => {
    await withServer(async (url) => {
      const names = await createMediumStreams(url, 2, 1);
      const overwrite = (count: number) =>
        withClient(url, async (nc) => {
          for (let id = 0; id < count; id += 1) await nc.jetstream().publish('hot.key', 'value');
        });
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'HOT', subjects: ['hot.*'], max_msgs_per_subject: 1 });
        for (let id = 0; id < 100; id += 1) await nc.jetstream().publish(`hot.${id}`, randomBytes(32 * 1024));
      });
      await backUp(url, { incremental: true });
      await overwrite(100);
      for (const name of names) await publish(url, name, 10);
      await withRelay(url, { latencyMs: 10 }, async (relay) => {
        const subjects = await recordRequests(url, async () => void (await backUp(relay.url, { incremental: true })));
        assert.equal(countMostOpen(subjects, 'CONSUMER.CREATE.', 'CONSUMER.DELETE.'), 1, subjects.join());
      });
    });
  });

  it('count the connection of the medium snapshots toward parallel', async () => {
    await withServer(async (url) => {
      await createBigStream(url, { name: 'LARGE', megabytes: 4.1 });
      await createMediumStreams(url, 3);
      await withRelay(url, {}, async (relay) => {
        assertComplete(await backUp(relay.url), 4);
        assert.equal(relay.connections, 2);
      });
    });
  });

  it('count the connection of the medium increments toward parallel', async () => {
    await withServer(async (url) => {
      await createMediumStreams(url, 1, 1);
      await backUp(url, { incremental: true });
      await publish(url, 'S0', 10);
      await createBigStream(url, { name: 'NEW', megabytes: 2 });
      await withRelay(url, { latencyMs: 5 }, async (relay) => {
        const { streams } = await backUp(relay.url, { incremental: true });
        assert.deepEqual(
          streams.map(({ outcome, increment }) => [outcome, increment?.messages]),
          [
            ['backedUp', undefined],
            ['backedUp', 10],
          ],
        );
        assert.equal(relay.connections, 2);
      });
    });
  });

  it('request the next large snapshot without a reply on the control connection', async () => {
    await withServer(async (url) => {
      for (const name of ['A', 'B']) await createBigStream(url, { name, megabytes: 4.1 });
      const secondSnapshot = createGate();
      let isHeld = false;
      let hasOverlapped = false;
      const hold = (bytes: Buffer) => {
        if (bytes.includes(`${snapshotRequest}B`)) secondSnapshot.open();
        if (!bytes.includes('STREAM.INFO.A') || isHeld) return undefined;
        isHeld = true;
        return secondSnapshot.opened.then(() => (hasOverlapped = true));
      };
      await withRelay(url, { hold }, async (relay) => {
        assertComplete(await backUp(relay.url), 2);
        assert.deepEqual([hasOverlapped, relay.connections], [true, 2]);
      });
    });
  });

  it('keep the thread of a large snapshot that must be rewritten', async () => {
    await withServer(async (url) => {
      for (const name of ['A', 'B']) await createBigStream(url, { name, megabytes: 4.1 });
      const reader = { name: generateBackupConsumerName(), ack_policy: AckPolicy.None, inactive_threshold: 600e9 };
      await withClient(url, (_, jsm) => jsm.consumers.add('A', { ...reader, mem_storage: true }));
      let threads = 0;
      const count = () => (threads += 1);
      process.on('worker', count);
      const late = (bytes: Buffer) => (bytes.includes(`${snapshotRequest}B`) ? 200 : 0);
      await withRelay(url, { late }, async (relay) => assertComplete(await backUp(relay.url), 2)).finally(() =>
        process.off('worker', count),
      );
      assert.equal(threads, 1);
    });
  });

  it('keep small streams off the connection of a medium stream', async () => {
    await withServer(async (url) => {
      await createMediumStreams(url, 1);
      await createBigStream(url, { name: 'SMALL', megabytes: 0.1 });
      const both = createGate();
      let requests = 0;
      const hold = (bytes: Buffer) => {
        if (!bytes.includes(snapshotRequest)) return undefined;
        if ((requests += 1) === 2) both.open();
        return both.opened;
      };
      await withRelay(url, { hold }, async (relay) => {
        const { result, messages } = await runBackup(backupRequest(plainSettings(relay.url), folder()));
        assertComplete(result, 2);
        assert.doesNotMatch(messages.join('\n'), /Retrying/);
        assert.equal(relay.connections, 3);
      });
    });
  });

  it('do not overlap across a leaf node connection', async () => {
    await acrossLeafNode({ version: newestVersion, streamsOn: 'hub' }, async ({ settings, farUrl }) => {
      await createMediumStreams(farUrl, 6);
      const subjects = await recordRequests(farUrl, async () =>
        assertComplete((await runBackup(backupRequest(settings, folder(), { parallel: 1 }))).result, 6),
      );
      assert.equal(countMostOpen(subjects, snapshotRequest, 'STREAM.INFO.'), 1, subjects.join());
    });
  });

  it('do not overlap in a safety backup @quick', async () => {
    await withServer(async (url) => {
      await createMediumStreams(url, 6);
      const subjects = await recordRequests(url, async () => assertComplete(await backUp(url, { safety: 'copy' }), 6));
      assert.equal(countMostOpen(subjects, snapshotRequest, 'STREAM.INFO.'), 1, subjects.join());
    });
  });

  it('report the progress of a medium stream before its end', async () => {
    await withServer(async (url) => {
      await createMediumStreams(url, 1, 2);
      const reported = createGate();
      let passed = 0;
      const hold = (bytes: Buffer) => ((passed += bytes.length) > 1_000_000 ? reported.opened : undefined);
      await withRelay(url, { hold }, async (relay) => {
        const request = backupRequest(plainSettings(relay.url), folder());
        const { result } = await finishRun(
          (ctx) => backup(request, ctx),
          undefined,
          (event) => event.kind === 'progress' && event.progress.bytes > 0 && reported.open(),
        );
        assertComplete(result, 1);
      });
    });
  });

  it('request one snapshot of a stream whose V1 archive is much larger than its messages', async () => {
    await withServer(async (url) => {
      await withClient(url, (_, jsm) => jsm.streams.add({ name: 'S0', subjects: ['s0.*'], max_msgs: 10 }));
      await publish(url, 'S0', 80);
      const subjects = await recordRequests(url, async () => {
        const result = await backUp(url);
        assertComplete(result, 1);
        assert.ok((result.streams[0]?.archiveBytes ?? 0) > 2_000_000);
      });
      assert.equal(subjects.filter((subject) => subject.startsWith(snapshotRequest)).length, 1);
    }, newestV1Version);
  });

  for (const version of [newestV1Version, newestVersion]) {
    it(`save a medium stream that outgrows its buffer on nats-server ${version}`, async () => {
      await withServer(async (url) => {
        await createMediumStreams(url, 1);
        let growth: Promise<void> | undefined;
        const hold = (bytes: Buffer) =>
          bytes.includes(snapshotRequest) ? (growth ??= publish(url, 'S0', 300)) : undefined;
        await withRelay(url, { hold }, async (relay) => {
          const result = await backUp(relay.url);
          assertComplete(result, 1);
          assert.equal(result.streams[0]?.messages, 310);
        });
      }, version);
    });
  }

  it('repeat a medium snapshot whose connection stalls', async () => {
    await withServer(async (url) => {
      await createMediumStreams(url, 1, 2);
      let passed = 0;
      const hold = holdOnce((bytes) => (passed += bytes.length) > 1_000_000);
      await withRelay(url, { hold }, async (relay) => {
        assertComplete(await backUp(relay.url, { idleTimeoutMs: 3000 }), 1);
        assert.equal(relay.connections, 3);
      });
    });
  });

  it('repeat a medium increment whose connection stalls, instead of taking a full backup', async () => {
    await withServer(async (url) => {
      await createMediumStreams(url, 1, 2);
      await backUp(url, { incremental: true });
      await publish(url, 'S0', 10);
      await withRelay(url, { hold: holdOnce((bytes) => bytes.includes('STREAM.INFO.S0')) }, async (relay) => {
        const { streams } = await backUp(relay.url, { incremental: true });
        assert.deepEqual([streams[0]?.increment?.messages, relay.connections], [10, 3]);
      });
    });
  });
});

async function createMediumStreams(url: string, count: number, megabytes = mediumMegabytes): Promise<string[]> {
  const names = Array.from({ length: count }, (_, index) => `S${index}`);
  for (const name of names) await createBigStream(url, { name, megabytes });
  return names;
}

/** Publishes messages like those of `createBigStream`, because the size of an increment is estimated from the average. */
async function publish(url: string, stream: string, count: number): Promise<void> {
  await withClient(url, async (nc) => {
    for (let id = 0; id < count; id += 1)
      await nc.jetstream().publish(`${stream.toLowerCase()}.new`, randomBytes(32 * 1024));
  });
}

async function withRelay(
  url: string,
  options: Omit<RelayOptions, 'target'>,
  body: (relay: Relay) => Promise<void>,
): Promise<void> {
  const relay = await startRelay({ target: new URL(url).host, ...options });
  await body(relay).finally(() => relay.cut());
}

function createGate(): { opened: Promise<void>; open: () => void } {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

/** Returns a `hold` that permanently stalls the connection of the first matching chunk. */
function holdOnce(matches: (bytes: Buffer) => boolean): NonNullable<RelayOptions['hold']> {
  let hasHeld = false;
  return (bytes) => {
    if (hasHeld || !matches(bytes)) return undefined;
    hasHeld = true;
    return new Promise(() => undefined);
  };
}

async function recordRequests(url: string, body: () => Promise<void>): Promise<string[]> {
  const { subjects, connection } = await watchRequests(url);
  await body().finally(() => connection.drain());
  return subjects;
}

/** Returns the most streams that were between a request with the prefix `first` and one with the prefix `last`. */
function countMostOpen(subjects: readonly string[], first: string, last: string): number {
  const open = new Set<string | undefined>();
  let most = 0;
  for (const subject of subjects) {
    const stream = subject.split('.')[2];
    if (subject.startsWith(first)) most = Math.max(most, open.add(stream).size);
    if (subject.startsWith(last)) open.delete(stream);
  }
  return most;
}

function assertComplete({ streams }: BackupResult, count: number): void {
  assert.deepEqual(
    streams.map(({ outcome, compared, error }) => [outcome, compared, error?.message]),
    Array.from({ length: count }, () => ['backedUp', 'equal', undefined]),
  );
}
