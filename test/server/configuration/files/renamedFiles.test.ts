import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { AckPolicy, type JetStreamManager } from 'nats';
import { readConfigurations } from '../../../../src/engine/backupSet/sources/readConfigurations';
import {
  backupConfiguration,
  type BackupConfigurationRequest,
} from '../../../../src/engine/jobs/configuration/backupConfiguration';
import { compareConfiguration } from '../../../../src/engine/jobs/configuration/compare/compareLive';
import { expandStreamSelection } from '../../../../src/engine/jobs/configuration/read/expandStreamSelection';
import { assessDrift } from '../../../../src/engine/jobs/configuration/assessDrift';
import { eachServer } from '../../../support/servers/eachServer';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { withClient } from '../../../support/streams/sampleStreams';
import { useTempDir } from '../../../support/disk/tempDir';

const neverAborted = new AbortController().signal;

eachServer('renamed and moved configuration files', (server) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  const pathOf = (name: string) => temp('config', name);
  const read = (name: string) => readFileSync(pathOf(name), 'utf8');
  const edit = (name: string, from: string, to: string) => {
    assert.ok(read(name).includes(from));
    writeFileSync(pathOf(name), read(name).replace(from, to));
  };
  const move = (from: string, to: string) => {
    mkdirSync(dirname(pathOf(to)), { recursive: true });
    renameSync(pathOf(from), pathOf(to));
  };
  const withManager = <T>(body: (manager: JetStreamManager) => Promise<T>) =>
    withClient(server().url, (_, manager) => body(manager));
  const addConsumer = (name: string) =>
    withManager((manager) => manager.consumers.add('ORDERS', { durable_name: name, ack_policy: AckPolicy.Explicit }));
  const backUp = async (overrides: Partial<BackupConfigurationRequest> = {}) => {
    const request = { settings: settings(), directory: temp('config'), ...overrides };
    return (await finishRun((ctx) => backupConfiguration(request, ctx))).result;
  };
  const checkDrift = async (streams?: string[]) => {
    const request = { settings: settings(), source: temp('config'), ...(streams && { streams }) };
    const { pairs, problems } = (await finishRun((ctx) => compareConfiguration(request, ctx))).result;
    return assessDrift({ compared: pairs.map(({ compared }) => compared), problems }, streams);
  };
  const assertNoDrift = async (streams?: string[]) => {
    const { status, details } = await checkDrift(streams);
    assert.deepEqual([status, details], ['ok', []]);
  };
  const streamFile = 'stream_ORDERS.json';
  const consumerFile = 'stream_ORDERS_consumer_NEW.json';

  beforeEach(async () => {
    await withManager(async (manager) => {
      for await (const name of manager.streams.names()) await manager.streams.delete(name);
      for (const name of ['ORDERS', 'JOBS']) await manager.streams.add({ name, subjects: [name] });
    });
    await addConsumer('NEW');
    await backUp();
  });

  for (const [newStreamFile, newConsumerFile, addedFile] of [
    ['Orders Europe.JSON', consumerFile, 'Orders Europe_consumer_ADDED.json'],
    [`eu/${streamFile}`, `eu/${consumerFile}`, 'eu/stream_ORDERS_consumer_ADDED.json'],
    ['a/b/orders.json', 'a/b/orders_consumer_NEW.json', 'a/b/orders_consumer_ADDED.json'],
    [`${'o'.repeat(240)}.json`, consumerFile, 'stream_ORDERS_consumer_ADDED.json'],
  ] as const) {
    it(`are updated in place, with the stream in ${newStreamFile.slice(0, 24)}`, async () => {
      move(streamFile, newStreamFile);
      move(consumerFile, newConsumerFile);
      await assertNoDrift();
      assert.deepEqual((await backUp()).written, []);
      edit(newConsumerFile, '30000000000', '60000000000');
      await addConsumer('ADDED');
      const { written, replaced = '' } = await backUp();
      assert.deepEqual(written, [addedFile, newConsumerFile].sort());
      const saved = await readConfigurations(replaced);
      assert.deepEqual(
        [saved.problems, saved.configurations.map(({ stream, config }) => [stream, config['ack_wait']])],
        [
          [],
          [
            ['ORDERS', undefined],
            ['ORDERS', 60000000000],
          ],
        ],
      );
      edit(newStreamFile, '"max_age": 0', '"max_age": 5');
      const second = await backUp();
      assert.deepEqual(second.written, [newStreamFile]);
      assert.match(readFileSync(join(second.replaced ?? '', newStreamFile), 'utf8'), /"max_age": 5/);
      await assertNoDrift();
    });
  }

  it('are not duplicated if a consumer file is in another folder than its stream file', async () => {
    move(streamFile, 'eu/orders.json');
    assert.deepEqual((await backUp()).written, []);
    await assertNoDrift();
  });

  it('record the stream that the user chose, and are copied to the given undo folder', async () => {
    move(consumerFile, 'new.json');
    const consumerStreams = { [pathOf('new.json')]: 'ORDERS' };
    const { written, unchanged, replaced = '' } = await backUp({ consumerStreams, undoFolder: temp('elsewhere') });
    assert.deepEqual([written, unchanged.length, dirname(replaced)], [['new.json'], 2, temp('elsewhere')]);
    await assertNoDrift();
  });

  it('are not updated in a backup set, an undo folder or a linked folder', async () => {
    const { directory: set = '' } = (await runBackup(backupRequest(settings(), temp('sets')))).result;
    cpSync(set, pathOf('kept'), { recursive: true });
    for (const copy of [pathOf('undo/old'), temp('outside')]) cpSync(pathOf(streamFile), join(copy, streamFile));
    symlinkSync(temp('outside'), pathOf('linked'));
    rmSync(pathOf(streamFile));
    await withManager((manager) => manager.streams.update('ORDERS', { max_msgs: 5 }));
    const { written, failed } = await backUp();
    assert.deepEqual([written, failed], [[streamFile], []]);
  });

  it('are not written through a link to a file outside the folder', async () => {
    renameSync(pathOf(streamFile), temp('outside.json'));
    symlinkSync(temp('outside.json'), pathOf('orders.json'));
    const before = read('orders.json');
    await withManager((manager) => manager.streams.update('ORDERS', { max_msgs: 5 }));
    const { written, failed } = await backUp();
    assert.deepEqual([written, read('orders.json')], [[], before]);
    assert.match(failed[0]?.error.message ?? '', /orders\.json because it is not a regular file/);
  });

  it('are reported instead of updated if several define one stream', async () => {
    move(streamFile, 'a.json');
    cpSync(pathOf('a.json'), pathOf('b.json'));
    const { written, failed } = await backUp();
    assert.deepEqual(written, []);
    assert.match(failed[0]?.error.message ?? '', /stream ORDERS is defined in both .*a\.json and .*b\.json/);
    assert.doesNotMatch((await checkDrift()).details.join(), /only on the server/);
  });

  it('get no consumer files of the stream whose default file name they have', async () => {
    rmSync(pathOf(consumerFile));
    move('stream_JOBS.json', streamFile);
    const { written, failed } = await backUp();
    assert.deepEqual([written, failed.map(({ stream }) => stream)], [[], ['ORDERS']]);
  });

  it('are kept if their stream was deleted', async () => {
    move(streamFile, 'orders.json');
    await withManager((manager) => manager.streams.delete('ORDERS'));
    await backUp({ removeGone: true });
    assert.deepEqual(readdirSync(temp('config')).sort(), ['orders.json', 'stream_JOBS.json', consumerFile]);
  });

  it('are saved with the removed file of a deleted consumer', async () => {
    move(streamFile, 'orders.json');
    await withManager((manager) => manager.consumers.delete('ORDERS', 'NEW'));
    const { removed, replaced = '' } = await backUp({ removeGone: true });
    assert.deepEqual(
      [removed, readdirSync(replaced).sort()],
      [[consumerFile], ['changes.record', 'orders.json', consumerFile]],
    );
  });

  for (const [fault, file, from, to] of [
    ['a duration as text', 'orders.json', '"max_age": 0', '"max_age": "7d"'],
    ['a syntax error', 'orders.json', '"max_age": 0,', '"max_age": 0'],
    ['an invalid consumer value', 'orders_consumer_NEW.json', '30000000000', '"30s"'],
  ] as const) {
    it(`are reported only as invalid, and only for their stream, if they have ${fault}`, async () => {
      move(streamFile, 'orders.json');
      move(consumerFile, 'orders_consumer_NEW.json');
      edit(file, from, to);
      for (const streams of [undefined, ['ORDERS', 'JOBS']]) {
        const { status, details } = await checkDrift(streams);
        assert.equal(status, 'incomplete');
        assert.deepEqual(
          details.filter((line) => !line.startsWith(temp('config'))),
          [],
        );
      }
      await assertNoDrift(['JOBS']);
      const { written, failed } = await backUp();
      assert.deepEqual([written, failed.map(({ stream }) => stream)], [[], ['ORDERS']]);
    });
  }

  it('are reported as invalid if a pattern selects their stream, which is not on the server', async () => {
    writeFileSync(pathOf('planned.json'), '{ "name": "JOBS_2", "subjects": ["x"], "max_age": "7d" }');
    const sources = { settings: settings(), source: temp('config') };
    const { details } = await checkDrift(
      await expandStreamSelection({ streams: ['JOBS*'] }, sources, { signal: neverAborted, emit: () => undefined }),
    );
    assert.match(details.join(), /planned\.json/);
  });
});
