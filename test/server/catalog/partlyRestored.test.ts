import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { BackupResult } from '../../../src/engine';
import { findPrintedCommand } from '../../support/cli/useConfigurationTool';
import { useLossSite } from '../../support/cli/useLossSite';
import { useCleanUp } from '../../support/disk/cleanUp';
import { startCluster } from '../../support/servers/cluster';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { createConsumer, createNumberedStream, readConsumer } from '../../support/streams/consumerClients';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const names = ['A', 'B', 'C', 'D'];

function useAccount() {
  const site = useLossSite();
  let set: string;
  return {
    ...site,
    async createAndBackUp(url: string, config: object = {}) {
      for (const name of names) await createNumberedStream(url, name, 3, config);
      set = (await site.runWithJson<Required<BackupResult>>(0, 'backup')).result.directory;
    },
    restoreWithNatsCli: (url: string, name: string) =>
      runNatsCliOrThrow(['--server', url, 'stream', 'restore', join(set, 'data', name), '--no-progress']),
    async assertNoAlarm() {
      assert.match(await site.print(0, 'repair', '--dry-run'), /deleted on purpose/);
      await site.run(0, 'backup');
      await site.run(0, 'status');
    },
  };
}

for (const version of [newestV1Version, newestVersion])
  describe(`the missing streams of a standalone nats-server ${version} @versions`, () => {
    const site = useAccount();
    const quick = version === newestVersion ? ' @quick' : '';
    beforeEach(() => site.startServer({ version }));

    it(`are lost if the NATS CLI has restored another one after a wipe${quick}`, async () => {
      await site.createAndBackUp(site.url());
      await site.wipe();
      await site.restoreWithNatsCli(site.url(), 'A');
      await site.runUnchecked('backup');
      await site.run(7, 'status');
      await site.run(0, 'repair', '--yes');
      assert.deepEqual(await site.listStreams(), names);
    });

    it('are lost if a killed restore has brought most others back', async () => {
      const kill = await site.selectLink();
      await site.createAndBackUp(site.url());
      await site.wipe();
      await kill(/STREAM\.RESTORE\.D \S+ [1-9]/, 'restore', '--yes', '--parallel', '1');
      assert.ok((await site.listStreams()).length >= 2);
      await site.run(0, 'repair', '--yes');
      assert.deepEqual(await site.listStreams(), names);
    });

    it('are deleted on purpose if the others survive a restart', async () => {
      await site.createAndBackUp(site.url());
      await deleteStream(site.url(), 'B');
      await site.restart();
      await site.assertNoAlarm();
    });

    it('are deleted on purpose if one survives in the same process, even after their restore', async () => {
      await site.createAndBackUp(site.url());
      await deleteStream(site.url(), 'B');
      await site.run(0, 'restore', '--stream', 'B', '--until', '2', '--yes', '--rename-to', 'COPY');
      for (const name of ['COPY', 'C', 'D']) await deleteStream(site.url(), name);
      await site.run(0, 'restore', '--stream', 'C', '--yes');
      await deleteStream(site.url(), 'C');
      await site.assertNoAlarm();
    });
  });

describe(`the missing streams of nats-server ${newestV1Version}`, () => {
  const site = useAccount();
  const cleanUp = useCleanUp();

  it('are lost if a killed restore has brought all others back with their creation times @quick', async () => {
    await site.startServer({ version: newestV1Version });
    const kill = await site.selectLink();
    await site.createAndBackUp(site.url());
    await site.wipe();
    for (const name of names.slice(0, -1)) await site.restoreWithNatsCli(site.url(), name);
    await kill(/STREAM\.RESTORE\.D \S+ [1-9]/, 'restore', '--stream', 'D', '--yes');
    await site.run(0, 'repair', '--yes');
    assert.deepEqual(await site.listStreams(), names);
  });

  it('are deleted on purpose if the others survive an upgrade', async () => {
    await site.startServer({ version: newestV1Version });
    await site.createAndBackUp(site.url());
    await deleteStream(site.url(), 'B');
    await site.restart(undefined, { version: newestVersion });
    await site.assertNoAlarm();
  });

  for (const replicas of [1, 3]) {
    const start = async (port?: number) => {
      const options = { version: newestV1Version, name: 'east', ...(port && { port }) };
      const cluster = cleanUp(await startCluster(options), (each) => each.stop());
      site.select(cluster.url);
      site.env['JETSTREAM_BACKUP_DIRECTORY'] = site.folder('backups');
      return cluster;
    };

    it(`are lost in a rebuilt cluster that has another one with ${replicas} replicas back`, async () => {
      const first = await start();
      await site.createAndBackUp(first.url, { num_replicas: replicas });
      await first.stop();
      const { url } = await start(first.servers[0]?.port);
      for (const name of names.slice(0, -1)) await site.restoreWithNatsCli(url, name);
      await site.run(0, 'repair', '--yes');
      assert.equal((await withClient(url, (_, jsm) => jsm.streams.info('D'))).state.messages, 3);
    });

    it(`are deleted on purpose if one with ${replicas} replicas survives, seen through another server`, async () => {
      const { url, servers } = await start();
      await site.createAndBackUp(url, { num_replicas: replicas });
      for (const name of names.slice(1)) await deleteStream(url, name);
      site.select(servers[1]?.url ?? '');
      await site.assertNoAlarm();
    });
  }
});

describe(`a repair after a killed restore on nats-server ${newestV1Version} @quick`, () => {
  const site = useLossSite();

  it('is incomplete until the memory consumer that the restore had not created is back', async () => {
    await site.startServer({ version: newestV1Version });
    const kill = await site.selectLink();
    await createNumberedStream(site.url(), 'A', 3);
    await createConsumer(site.url(), 'A', 'cache', { mem_storage: true });
    await site.run(0, 'backup');
    await site.wipe();
    await kill(/CONSUMER\.(DURABLE\.)?CREATE\.A\.cache/, 'restore', '--yes');
    const output = await site.print(3, 'repair', '--yes');
    assert.match(output, /A lacks these consumers of its backup: cache\. A restore may not have finished/);
    await site.runInShell(`${findPrintedCommand(output)} --yes`);
    assert.equal((await readConsumer(site.url(), 'A', 'cache')).num_pending, 3);
    await site.run(0, 'repair', '--yes');
  });
});
