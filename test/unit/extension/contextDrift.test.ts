import assert from 'node:assert/strict';
import type { FolderConfigurations, JsonObject, SourceConfiguration, StreamConfig } from '../../../src/engine';
import { BackupError } from '../../../src/engine/errors';
import {
  compareDrift,
  type ComparisonCache,
  type DriftReport,
  type LiveListing,
} from '../../../src/extension/services/configuration/contextDrift';

const server = { version: '2.14.9', clustered: false };

function createLiveListing(streams: StreamConfig[], rest: Partial<LiveListing> = {}): LiveListing {
  const byName = new Map(streams.map((config) => [config.name, config]));
  return { server, streams: byName, missing: new Set(), consumers: new Map(), ...rest };
}

function stream(config: StreamConfig, folder = '/config'): SourceConfiguration {
  const { name } = config;
  return { kind: 'stream', stream: name, config, form: 'plain', file: `${folder}/stream_${name}.json` };
}

function consumer(source: string, name: string, config: JsonObject = { durable_name: name }): SourceConfiguration {
  const file = `/config/stream_${source}_consumer_${name}.json`;
  return { kind: 'consumer', stream: source, consumer: name, config, form: 'plain', file };
}

function folder(configurations: SourceConfiguration[], invalid: string[] = [], path = '/config'): FolderConfigurations {
  const error = new BackupError('notABackup', 'The file is invalid.');
  return { folder: path, configurations, problems: invalid.map((name) => ({ file: `${path}/${name}`, error })) };
}

function listDriftStates({ states, onlyInFiles }: DriftReport): string[] {
  const listed = [...states].map(([key, { kind }]) => `${key.replace('\0', '/')} ${kind}`);
  return [
    ...listed,
    ...onlyInFiles.map((each) => `${each.kind === 'stream' ? '' : `${each.consumer} of `}${each.stream} gone`),
  ];
}

describe('compareDrift', () => {
  const compare = (source: LiveListing, ...folders: FolderConfigurations[]) =>
    compareDrift(source, folders, new WeakMap());

  it('keeps the files of a stream that does not reply', async () => {
    const live = createLiveListing([], { missing: new Set(['A']) });
    const { uncompared } = await compare(
      live,
      folder([stream({ name: 'A' }), consumer('A', 'W'), stream({ name: 'Z' })]),
    );
    assert.deepEqual([...uncompared.values()], ['/config/stream_A.json', '/config/stream_A_consumer_W.json']);
  });

  it('distinguishes streams that differ, have no file, have an unreadable file, or exist only in files', async () => {
    const streams = [{ name: 'A', max_msgs: 5 }, { name: 'B' }, { name: 'C' }, { name: 'D', subjects: ['d'] }];
    const files = [stream({ name: 'A', max_msgs: 6 }), stream({ name: 'D', subjects: ['d'] }), stream({ name: 'Z' })];
    const report = await compare(createLiveListing(streams), folder([...files, consumer('Z', 'W')], ['stream_C.json']));
    const expected = ['A differs', 'B withoutFile', 'C unreadable', 'D same', 'Z gone', 'W of Z gone'];
    assert.deepEqual(listDriftStates(report), expected);
    const state = report.states.get('A');
    const changes = state?.kind === 'differs' ? state.changes : [];
    assert.deepEqual(
      changes.map(({ field, from, to }) => ({ field, from, to })),
      [{ field: 'max_msgs', from: 5, to: 6 }],
    );
  });

  it('marks a stream as unreadable if its invalid file was renamed', async () => {
    const error = new BackupError('notABackup', 'The file is invalid.');
    const problems = [{ file: '/config/orders.json', defines: { stream: 'A' }, error }];
    const report = await compare(createLiveListing([{ name: 'A' }, { name: 'B' }]), { ...folder([]), problems });
    assert.deepEqual(
      [...report.states.values()],
      [{ kind: 'unreadable', file: '/config/orders.json' }, { kind: 'withoutFile' }],
    );
  });

  it('ignores default values and the order of subjects', async () => {
    const source = createLiveListing([
      { name: 'A', subjects: ['x', 'y'], max_age: 0, max_msgs: -1, retention: 'limits' },
    ]);
    assert.deepEqual(listDriftStates(await compare(source, folder([stream({ name: 'A', subjects: ['y', 'x'] })]))), [
      'A same',
    ]);
  });

  it('reports no drift for a configuration that a plan treats as unchanged', async () => {
    const origin = { name: 'O', allow_direct: true };
    const limits = { consumer_limits: { max_ack_pending: 50 } };
    const streams = [origin, { name: 'M', mirror: { name: 'O' }, mirror_direct: true }, { name: 'L', ...limits }];
    const explicit = { durable_name: 'C', ack_policy: 'explicit' };
    const consumers = new Map([['L', new Map([['C', { ...explicit, max_ack_pending: 50 }]])]]);
    const files = folder([
      ...[origin, { name: 'M', mirror: { name: 'O' } }, { name: 'L', ...limits }].map((config) => stream(config)),
      consumer('L', 'C', explicit),
    ]);
    const cache: ComparisonCache = new WeakMap();
    const unchangedReport = await compareDrift(createLiveListing(streams, { consumers }), [files], cache);
    assert.deepEqual(listDriftStates(unchangedReport), ['O same', 'M same', 'L same', 'L/C same']);
    // A cached mirror is compared again when its origin changes.
    const others = [{ name: 'O' }, ...streams.slice(1)];
    const changedReport = await compareDrift(createLiveListing(others, { consumers }), [files], cache);
    assert.deepEqual(listDriftStates(changedReport), ['O differs', 'M differs', 'L same', 'L/C same']);
  });

  it('marks a field that the server does not know, as a drift check does', async () => {
    const oldServerListing = createLiveListing([{ name: 'A' }], { server: { version: '2.9.10', clustered: false } });
    assert.deepEqual(
      listDriftStates(await compare(oldServerListing, folder([stream({ name: 'A', compression: 's2' })]))),
      ['A differs'],
    );
  });

  it('compares consumers only if the live listing includes the consumers of the stream', async () => {
    const files = folder([stream({ name: 'A' }), consumer('A', 'OLD'), consumer('A', 'NEW')]);
    assert.deepEqual(listDriftStates(await compare(createLiveListing([{ name: 'A' }]), files)), ['A same']);
    const consumers = new Map([
      [
        'A',
        new Map([
          ['NEW', { durable_name: 'NEW' }],
          ['MORE', { durable_name: 'MORE' }],
        ]),
      ],
    ]);
    const report = await compare(createLiveListing([{ name: 'A' }], { consumers }), files);
    assert.deepEqual(listDriftStates(report), ['A same', 'A/NEW same', 'A/MORE withoutFile', 'OLD of A gone']);
  });

  it('reports no drift for a stream whose servers did not respond', async () => {
    const source = createLiveListing([], { missing: new Set(['A']) });
    assert.deepEqual(listDriftStates(await compare(source, folder([stream({ name: 'A' }), consumer('A', 'C')]))), []);
  });

  it('reports the file that differs if two workspace folders have a file for the stream', async () => {
    const folders = [folder([stream({ name: 'A' })]), folder([stream({ name: 'A', max_msgs: 1 }, '/two')], [], '/two')];
    const { states } = await compare(createLiveListing([{ name: 'A' }]), ...folders);
    const state = states.get('A');
    assert.equal(state?.kind === 'differs' && state.file, '/two/stream_A.json');
  });
});
