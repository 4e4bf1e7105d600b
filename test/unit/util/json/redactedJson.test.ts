import assert from 'node:assert/strict';
import { filterLazily, stringifyRedacted, stringifyRedactedInParts } from '../../../../src/engine/helpers';

describe('stringifyRedacted', () => {
  it('redacts secrets and produces valid JSON', () => {
    const result = { notes: ['token=abc'], password: 'abc', change: { field: 'metadata.secret', from: 'a', to: 'b' } };
    assert.deepEqual(JSON.parse(stringifyRedacted(result)), {
      notes: ['token=…'],
      password: '…',
      change: { field: 'metadata.secret', from: '…', to: '…' },
    });
  });

  it('yields the same text in short parts if a result has long lists', () => {
    const items = Array.from({ length: 2000 }, (_, index) => ({ revision: BigInt(index), note: 'token=abc' }));
    const lists = { entries: items, secrets: items, absent: undefined, few: items.slice(0, 2) };
    const lazy = { plan: filterLazily(items, () => true), few: filterLazily(lists.few, () => true) };
    const parts = [...stringifyRedactedInParts({ password: 'abc', result: { ...lists, ...lazy } })];
    assert.equal(parts.join(''), stringifyRedacted({ password: 'abc', result: { ...lists, plan: items } }));
    assert.ok(parts.every(({ length }) => length < 16_000));
  });
});
