import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, RetentionPolicy } from 'nats';
import { formatToMatch } from '../../../src/engine/config/verdict/formatToMatch';
import type { SourceSelection } from '../../../src/engine/jobs/configuration/read/readSource';
import type { ComparedConfiguration } from '../../../src/engine/results/configurationResults';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import { compareBackups, type BackupComparison } from '../../../src/engine/jobs/configuration/compare/compareBackups';
import {
  compareConfiguration,
  type CompareConfigurationRequest,
  type LiveComparison,
} from '../../../src/engine/jobs/configuration/compare/compareLive';
import {
  mayNeedUpdate,
  summarizeDifferences,
} from '../../../src/engine/jobs/configuration/compare/summarizeDifferences';
import { eachServerTiered } from '../../support/servers/eachServer';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { deleteStream, createSampleStreams, withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';

/** Formats the name and comparison state of each compared stream or consumer, such as `ORDERS/NEW differs`. */
function statesOf({ pairs }: { pairs: { compared: ComparedConfiguration<string> }[] }): string[] {
  return pairs.map(({ compared: { stream, consumer, state } }) => {
    return `${stream}${consumer === undefined ? '' : `/${consumer}`} ${state}`;
  });
}

const allConfigurationNames = ['EVENTS', 'KV_settings', 'ORDERS', 'ORDERS/DISPATCH', 'ORDERS/NEW'];

eachServerTiered('configuration comparison', (server) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  const compareWithLive = async (
    source: string,
    overrides: Partial<CompareConfigurationRequest> = {},
  ): Promise<LiveComparison> =>
    (await finishRun((ctx) => compareConfiguration({ settings: settings(), source, ...overrides }, ctx))).result;
  const compareTwoBackups = async (left: SourceSelection, right: SourceSelection): Promise<BackupComparison> =>
    (await finishRun((ctx) => compareBackups({ left, right }, ctx))).result;
  const exportConfiguration = async (): Promise<string> => {
    const request = { settings: settings(), directory: temp('config') };
    const { result } = await finishRun((ctx) => backupConfiguration(request, ctx));
    assert.deepEqual(result.failed, []);
    return temp('config');
  };
  const replaceInFile = (file: string, search: RegExp, replacement: string) => {
    const text = readFileSync(file, 'utf8');
    assert.match(text, search);
    writeFileSync(file, text.replace(search, replacement));
  };

  beforeEach(() => createSampleStreams(server().url));
  afterEach(() =>
    withClient(server().url, async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    }),
  );

  it('finds no differences right after an export, regardless of file formatting @quick', async () => {
    const folder = await exportConfiguration();
    const first = await compareWithLive(folder);
    assert.deepEqual(
      statesOf(first),
      allConfigurationNames.map((name) => `${name} same`),
    );
    assert.deepEqual(first.problems, []);
    const orders = join(folder, 'stream_ORDERS.json');
    writeFileSync(orders, JSON.stringify(JSON.parse(readFileSync(orders, 'utf8')), undefined, '\t'));
    assert.deepEqual(
      statesOf(await compareWithLive(folder)),
      allConfigurationNames.map((name) => `${name} same`),
    );
  });

  it("reads only the requested streams' files of a set", async () => {
    const { directory = '' } = (await runBackup(backupRequest(settings(), temp('backups')))).result;
    const comparison = await compareWithLive(directory, { streams: ['ORDERS'] });
    assert.deepEqual(statesOf(comparison), ['ORDERS same', 'ORDERS/DISPATCH same', 'ORDERS/NEW same']);
    assert.deepEqual(comparison.problems, []);
    assert.deepEqual(new Set(comparison.source.configurations.map(({ stream }) => stream)), new Set(['ORDERS']));
  });

  it('treats an omitted field as its default and formats the live configuration like the file', async () => {
    const folder = temp('written');
    mkdirSync(folder);
    const texts = {
      'stream_ORDERS.json': '{\n\t"subjects": ["orders.>"],\n\t"name": "ORDERS"\n}',
      'stream_ORDERS_consumer_DISPATCH.json':
        '{"durable_name": "DISPATCH",\r\n "max_deliver": 5,\r\n "ack_policy": "explicit"}\r\n',
    };
    for (const [name, text] of Object.entries(texts)) writeFileSync(join(folder, name), text);
    const { pairs } = await compareWithLive(folder, { streams: ['ORDERS'] });
    assert.deepEqual(statesOf({ pairs }), ['ORDERS same', 'ORDERS/DISPATCH same', 'ORDERS/NEW onlyLive']);
    const formatted = pairs.flatMap(({ left, right, server: facts }) =>
      left && right ? [formatToMatch(right.kind, right.config, readFileSync(left.file, 'utf8'), facts)] : [],
    );
    assert.deepEqual(formatted, Object.values(texts));
    await withClient(server().url, (_, jsm) => jsm.consumers.update('ORDERS', 'DISPATCH', { max_ack_pending: 7 }));
    const [, dispatch] = (await compareWithLive(folder, { streams: ['ORDERS'] })).pairs;
    assert.deepEqual(dispatch?.compared.changes, [{ field: 'max_ack_pending', from: 1000, to: 7 }]);
    assert.ok(dispatch?.right);
    assert.equal(
      formatToMatch('consumer', dispatch.right.config, texts['stream_ORDERS_consumer_DISPATCH.json'], dispatch.server),
      '{"durable_name": "DISPATCH",\r\n "max_deliver": 5,\r\n "ack_policy": "explicit",\r\n "max_ack_pending": 7}\r\n',
    );
  });

  it('reports the backup value and the live value of each differing field, including integers above 2^53', async () => {
    const folder = await exportConfiguration();
    replaceInFile(join(folder, 'stream_ORDERS.json'), /"max_msgs": -1/, '"max_msgs": 9007199254740993');
    replaceInFile(join(folder, 'stream_ORDERS_consumer_DISPATCH.json'), /"max_deliver": 5/, '"max_deliver": 7');
    const { pairs } = await compareWithLive(folder);
    assert.deepEqual(
      pairs.flatMap(({ compared }) => (compared.state === 'same' ? [] : [compared])),
      [
        {
          kind: 'stream',
          stream: 'ORDERS',
          state: 'differs',
          changes: [{ field: 'max_msgs', from: '9007199254740993', to: -1 }],
        },
        {
          kind: 'consumer',
          stream: 'ORDERS',
          consumer: 'DISPATCH',
          state: 'differs',
          changes: [{ field: 'max_deliver', from: 7, to: 5 }],
        },
      ],
    );
  });

  it('reports streams and consumers that exist on only one side', async () => {
    const folder = await exportConfiguration();
    await deleteStream(server().url, 'EVENTS');
    await withClient(server().url, async (_, jsm) => {
      await jsm.streams.add({ name: 'ADDED', subjects: ['added'], retention: RetentionPolicy.Workqueue });
      await jsm.consumers.add('ADDED', { durable_name: 'NEW', ack_policy: AckPolicy.Explicit });
      await jsm.consumers.delete('ORDERS', 'NEW');
      await jsm.consumers.add('ORDERS', { durable_name: 'LATER', ack_policy: AckPolicy.Explicit });
    });
    assert.deepEqual(statesOf(await compareWithLive(folder)), [
      'ADDED onlyLive',
      'ADDED/NEW onlyLive',
      'EVENTS onlyInBackup',
      'KV_settings same',
      'ORDERS same',
      'ORDERS/DISPATCH same',
      'ORDERS/LATER onlyLive',
      'ORDERS/NEW onlyInBackup',
    ]);
    assert.deepEqual(statesOf(await compareWithLive(folder, { streams: ['ADDED', 'EVENTS'] })), [
      'ADDED onlyLive',
      'ADDED/NEW onlyLive',
      'EVENTS onlyInBackup',
    ]);
    assert.deepEqual(statesOf(await compareWithLive(folder, { streams: ['ORDERS'], consumer: 'LATER' })), [
      'ORDERS/LATER onlyLive',
    ]);
    assert.deepEqual(statesOf(await compareWithLive(join(folder, 'stream_EVENTS.json'))), ['EVENTS onlyInBackup']);
    assert.deepEqual(statesOf(await compareWithLive(join(folder, 'stream_ORDERS.json'))), ['ORDERS same']);
    assert.deepEqual(statesOf(await compareWithLive(join(folder, 'stream_ORDERS_consumer_NEW.json'))), [
      'ORDERS/NEW onlyInBackup',
    ]);
  });

  it('reports invalid files and still compares the others', async () => {
    const folder = await exportConfiguration();
    writeFileSync(join(folder, 'stream_EVENTS.json'), '{\n  "name": "EVENTS",\n');
    const { pairs, problems } = await compareWithLive(folder);
    assert.deepEqual(
      problems.map(({ file, code }) => ({ file, code })),
      [{ file: join(folder, 'stream_EVENTS.json'), code: 'notABackup' }],
    );
    const otherStates = allConfigurationNames.filter((name) => name !== 'EVENTS').map((name) => `${name} same`);
    assert.deepEqual(statesOf({ pairs }), otherStates);
    const accountSet = (await runBackup(backupRequest(settings(), temp(), { data: false }))).result.directory ?? '';
    assert.deepEqual(statesOf(await compareTwoBackups({ source: accountSet }, { source: folder })), otherStates);
    assert.deepEqual(statesOf(await compareTwoBackups({ source: folder }, { source: accountSet })), otherStates);
    writeFileSync(join(folder, 'stream_ORDERS_consumer_NEW.json'), '{');
    assert.deepEqual(
      statesOf(await compareWithLive(folder)),
      otherStates.filter((state) => !state.startsWith('ORDERS/NEW')),
    );
    rmSync(folder, { recursive: true });
    mkdirSync(folder);
    await assert.rejects(compareWithLive(folder), { code: 'notABackup' });
  });

  it('compares backup sets with the server and with each other, within the streams that each set covers', async () => {
    const accountSet = (await runBackup(backupRequest(settings(), temp(), { data: false }))).result.directory ?? '';
    const eventsOnlySet =
      (await runBackup(backupRequest(settings(), temp('some'), { streams: ['EVENTS'] }))).result.directory ?? '';
    const folder = await exportConfiguration();
    replaceInFile(join(folder, 'stream_EVENTS.json'), /"max_age": 0/, '"max_age": 3600000000000');
    assert.deepEqual(
      statesOf(await compareWithLive(accountSet)),
      allConfigurationNames.map((name) => `${name} same`),
    );
    assert.deepEqual(statesOf(await compareWithLive(eventsOnlySet)), ['EVENTS same']);
    assert.deepEqual(statesOf(await compareTwoBackups({ source: eventsOnlySet }, { source: accountSet })), [
      'EVENTS same',
      ...allConfigurationNames.slice(1).map((name) => `${name} notInLeft`),
    ]);
    await deleteStream(server().url, 'KV_settings');
    const later = (await runBackup(backupRequest(settings(), temp('later'), { data: false }))).result.directory ?? '';
    const statesBetweenSets = statesOf(await compareTwoBackups({ source: accountSet }, { source: later }));
    assert.ok(statesBetweenSets.includes('KV_settings onlyLeft'), statesBetweenSets.join());
    const { pairs } = await compareTwoBackups(
      { source: accountSet, streams: ['EVENTS'] },
      { source: folder, streams: ['EVENTS'] },
    );
    assert.deepEqual(
      pairs.map(({ compared }) => compared),
      [
        {
          kind: 'stream',
          stream: 'EVENTS',
          state: 'differs',
          changes: [{ field: 'max_age', from: 0, to: 3_600_000_000_000 }],
        },
      ],
    );
    const files = ['stream_EVENTS.json', 'stream_ORDERS.json'].map((name) => ({ source: join(folder, name) }));
    const fileComparison = await compareTwoBackups(files[0] ?? { source: '' }, files[1] ?? { source: '' });
    assert.deepEqual(statesOf(fileComparison), ['EVENTS differs']);
    assert.ok(fileComparison.pairs[0]?.compared.changes.some(({ field }) => field === 'subjects'));
  });

  it('summarizes the differences of each stream, and does not count an extra consumer as an update', async () => {
    const folder = await exportConfiguration();
    await withClient(server().url, async (_, jsm) => {
      await jsm.streams.update('ORDERS', { max_msgs: 900 });
      await jsm.consumers.update('ORDERS', 'DISPATCH', { max_deliver: 9 });
      await jsm.consumers.delete('ORDERS', 'NEW');
      await jsm.consumers.add('EVENTS', { durable_name: 'AUDIT', ack_policy: AckPolicy.Explicit });
      await jsm.streams.delete('KV_settings');
    });
    const streams = ['ORDERS', 'EVENTS', 'KV_settings'];
    const found = [...summarizeDifferences(await compareWithLive(folder, { streams }), streams).values()];
    const same = { fields: [], changedConsumers: [], missingConsumers: [], extraConsumers: [], problem: undefined };
    assert.deepEqual(found, [
      { ...same, fields: ['max_msgs'], changedConsumers: ['DISPATCH'], missingConsumers: ['NEW'] },
      { ...same, extraConsumers: ['AUDIT'] },
      { ...same, problem: 'The configuration of KV_settings was not found on the server.' },
    ]);
    assert.deepEqual(found.map(mayNeedUpdate), [true, false, true]);
  });

  it('does not summarize a stream as equal if its archive exceeds the limit @quick', async () => {
    const folder = temp('cli');
    await runNatsCliOrThrow(['--server', server().url, 'backup', 'stream', 'ORDERS', folder]);
    const comparison = await compareWithLive(folder, { maxArchiveBytes: 100 });
    assert.deepEqual(statesOf(comparison), ['ORDERS same']);
    assert.match(summarizeDifferences(comparison, ['ORDERS']).get('ORDERS')?.problem ?? '', /too large/);
  });

  it('reads a NATS CLI backup folder, including the consumers in its archive', async () => {
    const folder = temp('cli');
    await runNatsCliOrThrow(['--server', server().url, 'backup', 'stream', 'ORDERS', folder]);
    // The NATS CLI omits some fields that have their default value.
    assert.deepEqual(statesOf(await compareWithLive(folder)), [
      'ORDERS same',
      'ORDERS/DISPATCH same',
      'ORDERS/NEW same',
    ]);
    await withClient(server().url, (_, jsm) => jsm.consumers.update('ORDERS', 'DISPATCH', { max_deliver: 9 }));
    const { pairs } = await compareWithLive(folder);
    assert.deepEqual(
      pairs.flatMap(({ compared }) => compared.changes),
      [{ field: 'max_deliver', from: 5, to: 9 }],
    );
  });
});
