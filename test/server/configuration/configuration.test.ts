import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { AckPolicy } from 'nats';
import { configurationFolderOf } from '../../../src/engine/backupSet/configuration/configurationFolder';
import { undoFolderOf } from '../../../src/engine/backupSet/configuration/saveConfigurations';
import type {
  BackupConfigurationResult,
  RestoreConfigurationResult,
} from '../../../src/engine/results/configurationResults';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import {
  backupConfiguration,
  type BackupConfigurationRequest,
} from '../../../src/engine/jobs/configuration/backupConfiguration';
import type { ConfigurationPlan, ConfigurationRequest } from '../../../src/engine/jobs/configuration/plan/plan';
import { planStreamChange } from '../../../src/engine/jobs/configuration/plan/planStreamChange';
import { eachServerTiered } from '../../support/servers/eachServer';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { deleteStream, createSampleStreams, withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';

eachServerTiered('configuration backup and restore', (server) => {
  const settings = () => plainSettings(server().url);
  const backUp = async (
    directory: string,
    overrides: Partial<BackupConfigurationRequest> = {},
  ): Promise<BackupConfigurationResult> =>
    (await finishRun((ctx) => backupConfiguration({ settings: settings(), directory, ...overrides }, ctx))).result;
  const apply = async (plan: ConfigurationPlan, confirmed: string[] = []): Promise<RestoreConfigurationResult> => {
    const request = { settings: settings(), confirmed, undoFolder: undoFolderOf(temp(), 'test') };
    return (await finishRun((ctx) => applyConfiguration(request, plan, ctx))).result;
  };
  const restore = async (
    source: string,
    overrides: Partial<ConfigurationRequest> = {},
  ): Promise<RestoreConfigurationResult> => {
    const request: ConfigurationRequest = {
      settings: settings(),
      source,
      updateStreams: false,
      ...overrides,
    };
    return await apply((await finishRun((ctx) => planConfiguration(request, ctx))).result);
  };

  const temp = useTempDir();
  before(() => createSampleStreams(server().url));

  it('recreates deleted streams and consumers so that the next export is byte-identical @quick', async () => {
    const folder = configurationFolderOf(temp(), 'test');
    const first = await backUp(folder);
    assert.deepEqual(first.failed, []);
    assert.deepEqual(first.written, [
      'stream_EVENTS.json',
      'stream_KV_settings.json',
      'stream_ORDERS.json',
      'stream_ORDERS_consumer_DISPATCH.json',
      'stream_ORDERS_consumer_NEW.json',
    ]);
    const before = readFolderFiles(folder);
    assert.deepEqual((await backUp(folder)).written, []);
    for (const stream of ['EVENTS', 'KV_settings', 'ORDERS']) await deleteStream(server().url, stream);
    const restored = await restore(folder);
    assert.deepEqual(restored.failed, []);
    assert.equal(restored.applied.length, 5);
    assert.deepEqual(
      restored.applied.flatMap(({ differences }) => differences),
      [],
    );
    assert.deepEqual((await backUp(folder)).written, []);
    assert.deepEqual(readFolderFiles(folder), before);
  });

  it('reports the files of deleted streams and consumers, and with removeGone removes only unedited exported files @quick', async () => {
    const folder = configurationFolderOf(temp(), 'test');
    await withClient(server().url, async (_, jsm) => {
      for (const name of ['GONE', 'EDITED']) {
        await jsm.streams.add({ name, subjects: [`${name}.>`] });
        await jsm.consumers.add(name, { durable_name: 'c', ack_policy: AckPolicy.Explicit });
      }
      await backUp(folder);
      await jsm.streams.delete('GONE');
      await jsm.streams.delete('EDITED');
    });
    const unrelatedFiles = { 'stream_other.json': '{ "tool": "another" }', 'notes.txt': 'mine' };
    const edited = readFileSync(join(folder, 'stream_EDITED.json'), 'utf8').trim();
    for (const [name, text] of Object.entries({ ...unrelatedFiles, 'stream_EDITED.json': edited })) {
      writeFileSync(join(folder, name), text);
    }
    const orphaned = ['stream_EDITED_consumer_c.json', 'stream_GONE.json', 'stream_GONE_consumer_c.json'];
    const reported = (await backUp(folder)).gone;
    assert.deepEqual(namesOf(reported), orphaned);
    assert.deepEqual((await backUp(folder, { streams: ['ORDERS'] })).gone, []);
    const before = readFolderFiles(folder);
    const removed = await backUp(folder, { removeGone: reported });
    assert.deepEqual([removed.gone, removed.removed], [[], orphaned]);
    const kept = readFolderFiles(removed.replaced ?? '');
    for (const name of orphaned) assert.equal(kept[name], before[name]);
    const left = readFolderFiles(folder);
    assert.deepEqual(
      Object.keys(left).filter((name) => orphaned.includes(name)),
      [],
    );
    for (const [name, text] of Object.entries(unrelatedFiles)) assert.equal(left[name], text);
    assert.equal(left['stream_EDITED.json'], edited);
  });

  it('removes an obsolete file only if it was confirmed and has not changed since the confirmation @quick', async () => {
    const folder = configurationFolderOf(temp(), 'test');
    await withClient(server().url, async (_, jsm) => {
      for (const name of ['FIRST', 'SINCE', 'TOUCHED']) await jsm.streams.add({ name, subjects: [`${name}.>`] });
      await backUp(folder);
      for (const name of ['FIRST', 'TOUCHED']) await jsm.streams.delete(name);
    });
    const confirmed = (await backUp(folder)).gone;
    assert.deepEqual(namesOf(confirmed), ['stream_FIRST.json', 'stream_TOUCHED.json']);
    await deleteStream(server().url, 'SINCE');
    const touched = join(folder, 'stream_TOUCHED.json');
    writeFileSync(touched, readFileSync(touched, 'utf8').replace('"max_msgs": -1', '"max_msgs": 77'));
    const { removed, gone: orphaned } = await backUp(folder, { removeGone: confirmed });
    assert.deepEqual(removed, ['stream_FIRST.json']);
    assert.deepEqual(namesOf(orphaned), ['stream_SINCE.json', 'stream_TOUCHED.json']);
  });

  it('keeps a copy of each file it overwrites and leaves unrelated files unchanged @quick', async () => {
    const folder = configurationFolderOf(temp(), 'test');
    await backUp(folder);
    const file = (name: string) => join(folder, name);
    const edited = readFileSync(file('stream_ORDERS.json'), 'utf8').replace('"max_msgs": -1', '"max_msgs": 77');
    writeFileSync(file('stream_ORDERS.json'), edited);
    const otherStreamJson = '{ "name": "ANOTHER", "subjects": ["another"] }';
    writeFileSync(file('stream_EVENTS.json'), otherStreamJson);
    rmSync(file('stream_KV_settings.json'));
    execFileSync('mkfifo', [file('stream_KV_settings.json')]);
    writeFileSync(file('stream_ORDERS_consumer_NEW.json'), ' '.repeat(2 * 1024 * 1024));
    const { written, failed, replaced = '' } = await backUp(folder);
    assert.deepEqual(written, ['stream_ORDERS.json']);
    assert.deepEqual(failed.map(({ stream, error }) => [stream, error.code]).sort(), [
      ['EVENTS', 'notABackup'],
      ['KV_settings', 'notABackup'],
      ['ORDERS', 'notABackup'],
    ]);
    assert.equal(dirname(replaced), undoFolderOf(temp(), 'test'));
    assert.deepEqual(
      Object.entries(readFolderFiles(replaced)).filter(([name]) => name !== 'changes.record'),
      [['stream_ORDERS.json', edited]],
    );
    assert.equal(readFileSync(file('stream_EVENTS.json'), 'utf8'), otherStreamJson);
  });

  it('updates a differing stream only with updateStreams, and saves the previous configuration', async () => {
    const folder = configurationFolderOf(temp(), 'test');
    await backUp(folder);
    const file = join(folder, 'stream_ORDERS.json');
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, text.replace('"max_msgs": -1', '"max_msgs": 9007199254740993'));
    const left = await restore(folder);
    assert.deepEqual(
      left.plan
        .filter(({ action }) => action !== 'unchanged')
        .map(({ stream, action, changes }) => ({
          stream,
          action,
          changes,
        })),
      [
        {
          stream: 'ORDERS',
          action: 'differs',
          changes: [{ field: 'max_msgs', from: -1, to: '9007199254740993', verdict: 'applies' }],
        },
      ],
    );
    assert.deepEqual(left.applied, []);
    const updated = await restore(folder, { updateStreams: true });
    assert.deepEqual(updated.applied, [{ kind: 'stream', stream: 'ORDERS', action: 'update', differences: [] }]);
    await withClient(server().url, async (_, jsm) => {
      const { config } = await jsm.streams.info('ORDERS');
      assert.equal(config.max_msgs, Number(9007199254740993n));
    });
    const undone = await restore(updated.saved ?? '', { updateStreams: true });
    assert.equal(undone.applied.length, 1);
    assert.equal((await backUp(folder)).written.length, 1);
    assert.equal(readFileSync(file, 'utf8'), text);
  });

  it('reports a requested stream that is not in the source, and rejects a file that is not in the source', async () => {
    const folder = configurationFolderOf(temp(), 'test');
    await backUp(folder);
    const { plan, failed } = await restore(folder, { streams: ['ORDERS', 'NOT_THERE'] });
    assert.deepEqual(
      plan.filter(({ action }) => action !== 'unchanged').map(({ stream, action }) => [stream, action]),
      [['NOT_THERE', 'refused']],
    );
    assert.deepEqual(
      failed.map(({ stream, error }) => [stream, error.code]),
      [['NOT_THERE', 'streamNotFound']],
    );
    const file = join(folder, 'stream_NOT_THERE.json');
    await assert.rejects(restore(folder, { file }), { code: 'invalidOption', option: 'file' });
  });

  it('applies one change to several streams and reports each result separately', async () => {
    const change = { description: 'reviewed', metadata: null };
    const request = { settings: settings(), streams: ['ORDERS', 'EVENTS', 'NOT_THERE'], change };
    const plan = (await finishRun((ctx) => planStreamChange(request, ctx))).result;
    assert.deepEqual(
      plan.items.map(({ change: { stream, action, changes } }) => [stream, action, changes.map(({ field }) => field)]),
      [
        ['EVENTS', 'update', ['description']],
        ['ORDERS', 'update', ['description']],
        ['NOT_THERE', 'refused', []],
      ],
    );
    const applyResult = await apply(plan);
    assert.deepEqual(
      applyResult.applied.map(({ stream }) => stream),
      ['EVENTS', 'ORDERS'],
    );
    assert.deepEqual(
      applyResult.failed.map(({ stream, error }) => [stream, error.code]),
      [['NOT_THERE', 'streamNotFound']],
    );
    await withClient(server().url, async (_, jsm) => {
      for (const name of ['ORDERS', 'EVENTS']) {
        assert.equal((await jsm.streams.info(name)).config.description, 'reviewed');
      }
    });
  });
});

function namesOf(files: readonly { name: string }[]): string[] {
  return files.map(({ name }) => name);
}

function readFolderFiles(folder: string): Record<string, string> {
  return Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
}
