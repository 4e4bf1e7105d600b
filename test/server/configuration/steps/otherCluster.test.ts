import assert from 'node:assert/strict';
import { useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { eventually } from '../../../support/eventually';
import { Deployment } from '../../../support/servers/deployment';
import { newestVersion } from '../../../support/servers/tools';

describe('an apply in a supercluster with a crashed server', () => {
  const cleanUp = useCleanUp();
  const tool = useConfigurationTool();

  it("is refused only for the streams that are in that server's cluster, or move to it", async () => {
    const clusters = { east: ['n1', 'n2'], west: ['n3', 'n4', 'n5'] };
    const site = cleanUp(await Deployment.start({ version: newestVersion, clusters }), (each) => each.stop());
    tool.select(site.server('n1').url.replace('//', '//app:app@'));
    const write = (name: string, config: object) =>
      tool.write({ [`${name}.json`]: { name, subjects: [name], ...config } });
    const interest = { retention: 'interest' };
    await site.createStream('WITNESS', 'n3', 3);
    await site.createStream('WEST', 'n3', 1, interest as object);
    await site.createStream('EAST', 'n1', 1, interest as object);
    const readWitness = async () => (await site.withClient((_, jsm) => jsm.streams.info('WITNESS'))).cluster?.replicas;
    const readActivity = async () => (await readWitness())?.find(({ name }) => name === 'n5')?.active ?? 0;
    await eventually(async () => assert.ok((await readActivity()) > 0));
    site.server('n5').signal('SIGKILL');
    await eventually(async () => assert.ok((await readActivity()) > 10e9));

    write('WEST', { ...interest, num_replicas: 3 });
    assert.match(await tool.plan(3, '--stream', 'WEST'), /servers are down: n5/);
    write('EAST', { ...interest, placement: { cluster: 'west' } });
    assert.match(await tool.plan(3, '--stream', 'EAST'), /servers are down: n5/);
    write('EAST', { ...interest, num_replicas: 2 });
    await tool.apply(0, '--stream', 'EAST');

    const { cluster } = await site.withClient((_, jsm) => jsm.streams.info('EAST'));
    assert.deepEqual([cluster?.name, cluster?.replicas?.length], ['east', 1]);
  });
});
