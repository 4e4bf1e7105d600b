import assert from 'node:assert/strict';
import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findPrintedCommand, listPrintedCommands, useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { withClient } from '../../../support/streams/sampleStreams';

const orders = { name: 'ORDERS', subjects: ['orders.*'] };
const worker = { stream_name: 'ORDERS', durable_name: 'worker', ack_policy: 'explicit' };

describe('the undo of an apply', () => {
  const { url, write, read, run, apply, folder, runInShell } = useToolWithServer();
  const readStream = () => withClient(url(), (_, jsm) => jsm.streams.info('ORDERS'));
  const readWorker = async () => (await withClient(url(), (_, jsm) => jsm.consumers.info('ORDERS', 'worker'))).config;
  const update = (fields: object) => withClient(url(), (_, jsm) => jsm.streams.update('ORDERS', fields));
  const lastUndoFolder = () => folder('backups/prod/undo', readdirSync(folder('backups/prod/undo')).sort().at(-1)!);

  /** Applies files, and returns the function that runs their undo. */
  async function change(files: Record<string, object>) {
    write(files);
    await apply(0, '--confirm', 'ORDERS', '--directory', 'backups');
    const saved = lastUndoFolder();
    return async (exitCode = 0, source = saved) => {
      const { out, log } = await run(exitCode, 'apply', source, '--update-streams', '--yes', '--directory', 'backups');
      return out + log;
    };
  }

  async function create(config: object, messages = 0): Promise<void> {
    write({ 'orders.json': { ...orders, ...config }, 'worker.json': worker });
    await apply(0);
    await withClient(url(), async (nc) => {
      for (let id = 0; id < messages; id += 1) await nc.jetstream().publish('orders.new', `${id}`);
    });
  }

  it('keeps the fields that another client has changed since @quick', async () => {
    await create({ max_msgs: 100 });
    const undo = await change({ 'orders.json': { ...orders, max_msgs: 50, max_age: 1e12 } });
    await update({ subjects: ['orders.*', 'returns.*'], description: 'new', max_age: 2e12 });
    assert.match(await undo(), /leaves max_age, because of a change/);
    const { max_msgs, subjects, description, max_age } = (await readStream()).config;
    assert.deepEqual([max_msgs, subjects, description, max_age], [100, ['orders.*', 'returns.*'], 'new', 2e12]);
  });

  it('keeps a duplicate window that a later max_age restricts', async () => {
    await create({ max_age: 3600e9 });
    const undo = await change({ 'orders.json': { ...orders, max_age: 60e9, max_msgs: 5 } });
    await update({ max_age: 90e9 });
    await undo();
    const { max_msgs, max_age, duplicate_window } = (await readStream()).config;
    assert.deepEqual([max_msgs, max_age, duplicate_window], [-1, 90e9, 60e9]);
  });

  it('sets back subjects, sources and metadata by element', async () => {
    await create({
      subjects: ['orders.*', 'old'],
      sources: [{ name: 'A' }, { name: 'B' }],
      metadata: { 'a.b': '1', gone: 'x' },
    });
    const sources = [{ name: 'B', filter_subject: 'b' }, { name: 'C' }];
    const undo = await change({
      'orders.json': { ...orders, subjects: ['orders.*', 'added'], sources, metadata: { 'a.b': '2', added: 'y' } },
    });
    await update({
      subjects: ['orders.*', 'added', 'theirs'],
      sources: [{ name: 'B', filter_subject: 'other' }, { name: 'C' }, { name: 'D' }],
      metadata: { 'a.b': '2', added: 'y', theirs: 'z' },
    });
    assert.match(await undo(), /leaves sources, because of a change/);
    const { config } = await readStream();
    assert.deepEqual(config.subjects.sort(), ['old', 'orders.*', 'theirs']);
    assert.deepEqual(config.sources?.map((each) => `${each.name}${each.filter_subject ?? ''}`).sort(), [
      'A',
      'Bother',
      'D',
    ]);
    const metadata = Object.entries(config.metadata ?? {}).filter(([key]) => !/^_nats|^jetstream-backup/.test(key));
    assert.deepEqual(Object.fromEntries(metadata), { 'a.b': '1', gone: 'x', theirs: 'z' });
  });

  it('leaves the stream of a changed consumer, and filters that have changed again', async () => {
    await create({});
    await change({ 'worker.json': { ...worker, filter_subject: 'orders.a' } });
    const undo = await change({
      'worker.json': { ...worker, filter_subjects: ['orders.a', 'orders.b'], max_deliver: 3 },
    });
    await update({ max_msgs: 7 });
    await withClient(url(), (_, jsm) =>
      jsm.consumers.update('ORDERS', 'worker', { filter_subjects: ['orders.a', 'orders.c'] }),
    );
    await undo();
    const { max_deliver, filter_subjects } = await readWorker();
    assert.deepEqual([max_deliver, filter_subjects], [-1, ['orders.a', 'orders.c']]);
    assert.equal((await readStream()).config.max_msgs, 7);
  });

  it('does not create a consumer that was deleted since', async () => {
    await create({});
    const undo = await change({ 'worker.json': { ...worker, max_deliver: 3 } });
    await withClient(url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'worker'));
    assert.match(await undo(), /does not create consumer worker of ORDERS again/);
    await assert.rejects(readWorker(), /not found/);
  });

  it('sets back all values from a folder without a record, or from a copy', async () => {
    await create({});
    const undo = await change({ 'orders.json': { ...orders, max_msgs: 50 } });
    const saved = lastUndoFolder();
    cpSync(saved, folder('copy'), { recursive: true });
    writeFileSync(join(saved, 'changes.record'), '{"format":2}');
    assert.match(await undo(1), /changes\.record is damaged, or was written by a newer version\. .* delete that file/);
    rmSync(join(saved, 'changes.record'));
    for (const source of [saved, folder('copy')]) {
      await update({ description: 'new' });
      await undo(0, source);
      assert.equal((await readStream()).config.description, undefined);
    }
  });

  it('prints the merge of the deleted messages and the export of the files, while those are needed', async () => {
    await create({}, 20);
    const undo = await change({ 'orders.json': { ...orders, max_msgs: 5 } });
    const output = await undo();
    assert.match(output, /deleted 15 messages from ORDERS, which an undo does not bring back/);
    assert.match(output, /orders\.json has the values that this undo sets back/);
    const [merge = '', save = ''] = listPrintedCommands(output).filter((line) => !line.includes(' apply '));
    assert.equal((await readStream()).state.messages, 5);
    await runInShell(`${merge} --confirm ORDERS --yes`);
    assert.equal((await readStream()).state.messages, 20);
    write({ 'worker.json': { ...worker, max_deliver: 7 } });
    await runInShell(save);
    assert.match(read('worker.json'), /"max_deliver":7/);
    write({ 'worker.json': worker });
    assert.doesNotMatch(read('orders.json'), /"max_msgs": ?5/);
    await run(0, 'drift', 'nats');
    rmSync(merge.split(' ')[2]!, { recursive: true });
    const repeated = await undo();
    assert.match(repeated, /safety backup can no longer be read/);
    assert.deepEqual(listPrintedCommands(repeated), []);
  });
});

describe('an apply that deletes', () => {
  const { url, write, run, apply, plan, folder, runInShell } = useToolWithServer();
  const flags = ['--confirm', 'ORDERS', '--directory', 'backups'];

  it('renames a stream with the steps that it prints', async () => {
    const republish = { src: 'orders.*', dest: 'copies.{{wildcard(1)}}' };
    write({ 'orders.json': { ...orders, republish }, 'worker.json': worker });
    await apply(0);
    const before = await withClient(url(), async (nc, jsm) => {
      for (let id = 0; id < 20; id += 1) await nc.jetstream().publish('orders.new', `${id}`);
      const consumer = await nc.jetstream().consumers.get('ORDERS', 'worker');
      for await (const message of await consumer.fetch({ max_messages: 12 })) await message.ackAck();
      return await jsm.streams.getMessage('ORDERS', { seq: 3 });
    });
    write({
      'orders.json': { ...orders, name: 'SALES', republish, max_msgs: 1000 },
      'worker.json': { ...worker, stream_name: 'SALES', max_deliver: 5 },
    });
    assert.match(await plan(0, '--delete', 'ORDERS'), /messages and consumer positions of ORDERS do not move to SALES/);
    const commands = listPrintedCommands(await apply(0, '--delete', 'ORDERS', ...flags));
    assert.match(commands[0] ?? '', /--existing replace-empty --rename-to SALES --keep-outputs/);
    await runInShell(`${commands[0]} --yes`);
    await runInShell(commands[1] ?? '');
    await run(0, 'drift', 'nats');
    await withClient(url(), async (_, jsm) => {
      assert.equal((await jsm.streams.getMessage('SALES', { seq: 3 })).timestamp, before.timestamp);
      assert.equal((await jsm.consumers.info('SALES', 'worker')).num_pending, 8);
    });
  });

  it('takes one safety backup for the consumers of a stream', async () => {
    const names = ['a', 'b', 'c'];
    write({ 'orders.json': orders });
    await apply(0);
    await withClient(url(), async (_, jsm) => {
      for (const durable_name of names)
        await jsm.consumers.add('ORDERS', { durable_name, ack_policy: 'explicit' as never });
    });
    const output = await apply(0, ...names.flatMap((name) => ['--delete', `ORDERS/${name}`]), ...flags);
    assert.equal(readdirSync(folder('backups/prod')).filter((name) => /^\d/.test(name)).length, 1);
    await runInShell(`${findPrintedCommand(output.slice(output.indexOf('consumer c of ORDERS, run')))} --yes`);
    assert.equal((await withClient(url(), (_, jsm) => jsm.consumers.info('ORDERS', 'c'))).name, 'c');
  });
});

describe('the deletion of several consumers of an interest stream', () => {
  const { url, write, apply, folder } = useToolWithServer();

  it('takes another safety backup if messages arrive in between', async () => {
    write({ 'orders.json': { ...orders, retention: 'interest' } });
    await apply(0);
    const names = ['a', 'b', 'c', 'd'];
    await withClient(url(), async (nc, jsm) => {
      for (const name of names)
        await jsm.consumers.add('ORDERS', {
          durable_name: name,
          filter_subject: `orders.${name}`,
          ack_policy: 'explicit' as never,
        });
      nc.subscribe('$JS.EVENT.ADVISORY.CONSUMER.DELETED.ORDERS.a', { callback: () => nc.publish('orders.d', 'late') });
      await apply(
        0,
        ...names.flatMap((name) => ['--delete', `ORDERS/${name}`]),
        '--confirm',
        'ORDERS',
        '--directory',
        'backups',
      );
    });
    assert.equal(readdirSync(folder('backups/prod')).filter((name) => /^\d/.test(name)).length, 2);
  });
});
