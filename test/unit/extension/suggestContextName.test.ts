import assert from 'node:assert/strict';
import { suggestContextName } from '../../../src/extension/commands/contexts/suggestContextName';

describe('suggestContextName', () => {
  it('returns the host of the first address, without its credentials', () => {
    const urls = ['tls://joe:pa55@NATS.example.com:4443', 'a.example,b.example', 'wss://token@edge.example/nats'];
    assert.deepEqual(
      urls.map((url) => suggestContextName(url, new Set())),
      ['nats.example.com', 'a.example', 'edge.example'],
    );
  });

  it('returns "local" for this computer', () => {
    for (const url of ['', 'localhost:1', 'nats://127.0.0.1:1', '[::1]:1'])
      assert.equal(suggestContextName(url, new Set()), 'local');
  });

  it('returns an unused name if the host is taken or is not a valid name', () => {
    assert.equal(suggestContextName('[2001:db8::1]', new Set(['nats', 'nats-2'])), 'nats-3');
  });
});
