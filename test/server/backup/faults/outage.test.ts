import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { assessBackup } from '../../../../src/engine/jobs/backup/assessBackup';
import type { BackupRequest } from '../../../../src/engine/jobs/backup/backupRequest';
import type { BackupResult } from '../../../../src/engine/results/runResults';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup, type CompletedRun } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import type { Relay } from '../../../support/servers/network/relay';
import { interrupt, useFlakyLink } from '../../../support/servers/network/useFlakyLink';
import { natsServerVersions } from '../../../support/servers/tools';
import { createBigStream } from '../../../support/streams/bigStream';
import { withClient } from '../../../support/streams/sampleStreams';

function assertRetried({ result, messages }: CompletedRun<BackupResult>): void {
  assert.equal(assessBackup(result).status, 'ok', messages.join('\n'));
  assert.match(messages.join('\n'), /Retrying the backup of stream BIG/);
}

for (const version of natsServerVersions)
  describe(`a backup during an outage of nats-server ${version}`, () => {
    const folder = useTempDir();
    const link = useFlakyLink(version);
    const backUp = (relay: Relay, fault: () => unknown, options?: Partial<BackupRequest>, signal?: AbortSignal) =>
      interrupt(relay, fault, () => runBackup(backupRequest(plainSettings(relay.url), folder(), options), signal));
    const start = async (isInMemory = false) => {
      const server = await link.startServer();
      await createBigStream(server.url, { name: 'BIG', megabytes: 16, isInMemory });
      return { server, relay: await link.connect(server.url) };
    };

    it('takes the stream again after the link has dropped for 3 seconds', async () => {
      const { relay } = await start();
      const run = await backUp(relay, () => relay.dropFor(3000));
      assertRetried(run);
      assert.equal(run.result.streams[0]?.messages, 512);
    });

    it('takes a memory stream again', async () => {
      const { relay } = await start(true);
      assertRetried(await backUp(relay, () => relay.dropConnections()));
    });

    it('takes the stream again after a restart', async () => {
      const { server, relay } = await start();
      assertRetried(await backUp(relay, () => link.restart(server)));
    });

    for (const [role, replicas] of [
      ['connected server', 3],
      ['leader', 3],
      ['only server', 1],
    ] as const)
      it(`takes the stream again after its ${role} in a cluster has restarted`, async () => {
        const { url, servers } = await link.startCluster();
        await createBigStream(url, { name: 'BIG', megabytes: 24, replicas });
        const { cluster } = await withClient(url, (_, jsm) => jsm.streams.info('BIG'));
        const leader = servers.find((_, index) => cluster?.leader === `n${index + 1}`)!;
        const connected = servers.find((each) => each !== leader)!;
        const relay = await link.connect(connected.url);
        assertRetried(await backUp(relay, () => link.restart(role === 'connected server' ? connected : leader)));
      });

    if (version !== natsServerVersions.at(-1)) return;

    it('compares a snapshot whose server restarts directly after it', async () => {
      const { url, name, servers } = await link.startCluster();
      await withClient(url, (_, jsm) => jsm.streams.add({ name: 'SMALL', placement: { cluster: name, tags: ['n2'] } }));
      let hasSnapshot = false;
      let restart: Promise<unknown> | undefined;
      const relay = await link.connect(url, (bytes) => {
        hasSnapshot ||= bytes.includes('STREAM.SNAPSHOT.');
        if (!hasSnapshot || restart || !bytes.includes('STREAM.INFO.')) return undefined;
        const ended = servers[1]!.end();
        restart = ended.then(() => link.restart(servers[1]!));
        return ended;
      });
      const { result, messages } = await runBackup(backupRequest(plainSettings(relay.url), folder()));
      assert.ok(await restart);
      assert.equal(assessBackup(result).status, 'ok', messages.join('\n'));
    });

    it('repeats an increment instead of taking a full backup', async () => {
      const { server, relay } = await start();
      await runBackup(backupRequest(plainSettings(relay.url), folder(), { incremental: true }));
      await createBigStream(server.url, { name: 'BIG', megabytes: 4 });
      const run = await backUp(relay, () => relay.dropConnections(), { incremental: true });
      assertRetried(run);
      assert.deepEqual(run.result.streams[0]?.increment, { messages: 128 });
    });

    it('saves nothing from another server at the same address', async () => {
      const { relay } = await start();
      const other = await start();
      const { result } = await backUp(relay, () => {
        relay.redirect(new URL(other.server.url).host);
        relay.dropConnections();
      });
      assert.match(result.streams[0]?.error?.message ?? '', /leads to another server/);
      assert.equal(result.directory, undefined);
    });

    it('reports an error for a stream that a restart has emptied, even if it has received a message since', async () => {
      const { server } = await start();
      await withClient(server.url, (_, jsm) => jsm.streams.update('BIG', { max_msgs_per_subject: 100 }));
      let published: Promise<unknown> | undefined;
      const relay = await link.connect(server.url, () => published);
      const { result } = await backUp(relay, async () => {
        await server.end();
        rmSync(join(server.storeDirectory, 'jetstream', '$G', 'streams', 'BIG', 'msgs'), { recursive: true });
        published = link.restart(server).then(({ url }) => withClient(url, (nc) => nc.jetstream().publish('big.new')));
        await published;
      });
      assert.match(result.streams[0]?.error?.message ?? '', /missing 511 messages that vanished/);
    });

    for (const newer of [1, 8])
      it(`fails a small stream that a restart has emptied, and that has reached sequence ${newer} since`, async () => {
        const server = await link.startServer();
        await createBigStream(server.url, { name: 'SMALL', megabytes: 0.1 });
        const wipe = async () => {
          await server.end();
          rmSync(join(server.storeDirectory, 'jetstream', '$G', 'streams', 'SMALL', 'msgs'), { recursive: true });
          await withClient((await link.restart(server)).url, async (nc) => {
            for (let index = 0; index < newer; index += 1) await nc.jetstream().publish('small.new');
          });
        };
        let wiped: Promise<void> | undefined;
        const relay = await link.connect(server.url, (bytes) =>
          bytes.includes('STREAM.SNAPSHOT.') ? (wiped ??= wipe()) : wiped,
        );
        const { result } = await runBackup(backupRequest(plainSettings(relay.url), folder()));
        assert.match(result.streams[0]?.error?.message ?? '', /lost messages in an outage/);
      });

    it('ends within a minute if the link goes silent while small streams wait for it', async () => {
      const { url } = await link.startServer();
      for (let index = 0; index < 16; index += 1) await createBigStream(url, { name: `S${index}`, megabytes: 0.2 });
      let isSilent = false;
      const relay = await link.connect(url, (bytes) => {
        isSilent ||= bytes.includes('STREAM.SNAPSHOT.');
        return isSilent ? new Promise(() => undefined) : undefined;
      });
      const { result } = await runBackup(backupRequest(plainSettings(relay.url), folder()));
      assert.equal(assessBackup(result).status, 'failed');
      assert.ok(result.seconds < 60, `${result.seconds} s`);
    });

    it('stops after three retries', async () => {
      const { server } = await start();
      let snapshots = 0;
      const relay: Relay = await link.connect(server.url, (bytes) => {
        if (!bytes.includes('STREAM.SNAPSHOT.')) return undefined;
        snapshots += 1;
        return void relay.dropConnections();
      });
      const { result } = await runBackup(backupRequest(plainSettings(relay.url), folder()));
      assert.deepEqual([result.streams[0]?.error?.code, snapshots], ['connectionLost', 4]);
    });

    it('does not repeat the safety backup of a paused stream', async () => {
      const { relay } = await start();
      const paused = {
        safety: 'replace',
        streams: ['BIG'],
        configBeforePause: { name: 'BIG' },
      } satisfies Partial<BackupRequest>;
      const { result } = await backUp(relay, () => relay.dropConnections(), paused);
      assert.equal(result.streams[0]?.error?.code, 'connectionLost');
    });

    it('can be canceled while it waits', async () => {
      const { relay } = await start();
      const cancel = new AbortController();
      const fault = () => relay.cut().then(() => setTimeout(() => cancel.abort(), 2000));
      const { result } = await backUp(relay, fault, { serverAwayMs: Infinity }, cancel.signal);
      assert.equal(result.streams[0]?.outcome, 'cancelled');
    });

    for (const lost of ['a standalone server', 'the connected server', 'the server of the streams'])
      it(`ends within a minute with the streams that it has saved if ${lost} stays away`, async () => {
        const cluster = lost === 'a standalone server' ? undefined : await link.startCluster();
        const { url } = cluster ?? (await link.startServer());
        const placement = cluster && { placement: { cluster: cluster.name, tags: ['n2'] } };
        await withClient(url, async (nc, jsm) => {
          for (let index = 0; index < 40; index += 1) {
            await jsm.streams.add({ name: `S${index}`, ...placement });
            await eventually(() => nc.jetstream().publish(`S${index}`, randomBytes(300_000)));
          }
        });
        const relay = await link.connect(url);
        const fault = () => (lost === 'the server of the streams' ? cluster!.servers[1]!.end() : relay.cut());
        const { result, messages } = await backUp(relay, fault);
        assert.equal(assessBackup(result).status, 'incomplete');
        assert.ok(result.seconds < 60, `${result.seconds} s: ${messages.join('\n')}`);
      });
  });
