import assert from 'node:assert/strict';
import { nothingSelected, onlyContext, selectionOf } from '../../../src/extension/commands/options/selection';
import type { CommandTarget } from '../../../src/extension/ids';

const [monday, tuesday] = ['/b/local/2026-11-23T12-00-00Z', '/b/local/2026-11-24T12-00-00Z'];

const streamRow = (source: string, stream: string): CommandTarget => ({
  source,
  stream,
  path: `${source}/data/${stream}`,
});
const fileUri = (path: string) => ({ scheme: 'file', fsPath: path, toString: () => `file://${path}` });

describe('selectionOf', () => {
  it('groups selected rows by backup, with the clicked backup first', () => {
    const [cache, conf, orders] = [
      streamRow(monday, 'CACHE'),
      streamRow(tuesday, 'KV_CONF'),
      streamRow(monday, 'ORDERS'),
    ];
    const { sources, paths } = selectionOf([conf, [cache, conf, orders]]);
    assert.deepEqual(
      sources.map(({ source, streams }) => [source, streams?.map(({ name }) => name)]),
      [
        [tuesday, ['KV_CONF']],
        [monday, ['CACHE', 'ORDERS']],
      ],
    );
    assert.deepEqual(paths, [conf.path, cache.path, orders.path]);
  });

  it('uses only the clicked row if it is not part of the selection', () => {
    const [clicked, other] = [streamRow(monday, 'CACHE'), streamRow(tuesday, 'CACHE')];
    assert.deepEqual(selectionOf([clicked, [other]]), selectionOf([clicked]));
    assert.deepEqual(selectionOf([clicked]).sources, [
      { source: monday, streams: [{ name: 'CACHE', path: clicked.path }] },
    ]);
  });

  it("uses the view's selection for a key press if it includes the focused row", () => {
    const selected: CommandTarget[] = [];
    const row = (source: string): CommandTarget => ({ source, path: source, selectedWith: () => selected });
    const [first, second, third] = [row(monday), row(tuesday), row('/b/local/other')];
    selected.push(first, second);
    assert.deepEqual(selectionOf([second]).paths, [tuesday, monday]);
    assert.deepEqual(selectionOf([third]).paths, ['/b/local/other']);
  });

  it('counts a set and its streams once, and a stream and its consumers once', () => {
    const set: CommandTarget = { source: monday, path: monday };
    assert.deepEqual(selectionOf([set, [streamRow(monday, 'CACHE'), set]]).sources, [{ source: monday }]);
    const stream = { context: 'prod', stream: 'ORDERS' };
    const consumer = { ...stream, consumer: 'NEW' };
    const both = selectionOf([stream, [consumer, stream]]);
    assert.deepEqual(both.contexts, [{ context: 'prod', streams: ['ORDERS'] }]);
    assert.equal(both.consumer, undefined);
    assert.deepEqual([both.hasConsumers, selectionOf([stream]).hasConsumers], [true, undefined]);
    assert.equal(selectionOf([consumer]).consumer, 'NEW');
  });

  it('rejects rows of two contexts, naming both, if one context is required', () => {
    const rows = [{ context: 'prod', stream: 'A' }, { context: 'test' }];
    const selection = selectionOf([rows[0], rows]);
    assert.deepEqual(selection.contexts, [{ context: 'prod', streams: ['A'] }, { context: 'test' }]);
    assert.throws(() => onlyContext(selection), {
      code: 'invalidOption',
      message: /\(prod, test\)\. Select items from a single context/,
    });
    assert.equal(onlyContext(selectionOf([rows[1]])), 'test');
  });

  it('accepts files selected in the Explorer, whose URIs are new objects each time', () => {
    const files = ['/w/stream_A.json', '/w/stream_B.json'];
    const { sources } = selectionOf([fileUri(files[1] ?? ''), files.map(fileUri)]);
    assert.deepEqual(sources, [{ source: files[1] }, { source: files[0] }]);
  });

  it('is empty if no row is passed, as from the Command Palette', () => {
    assert.equal(selectionOf([]), nothingSelected);
  });

  it('rejects a selection with a missing row, which VS Code passes while a view is refreshing', () => {
    const clicked = streamRow(monday, 'CACHE');
    for (const args of [
      [clicked, [clicked, undefined]],
      [undefined, undefined],
      [null, [null, clicked]],
    ]) {
      assert.throws(() => selectionOf(args), { code: 'changedMeanwhile' });
    }
  });
});
