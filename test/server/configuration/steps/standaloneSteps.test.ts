import assert from 'node:assert/strict';
import { withApplyMark } from '../../../../src/engine/config/fields/marks';
import { useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { eventually } from '../../../support/eventually';
import { requestApi } from '../../../support/streams/consumerClients';
import { withClient } from '../../../support/streams/sampleStreams';

describe('the steps of an apply on a standalone server', () => {
  const tool = useToolWithServer();
  const worker = { durable_name: 'C', ack_policy: 'explicit' };

  it('lower the values of consumers before the consumer_limits of their stream', async () => {
    const write = (limit: number, own: number) =>
      tool.write({
        'stream_S.json': { name: 'S', consumer_limits: { max_ack_pending: limit } },
        'stream_S_consumer_C.json': { ...worker, max_ack_pending: own, description: `at most ${own}` },
        'stream_S_consumer_D.json': { ...worker, durable_name: 'D' },
      });
    write(500, 400);
    await tool.apply(0);
    write(100, 200);
    assert.match(await tool.plan(3), /max_ack_pending exceeds 100 on consumer C/);
    write(100, 50);
    assert.match(await tool.apply(0), /Bring C and D within the new consumer_limits/);
    await tool.run(0, 'drift', 'nats');
  });

  it('remove the unneeded messages among the last 99,000 sequences, and report the others', () =>
    withClient(tool.url(), async (client, jsm) => {
      const stream = { name: 'S', subjects: ['s.*'], retention: 'interest' };
      const consumer = { ...worker, filter_subject: 's.needed' };
      await requestApi(client, 'STREAM.CREATE.S', withApplyMark(stream, ['retention'], {}));
      await requestApi(client, 'CONSUMER.DURABLE.CREATE.S.C', { stream_name: 'S', config: consumer });
      await client.jetstream().publish('s.needed');
      for (let count = 1; count <= 110_000; count += 1)
        if (count % 5000 === 0) await client.jetstream({ timeout: 60_000 }).publish('s.other');
        else client.publish('s.other');
      tool.write({ 'stream_S.json': stream, 'stream_S_consumer_C.json': consumer });
      assert.match(await tool.apply(0), /keeps up to 11,000 messages that no consumer needs/);
      await eventually(async () => assert.ok((await jsm.streams.info('S')).state.messages <= 11_000));
    }));
});
