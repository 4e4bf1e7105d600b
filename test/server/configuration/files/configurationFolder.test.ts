import assert from 'node:assert/strict';
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, type JetStreamManager } from 'nats';
import { readConfigurations } from '../../../../src/engine/backupSet/sources/readConfigurations';
import type { BackupConfigurationResult } from '../../../../src/engine/results/configurationResults';
import {
  backupConfiguration,
  type BackupConfigurationRequest,
} from '../../../../src/engine/jobs/configuration/backupConfiguration';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { withClient } from '../../../support/streams/sampleStreams';
import { useTempDir } from '../../../support/disk/tempDir';

eachServerTiered('repeated backups into a configuration folder', (server) => {
  const temp = useTempDir();
  const backUp = async (overrides: Partial<BackupConfigurationRequest> = {}): Promise<BackupConfigurationResult> => {
    const request = { settings: plainSettings(server().url), directory: temp('config'), ...overrides };
    return (await finishRun((ctx) => backupConfiguration(request, ctx))).result;
  };
  const withManager = <T>(body: (withManager: JetStreamManager) => Promise<T>) =>
    withClient(server().url, (_, manager) => body(manager));
  /** Lists the configurations in a folder as `stream[/consumer]`. */
  const listConfigurations = async (path = temp('config')) => {
    const { configurations, problems } = await readConfigurations(path);
    assert.deepEqual(problems, []);
    return configurations.map((each) => (each.kind === 'stream' ? each.stream : `${each.stream}/${each.consumer}`));
  };
  const configFilePath = (name: string) => temp('config', name);

  before(() =>
    withManager(async (manager) => {
      await manager.streams.add({ name: 'ORDERS', subjects: ['orders.>'] });
      await manager.consumers.add('ORDERS', { durable_name: 'NEW', ack_policy: AckPolicy.Explicit });
    }),
  );

  it('tolerate a missing folder if there is nothing to write', async () => {
    const { failed, gone } = await backUp({ streams: ['NOT_THERE'] });
    assert.deepEqual([failed.map(({ error }) => error.code), gone], [['streamNotFound'], []]);
  });

  it('treat files with CRLF line endings as unchanged, including those of deleted streams', async () => {
    await withManager((manager) => manager.streams.add({ name: 'LEFT', subjects: ['left'] }));
    const { written } = await backUp();
    await withManager((manager) => manager.streams.delete('LEFT'));
    for (const name of written)
      writeFileSync(configFilePath(name), readFileSync(configFilePath(name), 'utf8').replaceAll('\n', '\r\n'));
    const secondExport = await backUp();
    assert.deepEqual([secondExport.written, secondExport.replaced], [[], undefined]);
    assert.deepEqual(
      secondExport.gone.map(({ name }) => name),
      ['stream_LEFT.json'],
    );
  });

  it('keep a restorable copy of an overwritten or removed consumer file @quick', async () => {
    await withManager((manager) =>
      manager.consumers.add('ORDERS', { durable_name: 'OLD', ack_policy: AckPolicy.Explicit }),
    );
    await backUp();
    const edited = readFileSync(configFilePath('stream_ORDERS_consumer_NEW.json'), 'utf8').replace(
      '30000000000',
      '60000000000',
    );
    writeFileSync(configFilePath('stream_ORDERS_consumer_NEW.json'), edited);
    const overwriteResult = await backUp();
    assert.deepEqual(overwriteResult.written, ['stream_ORDERS_consumer_NEW.json']);
    assert.deepEqual(await listConfigurations(overwriteResult.replaced), ['ORDERS', 'ORDERS/NEW']);
    await withManager((manager) => manager.consumers.delete('ORDERS', 'OLD'));
    const removalResult = await backUp({ removeGone: (await backUp()).gone });
    assert.deepEqual(removalResult.removed, ['stream_ORDERS_consumer_OLD.json']);
    assert.deepEqual(await listConfigurations(removalResult.replaced), ['ORDERS', 'ORDERS/OLD']);
    await withManager(async (manager) => {
      await manager.streams.add({ name: 'LOST', subjects: ['lost'] });
      await manager.consumers.add('LOST', { durable_name: 'C', ack_policy: AckPolicy.Explicit });
      await backUp();
      await manager.streams.delete('LOST');
    });
    const { gone } = await backUp();
    const streamRemovalResult = await backUp({ removeGone: gone });
    assert.deepEqual(await listConfigurations(streamRemovalResult.replaced), ['LOST', 'LOST/C']);
  });

  it('keep one file per stream and consumer if names differ only in case', async () => {
    const consumer = { ack_policy: AckPolicy.Explicit };
    await backUp();
    const before = readdirSync(temp('config'));
    await withManager(async (manager) => {
      await manager.streams.add({ name: 'orders', subjects: ['small'] });
      await manager.consumers.add('orders', { durable_name: 'NEW', ...consumer });
      await manager.consumers.add('ORDERS', { durable_name: 'new', ...consumer });
    });
    // This backup does not read the other streams, so their files must be unchanged.
    await backUp({ streams: ['orders'] });
    assert.deepEqual(await listConfigurations(), ['ORDERS', 'ORDERS/NEW', 'orders', 'orders/NEW']);
    await backUp();
    assert.deepEqual(await listConfigurations(), ['ORDERS', 'ORDERS/NEW', 'ORDERS/new', 'orders', 'orders/NEW']);
    assert.deepEqual((await backUp()).written, []);
    await withManager(async (manager) => {
      await manager.streams.delete('orders');
      await manager.consumers.delete('ORDERS', 'new');
    });
    const { gone, replaced } = await backUp();
    assert.deepEqual([gone.length, replaced], [3, undefined]);
    assert.deepEqual(await listConfigurations(), ['ORDERS', 'ORDERS/NEW', 'ORDERS/new', 'orders', 'orders/NEW']);
    await backUp({ removeGone: gone });
    assert.deepEqual(readdirSync(temp('config')), before);
  });

  it('reject a target folder that is inside a backup set', async () => {
    const { directory: set = '' } = (await runBackup(backupRequest(plainSettings(server().url), temp()))).result;
    symlinkSync(join(set, 'config'), temp('link'));
    for (const directory of [set, join(set, 'config'), join(set, 'new'), temp('link')]) {
      await assert.rejects(backUp({ directory }), { code: 'invalidOption', option: 'directory' }, directory);
    }
    writeFileSync(temp('manifest.json'), '{ "name": "of another program" }');
    assert.deepEqual((await backUp()).failed, []);
  });
});
