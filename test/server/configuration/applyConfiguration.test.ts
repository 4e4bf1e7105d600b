import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { JetStreamManager } from 'nats';
import { AckPolicy } from 'nats';
import { createPlaceholderSubject } from '../../../src/engine/config/names/pausedSubject';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import type { RestoreConfigurationResult } from '../../../src/engine/results/configurationResults';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import { withUpdateStreams, type ConfigurationPlan } from '../../../src/engine/jobs/configuration/plan/plan';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { eachServerTiered } from '../../support/servers/eachServer';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';

const neverAborted = new AbortController().signal;

eachServerTiered('applyConfiguration', (server, version) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  const withManager = <T>(body: (withManager: JetStreamManager) => Promise<T>) =>
    withClient(server().url, (_, manager) => body(manager));
  const configFilePath = (name: string) => temp('config', `stream_${name}.json`);
  const editConfigFile = (name: string, change: object) => {
    const config = JSON.parse(readFileSync(configFilePath(name), 'utf8')) as object;
    writeFileSync(configFilePath(name), JSON.stringify({ ...config, ...change }));
  };
  const backUp = () =>
    finishRun((ctx) => backupConfiguration({ settings: settings(), directory: temp('config') }, ctx));
  const plan = async (updateStreams = true): Promise<ConfigurationPlan> => {
    const request = { settings: settings(), source: temp('config'), updateStreams };
    return (await finishRun((ctx) => planConfiguration(request, ctx))).result;
  };
  const apply = async (
    configurationPlan: ConfigurationPlan,
    confirmed: string[] = [],
    signal = neverAborted,
  ): Promise<RestoreConfigurationResult> => {
    const request = { settings: settings(), confirmed, undoFolder: temp('undo'), backUpFirst: false };
    return (await finishRun((ctx) => applyConfiguration(request, configurationPlan, ctx), signal)).result;
  };
  const failuresOf = ({ failed }: RestoreConfigurationResult) =>
    failed.map(({ stream, consumer, error }) => [consumer ?? stream, error.code]);

  beforeEach(() =>
    withManager(async (manager) => {
      await manager.streams.add({ name: 'ORDERS', subjects: ['orders.>'] });
      await manager.consumers.add('ORDERS', { durable_name: 'NEW', ack_policy: AckPolicy.Explicit });
    }),
  );
  afterEach(() =>
    withManager(async (manager) => {
      for (const { config } of await manager.streams.list().next()) await manager.streams.delete(config.name);
    }),
  );

  it('creates origins before the streams that mirror or source them', async () => {
    await withManager(async (manager) => {
      await manager.streams.add({ name: 'A_MIRROR', mirror: { name: 'ORDERS' } });
      await manager.streams.add({ name: 'B_SOURCED', sources: [{ name: 'A_MIRROR' }, { name: 'ORDERS' }] });
      await backUp();
      for (const name of ['B_SOURCED', 'A_MIRROR', 'ORDERS']) await manager.streams.delete(name);
    });
    const preview = await plan();
    assert.deepEqual(
      preview.items.map(({ change }) => change.consumer ?? change.stream),
      ['ORDERS', 'A_MIRROR', 'B_SOURCED', 'NEW'],
    );
    const applyResult = await apply(preview);
    assert.deepEqual([applyResult.applied.length, failuresOf(applyResult)], [4, []]);
    assert.deepEqual((await backUp()).result.written, []);
  });

  it('updates consumers only if updateStreams is enabled, and can undo the update @quick', async () => {
    await backUp();
    editConfigFile('ORDERS_consumer_NEW', { ack_wait: 60_000_000_000, description: 'slow' });
    const resultWithoutUpdates = await apply(await plan(false));
    assert.deepEqual(resultWithoutUpdates.applied, []);
    const applyResult = await apply(await plan());
    assert.deepEqual(applyResult.applied, [
      { kind: 'consumer', stream: 'ORDERS', consumer: 'NEW', action: 'update', differences: [] },
    ]);
    assert.equal(
      (await withManager((manager) => manager.consumers.info('ORDERS', 'NEW'))).config.ack_wait,
      60_000_000_000,
    );
    const undo = { settings: settings(), source: applyResult.saved ?? '', updateStreams: true };
    const undone = await apply((await finishRun((ctx) => planConfiguration(undo, ctx))).result);
    assert.equal(undone.applied.length, 1);
    assert.equal(
      (await withManager((manager) => manager.consumers.info('ORDERS', 'NEW'))).config.ack_wait,
      30_000_000_000,
    );
  });

  it('saves no undo file that would restore the placeholder subject of an interrupted replace', async () => {
    await withManager((manager) => manager.streams.add({ name: 'OTHER', subjects: ['other'] }));
    await backUp();
    const setPausedSubject = () =>
      withManager((manager) => manager.streams.update('ORDERS', { subjects: [createPlaceholderSubject()] }));
    await setPausedSubject();
    const singleStreamResult = await apply(await plan());
    assert.deepEqual([singleStreamResult.applied.length, singleStreamResult.saved], [1, undefined]);

    await setPausedSubject();
    editConfigFile('OTHER', { subjects: ['changed'] });
    const { saved = '' } = await apply(await plan());
    const undo = { settings: settings(), source: saved, updateStreams: true };
    const undone = await apply((await finishRun((ctx) => planConfiguration(undo, ctx))).result);
    assert.deepEqual(
      undone.applied.map(({ stream }) => stream),
      ['OTHER'],
    );
    assert.deepEqual((await withManager((manager) => manager.streams.info('ORDERS'))).config.subjects, ['orders.>']);
  });

  it('reports a field that the server ignores @versions', async () => {
    await backUp();
    editConfigFile('ORDERS', { compression: 's2', description: 'compressed' });
    const applyResult = await apply(await plan());
    assert.deepEqual(failuresOf(applyResult), []);
    const supportsCompression = isServerVersionAtLeast(version, 10);
    assert.deepEqual(
      applyResult.applied[0]?.differences.map(({ field, sent }) => [field, sent]),
      supportsCompression ? [] : [['compression', 's2']],
    );
    const [planned] = applyResult.plan.filter(({ kind }) => kind === 'stream');
    assert.deepEqual(planned?.changes.map(({ field, verdict }) => [field, verdict]).sort(), [
      ['compression', supportsCompression ? 'applies' : 'ignored'],
      ['description', 'applies'],
    ]);
  });

  it('deletes messages only if the stream is confirmed by name @quick', async () => {
    await withClient(server().url, async (nc) => {
      for (let id = 0; id < 20; id += 1) await nc.jetstream().publish('orders.new', `order ${id}`);
    });
    await backUp();
    editConfigFile('ORDERS', { max_msgs: 5 });
    const preview = await plan();
    const [change] = preview.items.map((item) => item.change).filter(({ kind }) => kind === 'stream');
    assert.deepEqual([change?.deletes?.messages, change?.deletes?.exact], [15, true]);
    for (const confirmed of [[], ['NEW'], ['orders']]) {
      assert.deepEqual(failuresOf(await apply(preview, confirmed)), [['ORDERS', 'confirmationRequired']]);
    }
    assert.equal((await withManager((manager) => manager.streams.info('ORDERS'))).state.messages, 20);
    const applyResult = await apply(preview, ['ORDERS']);
    assert.deepEqual(failuresOf(applyResult), []);
    assert.equal((await withManager((manager) => manager.streams.info('ORDERS'))).state.messages, 5);
  });

  it('does not overwrite a change made after the plan was created @quick', async () => {
    await backUp();
    editConfigFile('ORDERS', { max_msgs: 500 });
    editConfigFile('ORDERS_consumer_NEW', { ack_wait: 60_000_000_000 });
    const preview = await plan();
    await withManager((manager) => manager.streams.update('ORDERS', { description: 'meanwhile' }));
    const applyResult = await apply(preview);
    assert.deepEqual(failuresOf(applyResult), [
      ['ORDERS', 'changedMeanwhile'],
      ['NEW', 'changedMeanwhile'],
    ]);
    assert.deepEqual([applyResult.applied, applyResult.saved], [[], undefined]);
    const { config } = await withManager((manager) => manager.streams.info('ORDERS'));
    assert.deepEqual([config.description, config.max_msgs], ['meanwhile', -1]);
  });

  it('reports unreadable files and applies the remaining items after one fails', async () => {
    await backUp();
    await withManager((manager) => manager.streams.delete('ORDERS'));
    writeFileSync(configFilePath('BROKEN'), '{ "name": "BROKEN",');
    writeFileSync(configFilePath('TAKEN'), JSON.stringify({ name: 'TAKEN', subjects: ['orders.new'] }));
    const preview = await plan();
    const applyResult = await apply(preview);
    assert.deepEqual(
      applyResult.problems.map(({ file: path, line }) => [path, line]),
      [[configFilePath('BROKEN'), 1]],
    );
    assert.deepEqual(failuresOf(applyResult), [['TAKEN', 'notSupported']]);
    assert.match(applyResult.failed[0]?.error.message ?? '', /orders\.new.*ORDERS/);
    assert.equal(applyResult.applied.length, 2);
    rmSync(configFilePath('BROKEN'));
  });

  it('changes nothing after cancellation', async () => {
    await backUp();
    editConfigFile('ORDERS', { max_msgs: 500 });
    const controller = new AbortController();
    const preview = await plan();
    const request = { settings: settings(), confirmed: [], undoFolder: temp('undo') };
    const run = (ctx: OperationContext) => applyConfiguration(request, preview, ctx);
    controller.abort();
    await assert.rejects(finishRun(run, controller.signal), { code: 'cancelled' });
    assert.equal((await withManager((manager) => manager.streams.info('ORDERS'))).config.max_msgs, -1);
  });

  it('only creates missing items if updates are disabled', async () => {
    await backUp();
    editConfigFile('ORDERS', { max_msgs: 500 });
    await withManager((manager) => manager.consumers.delete('ORDERS', 'NEW'));
    const applyResult = await apply(withUpdateStreams(await plan(), false));
    assert.deepEqual(
      applyResult.applied.map(({ consumer, action }) => [consumer, action]),
      [['NEW', 'create']],
    );
    assert.equal(applyResult.saved, undefined);
    assert.equal((await withManager((manager) => manager.streams.info('ORDERS'))).config.max_msgs, -1);
  });
});
