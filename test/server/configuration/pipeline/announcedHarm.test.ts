import assert from 'node:assert/strict';
import type { RestoreConfigurationResult } from '../../../../src/engine';
import { answerOnTerminal } from '../../../support/cli/answerOnTerminal';
import {
  findPrintedCommand,
  listPrintedCommands,
  useConfigurationTool,
  useToolWithServer,
} from '../../../support/cli/useConfigurationTool';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const orders = { name: 'ORDERS', subjects: ['orders.*'] };

describe('applying an edit that deletes messages', () => {
  const tool = useToolWithServer(natsServerVersions[1]);
  const { url, run, write, plan, apply, runInShell } = tool;
  const count = () => withClient(url(), async (_, jsm) => (await jsm.streams.info('ORDERS')).state.messages);
  const fill = async (config: object = {}) => {
    write({ 'orders.json': { ...orders, ...config } });
    await apply(0);
    await withClient(url(), async (nc) => {
      for (let id = 0; id < 20; id += 1) await nc.jetstream().publish('orders.new', `${id}`);
    });
    write({ 'orders.json': { ...orders, ...config, max_msgs: 5 } });
  };

  it('prints commands that back up, apply and bring the messages back', async () => {
    await fill();
    const { out: dryRun } = await run(0, 'apply', 'nats', '--dry-run', '--directory', 'backups');
    assert.match(await plan(0), /safety backup of ORDERS is taken first/);
    assert.match(dryRun, /--update-streams --confirm ORDERS/);
    const applied = await runInShell(findPrintedCommand(dryRun));
    assert.doesNotMatch(applied, /cannot be brought back|without a safety backup/);
    assert.equal(await count(), 5);
    for (const command of listPrintedCommands(applied)) await runInShell(`${command} --yes --confirm ORDERS`);
    assert.equal(await count(), 20);
  });

  it('promises no undo without a backup', async () => {
    await fill();
    assert.match((await run(2, 'apply', 'nats', '--update-streams')).log, /add --yes --confirm ORDERS$/m);
    const output = await apply(0, '--confirm', 'ORDERS', '--no-backup-first');
    assert.match(output, /Deleted 15 messages from ORDERS without a safety backup/);
    assert.doesNotMatch(output, /To undo/);
  });

  it('prints a command that works for a stream that cannot be backed up', async () => {
    await fill({ storage: 'memory' });
    const dryRun = await plan(0);
    assert.match(dryRun, /cannot restore messages into memory streams/);
    await runInShell(findPrintedCommand(dryRun));
    assert.equal(await count(), 5);
  });

  it('counts the messages of consumers that inherit an inactive_threshold', async () => {
    write({ 'mail.json': { durable_name: 'mail', ack_policy: 'all' } });
    await fill({ retention: 'interest' });
    write({ 'orders.json': { ...orders, retention: 'interest', consumer_limits: { inactive_threshold: 60e9 } } });
    assert.match(await apply(2), /Deletes up to 20 messages: later/);
  });

  it('counts the messages of two consumers that swap their filters', async () => {
    const consumer = (name: string, subject: string) => ({ durable_name: name, filter_subject: `orders.${subject}` });
    write({ 'a.json': consumer('A', 'old'), 'b.json': consumer('B', 'new') });
    await fill({ retention: 'interest' });
    write({
      'orders.json': { ...orders, retention: 'interest' },
      'a.json': consumer('A', 'new'),
      'b.json': consumer('B', 'old'),
    });
    assert.match(await apply(2), /Deletes up to 20 messages/);
  });

  it('backs up after the typed name on a terminal', async function () {
    if (process.platform !== 'linux') this.skip();
    await fill();
    const args = ['apply', 'nats', '--update-streams', '--directory', 'backups'];
    const { screen } = await answerOnTerminal(tool, args, { '[y/N]': 'y', 'Type its name': 'ORDERS' });
    assert.match(screen, /were saved in/);
    assert.equal(await count(), 5);
  });

  it('requires confirmation for interest retention only once the messages are not needed @quick', async () => {
    const consumer = (name: string) => ({ durable_name: name, ack_policy: 'all', filter_subject: `orders.${name}` });
    write({ 'new.json': consumer('new'), 'idle.json': consumer('idle') });
    await fill();
    write({ 'orders.json': { ...orders, retention: 'interest' } });
    assert.doesNotMatch(await plan(0), /Deletes/);
    await withClient(url(), async (nc) => {
      const active = await nc.jetstream().consumers.get('ORDERS', 'new');
      for await (const message of await active.fetch({ max_messages: 20 })) await message.ackAck();
    });
    assert.match(await apply(2), /Deletes up to 20 messages/);
    await withClient(url(), (_, jsm) => jsm.consumers.add('ORDERS', { durable_name: 'unfiltered' }));
    await apply(0);
    assert.equal(await count(), 20);
  });
});

describe('moving a subject to another stream', () => {
  const { url, run, runWithJson, write, apply } = useToolWithServer();
  const returns = { name: 'RETURNS', subjects: ['orders.returned'] };
  const publish = (subject = 'orders.returned') =>
    withClient(url(), async (nc) => (await nc.jetstream().publish(subject)).stream);
  beforeEach(async () => {
    await withClient(url(), (_, jsm) => jsm.streams.add(orders));
    write({ 'orders.json': { ...orders, subjects: ['orders.new'] } });
  });

  const mistakes = {
    'a rule rejects the receiver': { ...returns, num_replicas: 3 },
    'the server rejects the receiver': { ...returns, max_age: 1 },
    "the receiver's file has an invalid value": { ...returns, max_age: '7d' },
    "the receiver's subject is invalid": { ...returns, subjects: ['orders..returned'] },
    "the receiver's field is misspelled": { name: 'RETURNS', storage: 'file', subject: ['orders.returned'] },
    "the receiver's file is not JSON": '{ "name": "RETURNS", "subjects": [',
  };
  for (const [mistake, file] of Object.entries(mistakes)) {
    it(`keeps the subject if ${mistake}`, async () => {
      write({ 'returns.json': file, 'other.json': { name: 'OTHER', subjects: ['other'] } });
      assert.match(await apply(3), /ORDERS is not updated/);
      assert.deepEqual([await publish(), await publish('other')], ['ORDERS', 'OTHER']);
    });
  }

  it('keeps the subject if the update of an existing receiver is rejected @quick', async () => {
    await withClient(url(), (_, jsm) => jsm.streams.add({ ...returns, subjects: ['refunds'] }));
    write({ 'returns.json': { ...returns, storage: 'memory' } });
    assert.match(await apply(1), /ORDERS is not updated/);
    assert.equal(await publish(), 'ORDERS');
  });

  it('keeps each subject of a chain whose last receiver is rejected', async () => {
    await withClient(url(), (_, jsm) => jsm.streams.add({ ...returns, subjects: ['refunds'] }));
    write({ 'returns.json': returns, 'refunds.json': { name: 'REFUNDS', subjects: ['refunds'], max_age: 1 } });
    await apply(1);
    assert.deepEqual([await publish(), await publish('refunds')], ['ORDERS', 'RETURNS']);
  });

  it('moves the subject although a consumer file is invalid', async () => {
    write({ 'returns.json': returns, 'mail.json': { durable_name: 'mail', ack_wait: '5s' } });
    await apply(3);
    assert.equal(await publish(), 'RETURNS');
  });

  it('gives back only the subject of a receiver that fails when it is sent', async () => {
    write({
      'returns.json': { ...returns, max_bytes: 2 ** 52 },
      'paid.json': { name: 'PAID', subjects: ['orders.paid'] },
    });
    assert.match(await apply(3), /ORDERS was updated but keeps orders\.returned/);
    assert.deepEqual([await publish(), await publish('orders.paid')], ['ORDERS', 'PAID']);
  });

  it('keeps the subject until an undo can return it', async () => {
    await withClient(url(), (_, jsm) => jsm.streams.add({ ...returns, subjects: ['refunds'] }));
    write({ 'orders.json': { ...orders, subjects: ['orders.new'], deny_purge: true }, 'returns.json': returns });
    const { result } = await runWithJson<RestoreConfigurationResult>(0, 'apply', 'nats', '--update-streams', '--yes');
    const undo = ['apply', result.saved ?? '', '--update-streams', '--yes'];
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'PAID', subjects: ['orders.paid'] }));
    await run(1, ...undo);
    assert.equal(await publish(), 'RETURNS');
    await withClient(url(), (_, jsm) => jsm.streams.delete('PAID'));
    await run(0, ...undo);
    assert.equal(await publish(), 'ORDERS');
  });
});

describe('applying one folder to a cluster', () => {
  const { select, run, runWithJson, write, plan, apply } = useConfigurationTool();
  let cluster: Cluster;
  before(async () => {
    cluster = await startCluster({ version: natsServerVersions.at(-1) ?? '' });
  });
  after(() => cluster.stop());
  beforeEach(async () => {
    select(cluster.url);
    write({ 'orders.json': orders });
    await apply(0, '--replicas', '3');
  });

  it('has no drift with the same overrides', async () => {
    await run(0, 'drift', 'nats', '--replicas', '3');
    await run(5, 'drift', 'nats');
  });

  it('warns of fewer replicas in the plan and the result', async () => {
    const warning = /With 1 replica instead of 3, stream ORDERS no longer survives the loss of one server/;
    assert.match(await plan(0, '--replicas', '2'), /no longer stays available during an outage of 1 server/);
    const dryRun = await plan(0);
    assert.match(dryRun, warning);
    assert.doesNotMatch(dryRun, /free space/);
    assert.match((await runWithJson(0, 'apply', 'nats', '--update-streams', '--yes')).details.join(), warning);
  });

  it('prints the warning of fewer replicas once', async () => {
    assert.equal((await apply(0)).match(/With 1 replica instead of 3, stream ORDERS/g)?.length, 1);
  });
});
