import assert from 'node:assert/strict';
import {
  emptySelection,
  getSingleContext,
  lostSelection,
  parseSelection,
} from '../../../src/extension/commands/options/selection';
import type { CommandTarget } from '../../../src/extension/ids';

const mondaySet = '/b/local/2026-11-23T12-00-00Z';
const tuesdaySet = '/b/local/2026-11-24T12-00-00Z';

const streamRow = (source: string, stream: string): CommandTarget => ({
  source,
  stream,
  path: `${source}/data/${stream}`,
});
const fileUri = (path: string) => ({ scheme: 'file', fsPath: path, toString: () => `file://${path}` });

describe('parseSelection', () => {
  it('groups selected rows by backup, with the clicked backup first', () => {
    const cache = streamRow(mondaySet, 'CACHE');
    const conf = streamRow(tuesdaySet, 'KV_CONF');
    const orders = streamRow(mondaySet, 'ORDERS');
    const { sources, paths } = parseSelection([conf, [cache, conf, orders]]);
    assert.deepEqual(
      sources.map(({ source, streams }) => [source, streams?.map(({ name }) => name)]),
      [
        [tuesdaySet, ['KV_CONF']],
        [mondaySet, ['CACHE', 'ORDERS']],
      ],
    );
    assert.deepEqual(paths, [conf.path, cache.path, orders.path]);
  });

  it('ignores a group row within a range of backups, and the backups if the group row is clicked', () => {
    const group: CommandTarget = { isGroup: true, context: 'prod', path: '/b/prod' };
    const rows = [{ source: mondaySet }, group, { source: tuesdaySet }];
    assert.deepEqual(parseSelection([rows[0], rows]), {
      ...emptySelection,
      sources: [{ source: mondaySet }, { source: tuesdaySet }],
    });
    assert.deepEqual(parseSelection([group, rows]), {
      sources: [],
      contexts: [{ context: 'prod' }],
      paths: ['/b/prod'],
    });
  });

  it('uses only the clicked row if it is not part of the selection', () => {
    const clicked = streamRow(mondaySet, 'CACHE');
    const other = streamRow(tuesdaySet, 'CACHE');
    assert.deepEqual(parseSelection([clicked, [other]]), parseSelection([clicked]));
    assert.deepEqual(parseSelection([clicked]).sources, [
      { source: mondaySet, streams: [{ name: 'CACHE', path: clicked.path }] },
    ]);
  });

  it("uses the view's selection for a keyboard shortcut if the selection includes the focused row", () => {
    const selected: CommandTarget[] = [];
    const row = (source: string): CommandTarget => ({ source, path: source, selectedWith: () => selected });
    const first = row(mondaySet);
    const second = row(tuesdaySet);
    const third = row('/b/local/other');
    selected.push(first, second);
    assert.deepEqual(parseSelection([second]).paths, [tuesdaySet, mondaySet]);
    assert.deepEqual(parseSelection([third]).paths, ['/b/local/other']);
  });

  it('counts a set and its streams once, and a stream and its consumers once', () => {
    const set: CommandTarget = { source: mondaySet, path: mondaySet };
    assert.deepEqual(parseSelection([set, [streamRow(mondaySet, 'CACHE'), set]]).sources, [{ source: mondaySet }]);
    const stream = { context: 'prod', stream: 'ORDERS' };
    const consumer = { ...stream, consumer: 'NEW' };
    const combinedSelection = parseSelection([stream, [consumer, stream]]);
    assert.deepEqual(combinedSelection.contexts, [{ context: 'prod', streams: ['ORDERS'] }]);
    assert.equal(combinedSelection.consumer, undefined);
    assert.deepEqual(combinedSelection.withConsumers, [stream, consumer]);
    assert.equal(parseSelection([stream]).withConsumers, undefined);
    assert.equal(parseSelection([consumer]).consumer, 'NEW');
  });

  it('rejects rows of two contexts, naming both, if one context is required', () => {
    const rows = [{ context: 'prod', stream: 'A' }, { context: 'test' }];
    const selection = parseSelection([rows[0], rows]);
    assert.deepEqual(selection.contexts, [{ context: 'prod', streams: ['A'] }, { context: 'test' }]);
    assert.throws(() => getSingleContext(selection), {
      code: 'invalidOption',
      message: /\(prod, test\)\. Select items from a single context/,
    });
    assert.equal(getSingleContext(parseSelection([rows[1]])), 'test');
  });

  it('accepts files selected in the Explorer, whose URIs are new objects each time', () => {
    const files = ['/w/stream_A.json', '/w/stream_B.json'];
    const { sources } = parseSelection([fileUri(files[1] ?? ''), files.map(fileUri)]);
    assert.deepEqual(sources, [{ source: files[1] }, { source: files[0] }]);
  });

  it('is empty if no row is passed, as from the Command Palette', () => {
    assert.equal(parseSelection([]), emptySelection);
  });

  it('is lost if a row is missing, which VS Code passes while a view is refreshing', () => {
    const clicked = streamRow(mondaySet, 'CACHE');
    for (const args of [
      [clicked, [clicked, undefined]],
      [undefined],
      [undefined, undefined],
      [null, [null, clicked]],
    ]) {
      assert.equal(parseSelection(args), lostSelection);
    }
  });
});
