import assert from 'node:assert/strict';
import { listSourceEdits } from '../../../../src/engine/config/fields/listSourceEdits';
import type { PlainValue } from '../../../../src/engine/results/configurationResults';

const source = (name: string, filter = '') => ({ name, filter_subject: filter, opt_start_seq: 0, external: null });
const list = (from: PlainValue, to: PlainValue) =>
  listSourceEdits({ field: 'sources', from, to }).map(({ action, text }) => `${action} ${text}`);

describe('listSourceEdits', () => {
  it('lists only the entries that differ, without their defaults', () => {
    assert.deepEqual(list([source('A'), source('B'), source('C')], [source('A'), source('B', 'b.>'), source('D')]), [
      'removed C',
      'added D',
      'changed B (filter_subject: not set → "b.>")',
    ]);
  });

  it('distinguishes the sources of one origin by their filters', () => {
    assert.deepEqual(list([source('A', 'a.1'), source('A', 'a.2')], [source('A', 'a.2')]), [
      'removed A (filter_subject: "a.1")',
    ]);
  });

  it('reports no removal if the new value is invalid', () => {
    assert.deepEqual(list([source('A')], ['A']), []);
  });
});
