import assert from 'node:assert/strict';
import { useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { withClient } from '../../../support/streams/sampleStreams';

const format = (config: object) => `${JSON.stringify(config, undefined, 2)}\n`;

describe('the files that a user has written', () => {
  const { url, write, run, plan, apply } = useToolWithServer();
  beforeEach(() => withClient(url(), (_, jsm) => jsm.streams.add({ name: 'ORDERS' })));

  it('are named with the lines of their wrong values and misspelled fields @quick', async () => {
    write({
      'jobs.json': format({ config: { name: 'JOBS', Retention: 'work' } }),
      'new.json': format({ name: 'NEW', storage: 'file', max_mesages: 5, sources: [{ name: 'ORDERS', filter: 'a' }] }),
      'orders.json': format({ name: 'ORDERS', storage: 'file', max_mesages: 5 }),
      'worker.json': format({ stream_name: 'ORDERS', durable_name: 'worker', ack_policy: 'explicit', ack_time: 5 }),
      'stream_BROKEN.json': '{',
    });
    const planned = await plan(3);
    assert.match(planned, /0 changes would be applied, and 1 file cannot be used\./);
    for (const output of [planned, await apply(1)]) {
      assert.deepEqual(output.match(/\w+\.json, lines? \d( and \d)?$/gm)?.sort(), [
        'jobs.json, line 4',
        'new.json, lines 4 and 8',
        'orders.json, line 4',
        'worker.json, line 5',
      ]);
      assert.doesNotMatch(output, /json: unknown field/);
    }
  });

  it('are not reported as obsolete by an export before they are applied @quick', async () => {
    write({
      'stream_DRAFT.json': format({ name: 'DRAFT', retention: 'limits' }),
      'stream_ORDERS_consumer_draft.json': format({ durable_name: 'draft', ack_policy: 'explicit' }),
    });
    assert.doesNotMatch((await run(0, 'export', 'nats')).out, /draft/i);
  });
});
