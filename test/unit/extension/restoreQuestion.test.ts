import assert from 'node:assert/strict';
import type { PlannedStream } from '../../../src/engine';
import { buildRestoreQuestion } from '../../../src/extension/commands/restore/buildRestoreQuestion';

describe('the restore confirmation', () => {
  const counts = { messages: 1, bytes: 10, firstSeq: '1', lastSeq: '1', consumers: 0 };
  const stream = (name: string, overrides: Partial<PlannedStream> = {}): PlannedStream => ({
    ...{ name, action: 'restore', exists: false, expected: counts, warnings: [], trimmed: false },
    ...overrides,
  });

  it('lists streams with warnings first if the list is truncated', () => {
    const streams = Array.from({ length: 40 }, (_, index) => stream(`S${index}`));
    const warned = stream('LAST', { warnings: ['It loses its oldest messages.'] });
    const { detail } = buildRestoreQuestion('prod', [{ from: 'the backup of today', streams: [...streams, warned] }]);
    assert.match(detail, /^From the backup of today:\n✓ LAST: 1 message, 10 B\. It loses its oldest messages\.\n✓ S0/);
    assert.match(detail, /… and 29 more$/);
  });

  it('shows a warning once if several streams have it', () => {
    const streams = [stream('A', { warnings: ['Shared.', 'Own.'] }), stream('B', { warnings: ['Shared.'] })];
    const { detail } = buildRestoreQuestion('prod', [{ from: 'today', streams }]);
    assert.equal(detail, 'From today:\n✓ A: 1 message, 10 B. Own.\n✓ B: 1 message, 10 B\n⚠ A and B: Shared.');
  });
});
