import assert from 'node:assert/strict';
import { useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { withClient } from '../../../support/streams/sampleStreams';

describe('configuration files with comments', () => {
  const { write, read, apply, run, url } = useToolWithServer();
  const eu = { '//': 'Frankfurt', name: 'EU' };
  const us = { _comment: 'Ohio', name: 'US' };
  const all = {
    $schema: './stream.schema.json',
    '//': ['All', 'regions'],
    name: 'ALL',
    max_msgs: 10,
    sources: [eu, us],
  };
  const mail = { _comment: 'Sends receipts', stream_name: 'ALL', durable_name: 'mail', metadata: { _comment: 'data' } };

  it('are applied without their comment fields, which are not drift', async () => {
    write({ 'all.json': all, 'mail.json': mail });
    await apply(0);
    await run(0, 'drift', 'nats');
    assert.match((await run(0, 'export', 'nats')).out, /Wrote 0 files/);
    const { config } = await withClient(url(), (_, jsm) => jsm.consumers.info('ALL', 'mail'));
    assert.equal(config.metadata?.['_comment'], 'data');
  });

  it('keep their comment fields if an export changes the values next to them', async () => {
    write({ 'all.json': all });
    const sources = [{ name: 'EU' }, { name: 'US', filter_subject: 'us.new' }, { name: 'ASIA' }];
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'ALL', max_msgs: 20, sources }));
    await run(0, 'export', 'nats');
    assert.deepEqual(JSON.parse(read('all.json')), {
      ...all,
      max_msgs: 20,
      sources: [eu, { ...us, ...sources[1] }, sources[2]],
    });
  });

  it('keep the comments of subject transforms, and of sources with the same origin', async () => {
    const paid = { name: 'EU', filter_subject: 'eu.paid' };
    const sent = { name: 'EU', filter_subject: 'eu.sent' };
    const transform = { src: 'us.>', dest: 'all.>' };
    const annotate = (second: object, dest: string) => [
      { ...paid, '//': 'Billing' },
      { ...second, '//': 'Shipping' },
      { name: 'US', subject_transforms: [{ ...transform, dest, '//': 'Legacy subjects' }] },
    ];
    write({ 'all.json': { ...all, sources: annotate({ ...sent, filter_subject: 'eu.old' }, 'old.>') } });
    const sources = [paid, sent, { name: 'US', subject_transforms: [transform] }, { name: 'ASIA' }];
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'ALL', max_msgs: 10, sources }));
    await run(0, 'export', 'nats');
    assert.deepEqual(JSON.parse(read('all.json')), { ...all, sources: [...annotate(sent, 'all.>'), { name: 'ASIA' }] });
  });

  it('are rejected with the advice to use a field if the comment is not JSON', async () => {
    write({ 'orders.json': '{\n  // All orders\n  "name": "ORDERS", "subjects": ["orders.*"]\n}' });
    assert.match(await apply(1), /line 2, .*Write the comment as a field, such as "\/\/"/);
  });
});
