import assert from 'node:assert/strict';
import { findPrintedCommand, useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { withClient } from '../../../support/streams/sampleStreams';

const orders = { name: 'ORDERS', subjects: ['orders.*'] };

describe('sealing a stream', () => {
  const { url, run, write, plan, apply, runInShell } = useToolWithServer();
  const isSealed = () => withClient(url(), async (_, jsm) => (await jsm.streams.info('ORDERS')).config.sealed);

  it('needs the name of the stream, but no folder for a safety backup @quick', async () => {
    await withClient(url(), (_, jsm) => jsm.streams.add(orders));
    write({ 'orders.json': { ...orders, sealed: true } });
    const { log } = await run(2, 'apply', 'nats', '--update-streams', '--yes');
    assert.match(log, /seals 1 stream, which cannot be undone\. To proceed, add --confirm ORDERS/);
    assert.equal(await isSealed(), false);
    await runInShell(findPrintedCommand(await plan(2, '--check')));
    assert.equal(await isSealed(), true);
    await apply(0);
  });
});

describe('creating a deleted consumer whose position is in a backup', () => {
  const { url, run, write, plan, apply, runInShell } = useToolWithServer();
  const location = ['--directory', 'backups'];
  const publish = (subject: string) => withClient(url(), (nc) => nc.jetstream().publish(subject));
  const countPending = () =>
    withClient(url(), async (_, jsm) => (await jsm.consumers.info('ORDERS', 'mail')).num_pending);

  async function deleteAfterBackup(fields: object): Promise<void> {
    const mail = { durable_name: 'mail', ack_policy: 'explicit', filter_subject: 'orders.new', ...fields };
    write({ 'orders.json': orders, 'mail.json': mail });
    await apply(0);
    await publish('orders.other');
    await run(0, 'backup', ...location);
    await withClient(url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'mail'));
  }

  it('needs a confirmation if it would skip messages, and first prints the restore that delivers them @quick', async () => {
    await deleteAfterBackup({ deliver_policy: 'new' });
    await publish('orders.new');
    assert.match(findPrintedCommand(await plan(2, '--check', ...location)), /restore .* --consumer mail/);
    const { out, log } = await run(2, 'apply', 'nats', '--yes', ...location);
    assert.match(log, /would skip messages of 1 stream.*add --confirm ORDERS/);
    await runInShell(`${findPrintedCommand(out)} --yes`);
    assert.equal(await countPending(), 1);
  });

  it('skips the messages after a confirmation', async () => {
    await deleteAfterBackup({ deliver_policy: 'last' });
    for (let count = 0; count < 3; count += 1) await publish('orders.new');
    await apply(2, ...location);
    await apply(0, '--confirm', 'ORDERS', ...location);
    assert.equal(await countPending(), 1);
  });

  for (const [condition, fields, subject] of [
    ['it delivers all messages', {}, 'orders.new'],
    ['its fixed start precedes the position', { deliver_policy: 'by_start_sequence', opt_start_seq: 1 }, 'orders.new'],
    ['no later message matches its filter', { deliver_policy: 'new' }, 'orders.other'],
  ] as const) {
    it(`needs no confirmation if ${condition}`, async () => {
      await deleteAfterBackup(fields);
      await publish(subject);
      await apply(0, ...location);
    });
  }
});
