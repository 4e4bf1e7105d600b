import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { nanos, StorageType } from 'nats';
import type { BackupResult } from '../../../src/engine';
import { readManifest, writeManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { answerOnTerminal } from '../../support/cli/answerOnTerminal';
import { eventually } from '../../support/eventually';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { natsServerVersions, newestV1Version } from '../../support/servers/tools';
import { markStreamAsRequiringNewerServer } from '../../support/streams/requireNewerServer';
import { withClient } from '../../support/streams/sampleStreams';

for (const version of natsServerVersions)
  describe(`the alarms of nightly backups on nats-server ${version}`, () => {
    let site: ToolSite;
    useToolSite((started) => (site = started), version);

    const publishTo = (subjects: string[]) =>
      withClient(site.server.url, async (connection) => {
        for (const subject of subjects) await connection.jetstream().publish(subject, 'x');
      });

    it('include a purge of every second message that new messages follow @versions', async () => {
      await site.create('A', 0, { subjects: ['a.*'] });
      await publishTo(Array.from({ length: 105 }, (_, at) => `a.${at % 2}`));
      await site.deleteMessages('A', 10, 10);
      await site.backUp();
      await withClient(site.server.url, (_, jsm) => jsm.streams.purge('A', { filter: 'a.0' }));
      await publishTo(Array<string>(20).fill('a.1'));
      assert.match(await site.run(0, 'backup'), /lost data: it has at most 51 of the 104 messages/);
      await site.run(7, 'status');
    });

    it('offer --expect-resets after a purge, but not after a wipe', async () => {
      await site.create('A', 30);
      await site.backUp();
      await site.purge('A');
      assert.match(await site.run(0, 'backup'), /--expect-resets/);
      assert.match(await site.run(7, 'status'), /--expect-resets/);
      await site.run(0, 'status', '--accept-reset', 'A');
      await site.publish('A', 30);
      await site.backUp();
      await site.wipe();
      await site.create('A', 1);
      assert.doesNotMatch((await site.run(0, 'backup')) + (await site.run(7, 'status')), /--expect-resets/);
    });

    it('exclude overwritten records that a killed server revives @versions', async function () {
      const readFirstSeq = () =>
        withClient(site.server.url, async (_, jsm) => (await jsm.streams.info('A')).state.first_seq);
      await site.create('A', 0, { subjects: ['a.*'], max_msgs_per_subject: 1 });
      await publishTo(['a.ended', 'a.ended', 'a.1', 'a.2', 'a.3']);
      await withClient(site.server.url, (_, jsm) => jsm.streams.purge('A', { filter: 'a.ended' }));
      await site.backUp();
      const firstSeq = await readFirstSeq();
      await publishTo(['a.4']);
      site.server.signal('SIGKILL');
      await eventually(() => assert.throws(() => process.kill(site.server.pid, 0)));
      await site.restart();
      if ((await readFirstSeq()) === firstSeq) this.skip();
      await site.backUp();
      await site.run(0, 'status');
    });

    describe('after a restart has emptied a memory stream', () => {
      const createCache = (maxAgeMs: number, count: number) =>
        site.create('CACHE', count, { storage: StorageType.Memory, max_age: nanos(maxAgeMs) });
      const backUp = () => site.backUp('--memory-streams');

      async function restartAfterExpiry(): Promise<void> {
        await site.create('A', 1);
        await createCache(3000, 30);
        await backUp();
        await site.waitUntilEmpty('CACHE');
        await site.restart();
      }

      it('exclude messages that had expired', async () => {
        await restartAfterExpiry();
        await createCache(3000, 2);
        for (let night = 0; night < 2; night++) {
          await backUp();
          await site.run(0, 'status');
        }
        await site.run(0, 'repair', '--yes');
      });

      it('end when a stream with only expired messages exists again', async () => {
        await restartAfterExpiry();
        await backUp();
        await site.run(7, 'status');
        await createCache(3000, 2);
        await backUp();
        await site.run(0, 'status');
      });

      it('stay open if the stream returns with a longer max_age', async () => {
        await restartAfterExpiry();
        await backUp();
        await createCache(3_600_000, 2);
        await backUp();
        await site.run(7, 'status');
      });

      it('include messages that had not expired', async () => {
        await createCache(200_000, 30);
        await backUp();
        await site.restart();
        await createCache(1000, 0);
        await backUp();
        await site.run(7, 'status');
      });
    });
  });

describe('the output of nightly backups', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started), newestV1Version);

  it('omits the consumer of a KV watcher', async () => {
    await site.changeKeys('KV_A', 'put', ['key']);
    await withClient(site.server.url, async (connection) => {
      await (await connection.jetstream().views.kv('A')).watch();
      for (const flags of [[], ['--incremental'], ['--incremental']]) {
        const { streams } = await site.runForResult<BackupResult>(0, 'backup', ...flags);
        assert.deepEqual(streams[0]?.missingConsumers, []);
      }
      const plan = await site.run(0, 'restore', '--existing', 'replace', '--dry-run', '--json');
      assert.doesNotMatch(plan, /not in the backup/);
      assert.match(plan, /restart the clients/i);
    });
  });

  it('restores no watcher that an earlier release saved', async () => {
    await site.create('A', 1);
    const set = await site.backUp();
    const manifest = await readManifest(set);
    const start = { consumer: 0n, stream: 0n };
    for (const policy of ['none', 'explicit'])
      manifest.streams[0]?.missingConsumers.push({
        name: policy,
        config: { name: policy, ack_policy: policy, mem_storage: true, inactive_threshold: nanos(300_000) },
        position: { delivered: start, ackFloor: start, ackPending: 0, redelivered: 0 },
      });
    rmSync(join(set, 'manifest.json'));
    await writeManifest(set, manifest);
    await site.wipe();
    await site.run(0, 'restore', set, '--yes');
    const consumers = await withClient(site.server.url, (_, jsm) => jsm.consumers.list('A').next());
    assert.deepEqual(
      consumers.map(({ name }) => name),
      ['explicit'],
    );
  });

  it('marks only the first backup in a location', async () => {
    await site.create('A', 1);
    assert.match(await site.run(0, 'backup', '--quiet'), /first backup in this location/);
    assert.doesNotMatch(await site.run(0, 'backup'), /first backup/);
  });

  it('counts a missing stream as a failed job, unless its name was mistyped on a terminal', async function () {
    if (process.platform !== 'linux') this.skip();
    const env = { XDG_CONFIG_HOME: site.folder, HOME: site.folder, NATS_CONTEXT: 'prod', PATH: process.env['PATH'] };
    const type = async (line: string) =>
      (await answerOnTerminal({ folder: () => site.folder, env }, line.split(' '), {})).code;
    await site.create('ORDERS', 1);
    await site.backUp();
    assert.equal(await type('backup --stream ORDER'), 1);
    assert.equal(await type('backup --stream ODR*'), 1);
    assert.equal(await type('backup --stream ORDERS --stream ORDER'), 3);
    await site.run(0, 'status');
    await site.run(1, 'backup', '--stream', 'ORDER');
    await site.run(3, 'status');

    await site.backUp();
    assert.equal(await type('backup --stream ORDERS'), 0);
    await site.delete('ORDERS');
    assert.equal(await type('backup --stream ORDERS'), 1);
    await site.run(3, 'status');
  });

  it('gives the reason why a server keeps a stream offline', async () => {
    await site.create('A', 1);
    await site.create('B', 1);
    const set = await site.backUp();
    await site.restart(() => markStreamAsRequiringNewerServer(site.server, 'A'));
    for (const args of [
      ['backup'],
      ['backup', '--stream', 'A'],
      ['repair', '--yes'],
      ['drift', set],
      ['apply', set, '--dry-run'],
    ]) {
      const { exitCode, output } = await site.runUnchecked(...args);
      assert.notEqual(exitCode, 0);
      assert.match(output, /required API level: 99/);
      assert.doesNotMatch(output, /(Start|Recover) its servers/);
    }
  });
});
