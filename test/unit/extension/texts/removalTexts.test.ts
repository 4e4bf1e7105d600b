import assert from 'node:assert/strict';
import type { RemovedFrom } from '../../../../src/engine/results/runResults';
import { describePendingRemoval, summarizeRemoval } from '../../../../src/extension/commands/delete/removalTexts';

describe('the messages for a deletion', () => {
  it('list the stream names if four streams are about to be deleted', () => {
    assert.match(
      describePendingRemoval({ kind: 'stream' }, ['A', 'B', 'C', 'D'], 'prod'),
      /streams A, B, C and D in prod/,
    );
  });

  it('count the deleted messages and name the backup of a stream whose outcome is unknown', () => {
    const streams: RemovedFrom[] = [
      { name: 'A', outcome: 'removed', messages: 0, savedIn: '/a' },
      { name: 'B', outcome: 'unknown', savedIn: '/b', error: { code: 'timeout', message: 'No response.' } },
    ];
    assert.deepEqual(summarizeRemoval({ kind: 'messages' }, { streams, seconds: 1 }), {
      text: 'Deleted 0 messages from A. The original data was backed up to /a and /b. No response.',
      headline: 'Deleted 0 messages from A. No response.',
      needsAttention: true,
    });
  });
});
