import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { AckPolicy, type Placement } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { Deployment } from '../../support/servers/deployment';
import { startRelay } from '../../support/servers/network/relay';
import { newestV1Version, newestVersion } from '../../support/servers/tools';

const clusters = { east: ['n1', 'n2'], west: ['n3', 'n4'] };
const tags = { n1: ['ssd'], n3: ['ssd', 'eu'] };
const approval = ['--yes', '--confirm', 'ORDERS'];
const replaceCommand = ['restore', '--stream', 'ORDERS', '--existing', 'replace', ...approval];

for (const version of [newestV1Version, newestVersion])
  describe(`the swap of a stream in another cluster of a supercluster of nats-server ${version}`, () => {
    const cleanUp = useCleanUp();
    const tool = useTool();
    let site: Deployment;
    beforeEach(
      async () => (site = cleanUp(await Deployment.start({ version, clusters, tags }), (each) => each.stop())),
    );

    const connectTo = (url: string) => ['--server', url, '--user', 'app', '--password', 'app', '--name', 'prod'];
    const run = (...args: string[]) => tool.run(0, ...args, ...connectTo(site.server('n1').url));
    const assertPlaced = async (cluster: string, placement?: Partial<Placement>) => {
      const info = await site.withClient((_, jsm) => jsm.streams.info('ORDERS'));
      assert.deepEqual([info.cluster?.name, info.config.placement], [cluster, placement]);
    };
    const createReplicatedStream = async () => {
      await site.createStream('ORDERS', 'n3', 2);
      await site.fill('ORDERS', 5);
      await site.withClient((_, jsm) =>
        eventually(() => jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit })),
      );
      await run('backup');
    };

    it('keeps the stream there without a placement, unless its file names another cluster', async () => {
      const recreate = (config: object) => {
        const file = { name: 'ORDERS', subjects: ['ORDERS'], num_replicas: 2, ...config };
        writeFileSync(tool.folder('stream_ORDERS.json'), JSON.stringify(file));
        return run('apply', 'stream_ORDERS.json', '--update-streams', '--recreate', ...approval);
      };
      await createReplicatedStream();
      await site.withClient((_, jsm) => jsm.streams.deleteMessage('ORDERS', 1));
      await run('restore', '--existing', 'merge', ...approval);
      await assertPlaced('west');
      await recreate({ retention: 'workqueue' });
      await assertPlaced('west');
      await recreate({ retention: 'limits', placement: { cluster: 'east' } });
      await assertPlaced('east', { cluster: 'east' });
    });

    it('keeps a mirror there, which cannot be closed', async () => {
      await site.createStream('ORIGIN', 'n1');
      await site.createStream('ORDERS', 'n3', 1, { mirror: { name: 'ORIGIN' } });
      await run('backup');
      await run(...replaceCommand);
      await assertPlaced('west');
    });

    it('names that cluster in the placement only if the tags do not keep the stream there', async () => {
      for (const [tag, placement] of [
        ['eu', { tags: ['eu'] }],
        ['ssd', { cluster: 'west', tags: ['ssd'] }],
      ] as [string, Partial<Placement>][]) {
        const config = { name: 'ORDERS', placement: { tags: [tag] } as Placement };
        await site.withClient((_, jsm) => jsm.streams.add(config), site.connectedTo('n3', site.settings));
        await run('backup');
        const plan = await run(...replaceCommand, '--dry-run');
        assert.match(plan.out, /error 10058.* connect to a server of cluster west/);
        const { out } = await run(...replaceCommand);
        await assertPlaced('west', placement);
        assert.equal(out.includes('Its placement now names cluster west'), 'cluster' in placement, out);
        await site.withClient((_, jsm) => jsm.streams.delete('ORDERS'));
      }
    });

    it('keeps the stream there when a killed replace is rolled back', async () => {
      await createReplicatedStream();
      const hold = (bytes: Buffer) => {
        if (!/STREAM\.RESTORE\.ORDERS \S+ [1-9]/.test(bytes.toString('latin1'))) return undefined;
        child.kill('SIGKILL');
        return new Promise(() => undefined);
      };
      const relay = cleanUp(await startRelay({ target: new URL(site.server('n1').url).host, hold }), (each) =>
        each.cut(),
      );
      const { child, ended } = tool.start(...replaceCommand, ...connectTo(relay.url));
      assert.equal((await ended).code, null);
      await run('restore', '--resolve', 'roll-back', ...approval);
      await assertPlaced('west');
    });
  });
