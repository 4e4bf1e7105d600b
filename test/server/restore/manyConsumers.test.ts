import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { useTool } from '../../support/engine/useTool';
import { withNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

describe(`a stream with 1,010 consumers on nats-server ${newestVersion}, which allows that many`, () => {
  const tool = useTool();

  it('can be declared again after the command that its restore prints', async () => {
    const config = `jetstream { store_dir: ${JSON.stringify(tool.folder('store'))}, limits { default_max_consumers: 2000 } }`;
    await withNatsServer({ version: newestVersion, jetstream: false, config }, async ({ url }) => {
      const target = ['--server', url, '--name', 'test', '--directory', tool.folder('sets')];
      const declare = () => withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
      await declare();
      await withClient(url, async (_, jsm) => {
        for (let index = 0; index < 1010; index += 1)
          await jsm.consumers.add('ORDERS', { durable_name: `C${index}`, ack_policy: AckPolicy.Explicit });
      });
      await tool.run(0, 'backup', ...target);
      await deleteStream(url, 'ORDERS');

      const { out } = await tool.run(0, 'restore', ...target, '--yes');
      assert.match(out, /ORDERS: .*10058 because of max_consumers 1,000,000/);
      await assert.rejects(declare(), /already in use with a different configuration/);

      const [, command = ''] = /jetstream-backup (apply .*)/.exec(out) ?? assert.fail(out);
      await tool.run(0, ...command.split(' '), '--yes');
      assert.equal((await declare()).state.consumer_count, 1010);
    });
  });
});
