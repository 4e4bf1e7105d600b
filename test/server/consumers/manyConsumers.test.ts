import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { AckPolicy } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { startRelay, type RelayOptions } from '../../support/servers/network/relay';
import { useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('a restore of many consumers', () => {
  const { run, start } = useTool();
  const link = useFlakyLink(newestVersion);
  const cleanUp = useCleanUp();
  const names = Array.from({ length: 40 }, (_, index) => `worker-${index}`);
  let url: string;
  const target = (server = url) => ['--server', server, '--name', 'prod', '--stream', 'JOBS'];
  const restore = (server?: string) => ['restore', '--consumer', '*', '--yes', ...target(server)];
  const connect = async (options: Omit<RelayOptions, 'target'>) =>
    cleanUp(await startRelay({ target: new URL(url).host, ...options }), (each) => each.cut());
  const assertRestored = () =>
    withClient(url, async (_, jsm) => {
      for (const name of names) assert.equal((await jsm.consumers.info('JOBS', name)).num_pending, 2, name);
    });

  /** Each consumer has finished the first of three messages. */
  async function deleteAfterBackup(server: { url: string }, messageBytes = 10): Promise<void> {
    ({ url } = server);
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'JOBS', subjects: ['jobs.*'] });
      for (let count = 0; count < 3; count++) await nc.jetstream().publish('jobs.new', Buffer.alloc(messageBytes));
      for (const name of names) {
        await jsm.consumers.add('JOBS', {
          durable_name: name,
          ack_policy: AckPolicy.Explicit,
          filter_subject: 'jobs.new',
        });
        await (await (await nc.jetstream().consumers.get('JOBS', name)).next())?.ackAck();
      }
      await run(0, 'backup', ...target());
      for (const name of names) await jsm.consumers.delete('JOBS', name);
    });
  }

  it('fits into a small max_pending and two connections on a slow link', async () => {
    await deleteAfterBackup(await link.startServer('max_pending: 2MB\nmax_connections: 3'), 150_000);
    await run(0, ...restore((await connect({ bytesPerSecond: 8e6 })).url));
    await assertRestored();
  });

  it('works through a leaf node', async () => {
    const { hub, leaf } = cleanUp(await startHubAndLeaf(newestVersion, newestVersion), (each) => each.stop());
    await deleteAfterBackup(hub);
    await run(0, ...restore(leaf.url), '--js-domain', 'hub');
    await assertRestored();
  });

  for (const fault of ['kill', 'reset'])
    it(`completes when it is repeated after a ${fault}`, async () => {
      await deleteAfterBackup(await link.startServer());
      const events = new EventEmitter();
      const relay = await connect({
        bytesPerSecond: 8e6,
        late: (bytes) => (/CREATE\.JOBS\.worker/.test(bytes.toString()) && events.emit('creation'), 0),
      });
      const { child, ended } = start(...restore(relay.url));
      assert.deepEqual(await Promise.race([once(events, 'creation'), ended]), []);
      if (fault === 'kill') child.kill('SIGKILL');
      else relay.dropConnections();
      if ((await ended).code !== 0) await run(0, ...restore());
      await assertRestored();
    });
});
