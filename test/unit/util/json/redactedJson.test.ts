import assert from 'node:assert/strict';
import { stringifyRedacted } from '../../../../src/engine/helpers';

describe('stringifyRedacted', () => {
  it('redacts secrets and produces valid JSON', () => {
    const result = { notes: ['token=abc'], password: 'abc', change: { field: 'metadata.secret', from: 'a', to: 'b' } };
    assert.deepEqual(JSON.parse(stringifyRedacted(result)), {
      notes: ['token=…'],
      password: '…',
      change: { field: 'metadata.secret', from: '…', to: '…' },
    });
  });
});
