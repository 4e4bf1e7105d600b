import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { newestV1Version } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

describe(`a leaf node that does not forward STREAM.DELETE to nats-server ${newestV1Version}`, () => {
  const tool = useTool();
  const cleanUp = useCleanUp();

  async function backUpOrders() {
    const options = { leafDomain: 'leaf', deniedExports: ['$JS.hub.API.STREAM.DELETE.*'] };
    const { hub, leaf } = cleanUp(await startHubAndLeaf(newestV1Version, newestV1Version, options), (each) =>
      each.stop(),
    );
    await withClient(hub.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', retention: RetentionPolicy.Interest });
      await jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
      await nc.jetstream().publish('ORDERS');
    });
    const target = ['--server', leaf.url, '--js-domain', 'hub', '--name', 'hub'];
    await tool.run(0, 'backup', ...target);
    return { hub, target };
  }

  it('fails a replace before it pauses the stream @quick', async () => {
    const { target } = await backUpOrders();
    const { out, log } = await tool.run(
      1,
      'restore',
      ...target,
      '--existing',
      'replace',
      '--confirm',
      'ORDERS',
      '--yes',
    );
    assert.doesNotMatch(out + log, /Publishers were rejected/);
  });

  it('restores an interest stream open, with a warning', async () => {
    const { hub, target } = await backUpOrders();
    await deleteStream(hub.url, 'ORDERS');

    const { out, log } = await tool.run(0, 'restore', ...target, '--yes');

    assert.match(out + log, /Stop the publishers of ORDERS first/);
    const streams = await withClient(hub.url, (_, jsm) => jsm.streams.list().next());
    assert.deepEqual(
      streams.map(({ config, state }) => [config.name, state.messages]),
      [['ORDERS', 1]],
    );
  });
});
