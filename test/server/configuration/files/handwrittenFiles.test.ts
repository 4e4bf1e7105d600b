import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import type { BackupConfigurationResult, RestoreConfigurationResult } from '../../../../src/engine';
import { writeFiles, type FileTree } from '../../../support/disk/writeFiles';
import { useTool } from '../../../support/engine/useTool';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../../support/servers/natsCli';
import { withClient } from '../../../support/streams/sampleStreams';

const orders = '{ "name": "ORDERS", "subjects": ["orders.>"] }\n';
const jobs = '{ "name": "JOBS", "subjects": ["jobs.>"] }\n';
const fields = '"durable_name": "NEW", "ack_policy": "explicit", "max_ack_pending": 50';
const consumer = `{ ${fields} }\n`;
const namedConsumer = `{ "stream_name": "ORDERS", ${fields} }\n`;

eachServerTiered('handwritten configuration files', (server) => {
  const tool = useTool();
  const write = (files: FileTree) => writeFiles(tool.folder('nats'), files);
  const read = (name: string) => readFileSync(tool.folder('nats', name), 'utf8');
  const run = async (exitCode: number, ...args: string[]) => {
    const { out, log } = await tool.run(exitCode, ...args, '--server', server().url);
    return out + log;
  };
  const apply = (...args: string[]) => run(0, 'apply', ...args, '--yes');
  const save = async (...args: string[]) =>
    (await tool.runWithJson<BackupConfigurationResult>(0, 'export', 'nats', '--server', server().url, ...args)).result;
  const addStream = (name: string) => withClient(server().url, (_, jsm) => jsm.streams.add({ name }));
  const raiseLimit = () =>
    withClient(server().url, (_, jsm) => jsm.consumers.update('ORDERS', 'NEW', { max_ack_pending: 70 }));
  const readLimit = async () =>
    (await withClient(server().url, (_, jsm) => jsm.consumers.info('ORDERS', 'NEW'))).config.max_ack_pending;

  beforeEach(() =>
    withClient(server().url, async (_, jsm) => {
      for await (const name of jsm.streams.names()) await jsm.streams.delete(name);
    }),
  );

  for (const [layout, name, text, planned] of [
    ["in its stream's folder @quick", 'consumers/ORDERS/new.json', consumer, /folder is named after this stream/],
    ['next to the only stream', 'streams/new.json', consumer, /define only this stream/],
    ['that names its stream', 'new.json', namedConsumer, /create consumer NEW of ORDERS/],
    ['in a create request', 'new.json', `{ "stream_name": "ORDERS", "config": { ${fields} } }`, /NEW of ORDERS/],
  ] as const) {
    it(`are applied and saved in place, with a consumer ${layout}`, async () => {
      write({ 'streams/orders.json': orders, [name]: text });
      const { mode } = statSync(tool.folder('nats', name));
      assert.match(await apply('nats'), planned);
      assert.deepEqual((await save()).written, []);
      await raiseLimit();
      await run(5, 'drift', 'nats');
      const { written, replaced = '' } = await save();
      assert.deepEqual([written, read(name)], [[name], text.replace('50', '70')]);
      assert.equal(statSync(tool.folder('nats', name)).mode, mode);
      await apply(replaced, '--update-streams');
      assert.equal(await readLimit(), 50);
    });
  }

  it('get a stream_name that the NATS CLI accepts, if a save adds a second stream', async () => {
    write({ 'stream.json': orders, 'consumer.json': consumer });
    await apply('nats/stream.json');
    await addStream('JOBS');
    assert.deepEqual((await save()).written, ['consumer.json', 'stream_JOBS.json']);
    assert.equal(read('consumer.json'), namedConsumer);
    const file = tool.folder('nats', 'consumer.json');
    await runNatsCliOrThrow(['--server', server().url, 'consumer', 'add', 'ORDERS', '--config', file]);
    await run(0, 'drift', 'nats');
  });

  it('keep their stream field if a save changes them', async () => {
    const name = 'stream_ORDERS_consumer_NEW.json';
    write({ 'orders.json': orders, [name]: `{ "stream": "ORDERS", ${fields} }` });
    await apply('nats');
    const applied = read(name);
    write({ [name]: `{ "stream": "ORDERS", "description": "edited", ${fields} }` });
    assert.deepEqual((await save()).written, [name]);
    assert.equal(read(name), applied);
    assert.deepEqual((await save()).written, []);
  });

  it('are neither applied nor duplicated while their stream is ambiguous', async () => {
    write({ 'orders.json': orders, 'jobs.json': jobs, 'new.json': consumer });
    const args = ['apply', 'nats', '--yes', '--server', server().url];
    const { problems, applied } = (await tool.runWithJson<RestoreConfigurationResult>(3, ...args)).result;
    assert.deepEqual([applied.length, problems[0]?.candidates], [2, ['JOBS', 'ORDERS']]);
    assert.match(await apply('nats/new.json', '--stream', 'ORDERS'), /You specified this stream/);
    assert.match(await run(3, 'export', 'nats'), /Candidates: JOBS, ORDERS\..*--stream/);
    assert.equal(readdirSync(tool.folder('nats')).length, 3);
    await run(0, 'drift', 'nats/new.json', '--stream', 'ORDERS');
    assert.deepEqual((await save('--stream', 'JOBS')).written, []);
    await run(3, 'export', 'nats', '--stream', 'ORDERS');
    assert.equal(read('new.json'), consumer);
    write({ 'new.json': namedConsumer });
    await run(0, 'drift', 'nats');
  });

  for (const [scope, exitCode, args] of [
    ['all streams', 3, []],
    ['a third stream', 0, ['--stream', 'OTHER']],
  ] as const) {
    it(`get no stream_name from a save of ${scope}, if only another stream has the consumer`, async () => {
      write({ 'orders.json': orders, 'new.json': consumer });
      await apply('nats/orders.json');
      for (const name of ['JOBS', 'OTHER']) await addStream(name);
      await apply('nats/new.json', '--stream', 'JOBS');
      assert.match(await run(exitCode, 'export', 'nats', ...args), /new\.json.*Candidates: JOBS, ORDERS/);
      assert.equal(read('new.json'), consumer);
    });
  }

  it("are applied with a warning if --stream contradicts their folder's name", async () => {
    write({ 'consumers/JOBS/new.json': consumer });
    for (const name of ['JOBS', 'ORDERS']) await addStream(name);
    const applyTo = (stream: string) => apply('nats/consumers/JOBS/new.json', '--stream', stream);
    assert.match(await applyTo('ORDERS'), /suggests stream JOBS, but you specified ORDERS/);
    assert.doesNotMatch(await applyTo('JOBS'), /suggests/);
  });

  it('get no undo copies in their own folder if it is named undo', async () => {
    await addStream('ORDERS');
    write({ 'undo/orders.json': orders });
    assert.match(await run(0, 'export', 'nats/undo'), /previous contents/);
    assert.deepEqual(readdirSync(tool.folder('nats', 'undo')), ['orders.json']);
  });

  it('are selected by a pattern if only the server has the stream of their folder', async () => {
    await addStream('ORDERS');
    write({ 'jobs.json': jobs, 'orders/new.json': consumer });
    await apply('nats', '--stream', '*S');
    assert.equal(await readLimit(), 50);
  });

  it('are reported by drift and export if one is a NACK resource', async () => {
    write({ 'orders.json': orders, 'returns.yaml': 'apiVersion: jetstream.nats.io/v1beta2\nkind: Stream\n' });
    await apply('nats/orders.json');
    assert.match(await run(3, 'drift', 'nats'), /returns\.yaml is .*NACK[^]*jetstream-backup export '<FOLDER>'/);
    assert.match(await run(0, 'export', 'nats'), /returns\.yaml is .*NACK/);
  });
});
