import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { AckPolicy } from 'nats';
import { readConfigurations } from '../../../../src/engine/backupSet/sources/readConfigurations';
import { backupConfiguration } from '../../../../src/engine/jobs/configuration/backupConfiguration';
import type { BackupConfigurationResult } from '../../../../src/engine/results/configurationResults';
import { imitateCaseInsensitiveVolume, restoreFileFunctions } from '../../../support/disk/imitateVolumes';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { withClient } from '../../../support/streams/sampleStreams';

eachServerTiered('a configuration folder on a case-insensitive volume @quick', (server) => {
  const temp = useTempDir();
  const oldFiles = ['stream_ORDERS.json', 'stream_ORDERS_consumer_NEW.json'];
  const readOldFiles = () => oldFiles.map((name) => readFileSync(temp('config', name), 'utf8'));

  /** Replaces all streams with one stream that has one consumer. */
  async function recreate(stream: string, consumer: string, description = 'recreated'): Promise<void> {
    await withClient(server().url, async (_, manager) => {
      for await (const name of manager.streams.names()) await manager.streams.delete(name);
      await manager.streams.add({ name: stream, subjects: ['orders'] });
      await manager.consumers.add(stream, { durable_name: consumer, description, ack_policy: AckPolicy.Explicit });
    });
  }

  async function backUp(removeGone = false): Promise<BackupConfigurationResult> {
    const request = { settings: plainSettings(server().url), directory: temp('config'), removeGone };
    const { result } = await finishRun((ctx) => backupConfiguration(request, ctx));
    assert.deepEqual(result.failed, []);
    return result;
  }

  async function listDefined(): Promise<string[]> {
    const { configurations, problems } = await readConfigurations(temp('config'));
    assert.deepEqual(problems, []);
    return configurations
      .map((each) => (each.kind === 'stream' ? each.stream : `${each.stream} > ${each.consumer}`))
      .sort();
  }

  beforeEach(async () => {
    imitateCaseInsensitiveVolume(temp());
    await recreate('ORDERS', 'NEW', 'original');
    await backUp();
  });
  afterEach(restoreFileFunctions);

  it('keeps the files of a deleted stream next to those of a stream that differs only in case', async () => {
    const before = readOldFiles();
    await recreate('orders', 'NEW');
    await backUp();
    const { written, gone } = await backUp();
    assert.deepEqual(written, []);
    assert.deepEqual(
      gone.map(({ name }) => name),
      oldFiles,
    );
    assert.deepEqual(readOldFiles(), before);
    assert.deepEqual(await listDefined(), ['ORDERS', 'ORDERS > NEW', 'orders', 'orders > NEW']);
  });

  it('removes only the files of the deleted stream, and then uses the plain names', async () => {
    await recreate('orders', 'NEW');
    assert.deepEqual((await backUp(true)).removed, oldFiles);
    assert.deepEqual(await listDefined(), ['orders', 'orders > NEW']);
    await backUp();
    assert.deepEqual(readdirSync(temp('config')).sort(), ['stream_orders.json', 'stream_orders_consumer_NEW.json']);
  });

  it('keeps the file of a deleted consumer next to that of a consumer that differs only in case', async () => {
    await recreate('ORDERS', 'new');
    await backUp();
    await backUp();
    assert.deepEqual(await listDefined(), ['ORDERS', 'ORDERS > NEW', 'ORDERS > new']);
    await backUp(true);
    assert.deepEqual(await listDefined(), ['ORDERS', 'ORDERS > new']);
  });

  it('does not overwrite the file of a deleted stream when a hash is no longer needed', async () => {
    await recreate('orders', 'NEW');
    await withClient(server().url, (_, manager) => manager.streams.add({ name: 'Orders', subjects: ['other'] }));
    await backUp();
    await withClient(server().url, (_, manager) => manager.streams.delete('Orders'));
    await backUp();
    assert.deepEqual(await listDefined(), ['ORDERS', 'ORDERS > NEW', 'Orders', 'orders', 'orders > NEW']);
  });
});
