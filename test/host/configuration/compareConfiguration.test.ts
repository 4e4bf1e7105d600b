import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { commands, TabInputTextDiff, window, workspace, type Tab, type Uri } from 'vscode';
import type {
  BackupConfigurationResult,
  BackupResult,
  CompareBackupsResult,
  CompareWithLiveResult,
} from '../../../src/extension/api';
import { eventually } from '../../support/eventually';
import { writeContext } from '../../support/vscode/hostContext';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { deleteStream, createSampleStreams, withClient } from '../../support/streams/sampleStreams';
import { natsServerVersions } from '../../support/servers/tools';

const version = natsServerVersions.at(-1) ?? '';
const context = 'compared';

describe('the configuration comparison commands', () => {
  let server: NatsServer;
  let folder: string;
  before(async () => {
    server = await startNatsServer({ version });
    writeContext(context, { url: server.url });
  });
  beforeEach(async () => {
    await createSampleStreams(server.url);
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'compared-')));
    await commands.executeCommand<BackupConfigurationResult>('jetstream.backupConfiguration', {
      context,
      directory: folder,
    });
  });
  afterEach(async () => {
    await commands.executeCommand('workbench.action.closeAllEditors');
    await withClient(server.url, async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    });
    rmSync(folder, { recursive: true, force: true });
  });
  after(() => server.stop());

  const compareWithLive = (options: object) =>
    commands.executeCommand<CompareWithLiveResult>('jetstream.compareWithLive', { context, ...options });
  const compareBackups = (left: string, right: string) =>
    commands.executeCommand<CompareBackupsResult>('jetstream.compareBackups', { left, right });
  const file = (name: string) => join(folder, name);
  const edit = (name: string, search: string, replacement: string) => {
    const text = readFileSync(file(name), 'utf8');
    assert.ok(text.includes(search));
    writeFileSync(file(name), text.replace(search, replacement));
  };
  const tabs = (): Tab[] => window.tabGroups.all.flatMap((group) => group.tabs);
  /** Waits until the only tab is a diff, and returns its label and its two sides. */
  const waitForDiff = () =>
    eventually(() => {
      const [tab, ...others] = tabs();
      assert.deepEqual(others, []);
      assert.ok(tab?.input instanceof TabInputTextDiff, `the tab is not a diff: ${tab?.label}`);
      return { label: tab.label, left: tab.input.original, right: tab.input.modified };
    });
  const readDocumentText = async (uri: Uri) => (await workspace.openTextDocument(uri)).getText();

  it('open no editor if there are no differences', async () => {
    const { compared, problems } = await compareWithLive({ source: folder });
    assert.equal(compared.length, 5);
    assert.deepEqual([...new Set(compared.map(({ state }) => state))], ['same']);
    assert.deepEqual(problems, []);
    assert.deepEqual(tabs(), []);
  });

  it('open a single difference as a diff, with the live side formatted like the file', async () => {
    const name = 'stream_ORDERS.json';
    writeFileSync(file(name), JSON.stringify(JSON.parse(readFileSync(file(name), 'utf8')), undefined, '\t'));
    edit(name, '"max_msgs": -1', '"max_msgs": 9007199254740993');
    const result = await compareWithLive({ source: file(name) });
    assert.deepEqual(result, {
      compared: [
        {
          kind: 'stream',
          stream: 'ORDERS',
          state: 'differs',
          changes: [{ field: 'max_msgs', from: '9007199254740993', to: -1 }],
        },
      ],
      problems: [],
    });
    const { label, left, right } = await waitForDiff();
    assert.equal(label, 'stream_ORDERS.json (live in compared) ↔ file');
    assert.equal(right.fsPath, file(name));
    assert.equal(left.scheme, 'jetstream-live');
    const live = readFileSync(file(name), 'utf8').replace('9007199254740993', '-1');
    assert.equal(await readDocumentText(left), live);

    await withClient(server.url, async (_, jsm) => {
      const { config } = await jsm.streams.info('ORDERS');
      await jsm.streams.update('ORDERS', { ...config, max_msgs: 1000 });
    });
    // The live side refreshes automatically, because the diff is visible.
    await eventually(async () =>
      assert.equal(await readDocumentText(left), live.replace('"max_msgs": -1', '"max_msgs": 1000')),
    );
    await withClient(server.url, async (_, jsm) => {
      const { config } = await jsm.streams.info('ORDERS');
      await jsm.streams.update('ORDERS', { ...config, max_msgs: -1 });
    });
    await commands.executeCommand('jetstream.refresh', {});
    await eventually(async () => assert.equal(await readDocumentText(left), live));
  });

  it('open several differences in one editor, including streams that exist on only one side', async () => {
    edit('stream_ORDERS_consumer_NEW.json', '"max_deliver": -1', '"max_deliver": 3');
    await deleteStream(server.url, 'EVENTS');
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ADDED', subjects: ['added'] }));
    const { compared } = await compareWithLive({ source: folder });
    const states = compared.map(({ stream, consumer, state }) => `${consumer ?? stream} ${state}`);
    assert.deepEqual(states, [
      'ADDED onlyLive',
      'EVENTS onlyInBackup',
      'KV_settings same',
      'ORDERS same',
      'DISPATCH same',
      'NEW differs',
    ]);
    await eventually(() => {
      assert.deepEqual(
        tabs().map(({ label }) => label),
        [`live in compared ↔ ${folder} (3 files)`],
      );
      const shown = window.visibleTextEditors.map(({ document }) => document.uri);
      const live = shown.filter(({ scheme }) => scheme === 'jetstream-live').map(({ path }) => path);
      assert.ok(live.includes('/live in compared/stream_ADDED.json'), `visible editors: ${shown.join(' ')}`);
    });
  });

  it('open only the first 100 differences but return the state of all streams', async () => {
    await withClient(server.url, async (_, jsm) => {
      for (let n = 100; n < 220; n += 1) await jsm.streams.add({ name: `MANY_${n}`, subjects: [`many.${n}`] });
    });
    const { compared } = await compareWithLive({ source: folder });
    assert.equal(compared.filter(({ state }) => state === 'onlyLive').length, 120);
    await eventually(() =>
      assert.deepEqual(
        tabs().map(({ label }) => label),
        [`live in compared ↔ ${folder}, the first 100 of 120 (100 files)`],
      ),
    );
  });

  it('report invalid configuration files and compare the valid ones', async () => {
    writeFileSync(file('stream_EVENTS.json'), '{');
    edit('stream_ORDERS.json', '"max_age": 0', '"max_age": 5000000000');
    const { compared, problems } = await compareWithLive({ source: folder, streams: ['EVENTS', 'ORDERS'] });
    assert.deepEqual(
      problems.map((problem) => problem.file),
      [file('stream_EVENTS.json')],
    );
    assert.equal(compared.find(({ state }) => state === 'differs')?.stream, 'ORDERS');
  });

  it('compare a set with the server and with a folder, and label each side', async () => {
    const backup = await commands.executeCommand<BackupResult>('jetstream.backupAccount', { context });
    const set = backup.directory ?? '';
    await deleteStream(server.url, 'EVENTS');
    await compareWithLive({ source: set });
    const first = await waitForDiff();
    assert.match(first.label, /^stream_EVENTS\.json \(live in compared\) ↔ backup \d{4}-\d\d-\d\d \d\d:\d\d$/);
    assert.equal(first.right.fsPath, join(set, 'config', 'stream_EVENTS.json'));
    assert.equal(await readDocumentText(first.left), '');
    await commands.executeCommand('workbench.action.closeAllEditors');
    edit('stream_EVENTS.json', '"max_age": 0', '"max_age": 5000000000');
    const { compared } = await compareBackups(set, folder);
    assert.deepEqual(
      compared.filter(({ state }) => state !== 'same').map(({ stream, changes }) => ({ stream, changes })),
      [{ stream: 'EVENTS', changes: [{ field: 'max_age', from: 0, to: 5_000_000_000 }] }],
    );
    const { label, left, right } = await waitForDiff();
    assert.match(label, /^stream_EVENTS\.json \(backup .*\) ↔ .*compared-/);
    assert.equal(left.fsPath, join(set, 'config', 'stream_EVENTS.json'));
    assert.equal(right.scheme, 'jetstream-backup');
    assert.equal(await readDocumentText(right), readFileSync(file('stream_EVENTS.json'), 'utf8'));
  });

  it('reject invalid input with an error code and the option name', async () => {
    const assertRejectsWithCode = (run: Thenable<unknown>, code: string, option?: string) =>
      assert.rejects(Promise.resolve(run), (error: Error & { code?: string; option?: string }) => {
        assert.equal(error.code, code, error.message);
        assert.equal(error.option, option);
        return true;
      });
    await assertRejectsWithCode(compareWithLive({}), 'invalidOption', 'source');
    await assertRejectsWithCode(compareWithLive({ source: folder, context: undefined }), 'invalidOption', 'context');
    await assertRejectsWithCode(compareWithLive({ source: folder, file: 'x' }), 'invalidOption', 'file');
    await assertRejectsWithCode(compareWithLive({ source: join(folder, 'none') }), 'fileAccess');
    await assertRejectsWithCode(compareWithLive({ source: folder, context: 'nowhere' }), 'contextNotFound');
    await assertRejectsWithCode(compareBackups(folder, ''), 'invalidOption', 'right');
  });
});
