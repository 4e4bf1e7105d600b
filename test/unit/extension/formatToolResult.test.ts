import assert from 'node:assert/strict';
import { formatToolResult } from '../../../src/extension/agents/formatToolResult';

describe('the result of a chat tool', () => {
  it('has the names of metadata fields, but not their values', () => {
    const result = {
      changes: [
        { field: 'metadata.webhook', from: 'one', to: null },
        { field: 'metadata', from: { owner: 'two' }, to: {} },
        { field: 'description', from: 'old', to: 'new' },
      ],
      ignored: [{ field: 'metadata.x', value: 'three', reason: 'Too old.' }],
      config: { name: 'A', metadata: { field: 'four' } },
    };
    assert.deepEqual(JSON.parse(formatToolResult(result)), {
      changes: [
        { field: 'metadata.webhook', from: '…', to: null },
        { field: 'metadata', from: { owner: '…' }, to: {} },
        result.changes[2],
      ],
      ignored: [{ field: 'metadata.x', value: '…', reason: 'Too old.' }],
      config: { name: 'A', metadata: { field: '…' } },
    });
  });
});
