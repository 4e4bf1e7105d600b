import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupConfigurationResult, GoneFile } from '../../src/engine/results/configurationResults';
import { finishRun } from '../support/engine/engineRun';
import { deleteStream, withClient } from '../support/streams/sampleStreams';
import type { FixtureRun, WrittenItem } from './fixtureRun';
import { escapedConsumer, escapedStream, memoryStream } from './fixtureStreams';

const ordersConfigKeys = ['ORDERS', 'ORDERS/NEW'];

/** Exports the configuration of the account to the context's `config` folder. */
export async function writeConfigurationFolder(run: FixtureRun): Promise<WrittenItem> {
  const { directory: path } = await exportConfiguration(run, 'config');
  const { configurations } = run;
  return { title: 'configuration folder', kind: 'configurationFolder', path, streams: [], configurations };
}

/**
 * Changes the server's configuration in each way that makes a release write to `undo`. Every undo folder holds
 * configurations as they were before the first change, so one record describes all of them.
 */
export async function writeUndoFolders(run: FixtureRun): Promise<WrittenItem[]> {
  const items: WrittenItem[] = [];
  const addItem = (
    title: string,
    kind: WrittenItem['kind'],
    path: string | undefined,
    configurations: string[],
  ): void => void items.push({ title, kind, path, streams: [], configurations });
  const { directory } = await exportConfiguration(run, 'scratch');

  addItem('undo folder of an applied plan', 'undo', await applyEditedFiles(run), ordersConfigKeys);
  addItem(
    'copies of overwritten files',
    'undo',
    (await exportConfiguration(run, 'scratch')).replaced,
    ordersConfigKeys,
  );

  await withClient(run.url, (_, jsm) => jsm.consumers.update(escapedStream, escapedConsumer, { description: 'New' }));
  const { replaced } = await exportConfiguration(run, 'scratch');
  addItem('copy of an overwritten consumer file', 'undo', replaced, [`${escapedStream}/${escapedConsumer}`]);

  await deleteStream(run.url, memoryStream);
  const removal = await exportConfiguration(run, 'scratch', (await exportConfiguration(run, 'scratch')).gone);
  assert.equal(removal.removed.length, 1);
  // The earliest build of 0.1.0 removes files without keeping a copy.
  if (run.release.commit !== '066f190')
    addItem('copy of a removed file', 'removedFiles', removal.replaced, [memoryStream]);

  rmSync(directory, { recursive: true });
  return items;
}

/** Updates a stream and its consumer from edited files, and returns the undo folder. */
async function applyEditedFiles(run: FixtureRun): Promise<string | undefined> {
  const { settings, signal } = run;
  const { engine } = run.release;
  const { directory: source } = await exportConfiguration(run, 'edited');
  for (const name of ['stream_ORDERS.json', 'stream_ORDERS_consumer_NEW.json']) {
    const file = join(source, name);
    writeFileSync(file, readFileSync(file, 'utf8').replace('"description": "', '"description": "Edited: '));
  }
  const plan = await finishRun(
    (ctx) => engine.planConfiguration({ settings, source, updateStreams: true }, ctx),
    signal,
  );
  const request = { settings, confirmed: [], undoFolder: join(run.folder, settings.context, 'undo') };
  const { result } = await finishRun((ctx) => engine.applyConfiguration(request, plan.result, ctx), signal);
  assert.deepEqual([result.failed, result.applied.length], [[], ordersConfigKeys.length]);
  rmSync(source, { recursive: true });
  return result.saved;
}

async function exportConfiguration(
  run: FixtureRun,
  name: string,
  removeGone?: GoneFile[],
): Promise<BackupConfigurationResult> {
  const { settings, folder, release, signal } = run;
  const request = { settings, directory: join(folder, settings.context, name), ...(removeGone && { removeGone }) };
  const { result } = await finishRun((ctx) => release.engine.backupConfiguration(request, ctx), signal);
  assert.deepEqual(result.failed, []);
  return result;
}
