import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { Deployment } from '../../support/servers/deployment';
import { newestV1Version, newestVersion } from '../../support/servers/tools';

for (const version of [newestV1Version, newestVersion])
  describe(`a stream without a placement in a supercluster of nats-server ${version}`, () => {
    const cleanUp = useCleanUp();
    const tool = useTool();

    it('moves in a merge or recreation only if the plan says so', async () => {
      const clusters = { east: ['n1', 'n2'], west: ['n3', 'n4'] };
      const site = cleanUp(await Deployment.start({ version, clusters }), (each) => each.stop());
      const runAt = async (server: string, ...args: string[]) => {
        const connection = ['--server', site.server(server).url, '--user', 'app', '--password', 'app'];
        const { out, log } = await tool.run(0, ...args, ...connection, '--name', 'prod');
        const { cluster } = await site.withClient((_, jsm) => jsm.streams.info('ORDERS'));
        return [/moves from cluster (\w+ to \w+)/.exec(out + log)?.[1], cluster?.name];
      };
      const approval = ['--yes', '--confirm', 'ORDERS'];
      const mergeAt = async (server: string) => {
        await site.withClient((_, jsm) => jsm.streams.deleteMessage('ORDERS', 1));
        return await runAt(server, 'restore', '--existing', 'merge', ...approval);
      };
      await site.createStream('ORDERS', 'n3');
      await site.fill('ORDERS', 5);
      await runAt('n3', 'backup');

      assert.deepEqual(await mergeAt('n3'), [undefined, 'west']);
      assert.deepEqual(await mergeAt('n1'), ['west to east', 'east']);
      const recreateAt = (server: string, config: object) => {
        writeFileSync(
          tool.folder('stream_ORDERS.json'),
          JSON.stringify({ name: 'ORDERS', subjects: ['ORDERS'], ...config }),
        );
        return runAt(server, 'apply', 'stream_ORDERS.json', '--update-streams', '--recreate', ...approval);
      };
      assert.deepEqual(await recreateAt('n3', { retention: 'workqueue' }), ['east to west', 'west']);
      assert.deepEqual(await recreateAt('n1', { retention: 'limits', placement: { cluster: 'west' } }), [
        undefined,
        'west',
      ]);
    });
  });
