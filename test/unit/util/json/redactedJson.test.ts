import assert from 'node:assert/strict';
import { redactedJson } from '../../../../src/engine/helpers';

describe('redactedJson', () => {
  it('redacts secrets and produces valid JSON', () => {
    const result = { notes: ['token=abc'], password: 'abc', change: { field: 'metadata.secret', from: 'a', to: 'b' } };
    assert.deepEqual(JSON.parse(redactedJson(result)), {
      notes: ['token=…'],
      password: '…',
      change: { field: 'metadata.secret', from: '…', to: '…' },
    });
  });
});
