import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { findPrintedCommand, useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { withClient } from '../../../support/streams/sampleStreams';

describe('an excluded consumer', () => {
  const { write, read, plan, apply, run, url } = useToolWithServer();
  const orders = { name: 'ORDERS', subjects: ['orders.*'] };
  const exclusion = ['--exclude-consumer', 'pod-*'];
  const file = 'stream_ORDERS_consumer_pod-1.json';
  const listConsumers = () => withClient(url(), (_, jsm) => jsm.consumers.list('ORDERS').next());
  const editStream = (fields: object) => write({ 'stream_ORDERS.json': { ...orders, ...fields } });
  beforeEach(async () => {
    editStream({});
    await withClient(url(), async (nc, jsm) => {
      await jsm.streams.add(orders);
      await jsm.consumers.add('ORDERS', { durable_name: 'pod-1', ack_policy: AckPolicy.Explicit });
      for (const id of [1, 2, 3]) await nc.jetstream().publish(`orders.${id}`);
    });
  });

  it('is neither created nor reported if only its file is left', async () => {
    await run(0, 'export', 'nats');
    await withClient(url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'pod-1'));
    assert.match((await run(0, 'export', 'nats')).out, /pod-1/);
    assert.doesNotMatch((await run(0, 'export', 'nats', ...exclusion)).out, /pod-1/);
    await run(0, 'drift', 'nats', ...exclusion);
    await apply(0, ...exclusion);
    assert.deepEqual(await listConsumers(), []);
  });

  it('keeps a file that differs from the server', async () => {
    write({ [file]: { durable_name: 'pod-1', max_deliver: 5 } });
    await run(0, 'export', 'nats', ...exclusion);
    assert.match(read(file), /"max_deliver":5/);
    assert.doesNotMatch(await plan(0, ...exclusion), /pod-1/);
  });

  it('cannot be applied from its own file', async () => {
    write({ [file]: { durable_name: 'pod-1' } });
    const { out, log } = await run(2, 'apply', `nats/${file}`, '--yes', ...exclusion);
    assert.match(out + log, /is excluded.*--exclude-consumer/);
  });

  it('still holds the messages of a stream that gets interest retention', async () => {
    editStream({ retention: 'interest' });
    await plan(0, '--check', ...exclusion);
    await withClient(url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'pod-1'));
    assert.match(await plan(2, '--check', ...exclusion), /Deletes .*3 messages/);
  });

  it('keeps its position through a recreation', async () => {
    await withClient(url(), async (nc) =>
      (await (await nc.jetstream().consumers.get('ORDERS', 'pod-1')).next())?.ackAck(),
    );
    editStream({ retention: 'workqueue' });
    assert.match(findPrintedCommand(await plan(3, ...exclusion)), /--exclude-consumer 'pod-\*'/);
    await apply(0, '--recreate', '--confirm', 'ORDERS', '--safety-directory', 'safety', ...exclusion);
    assert.deepEqual(
      (await listConsumers()).map((each) => [each.name, each.num_pending]),
      [['pod-1', 2]],
    );
  });

  it('prevents a recreation that could not keep it', async () => {
    await withClient(url(), (_, jsm) =>
      jsm.consumers.add('ORDERS', { durable_name: 'pod-2', ack_policy: AckPolicy.Explicit }),
    );
    editStream({ retention: 'workqueue' });
    assert.match(await plan(3, '--recreate', ...exclusion), /cannot apply stream ORDERS[^]*pod-/);
  });

  it('is not suggested if a setting differs too', async () => {
    editStream({ max_msgs: 10 });
    assert.doesNotMatch((await run(5, 'drift', 'nats')).out, /--exclude-consumer/);
  });

  it('must have a pattern that a name can match', async () => {
    for (const command of ['export', 'drift']) await run(2, command, 'nats', '--exclude-consumer', 'ORDERS.pod-*');
  });
});
