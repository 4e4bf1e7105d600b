import assert from 'node:assert/strict';
import type { RemovedFrom } from '../../../src/engine';
import { whatGoes, whatWent } from '../../../src/extension/commands/delete/removalTexts';

describe('what is said of a removal', () => {
  it('names the streams also where only their number is typed', () => {
    assert.match(whatGoes({ kind: 'stream' }, ['A', 'B', 'C', 'D'], 'prod'), /streams A, B, C and D in prod/);
  });

  it('counts what went, and names the backup of what may be gone', () => {
    const streams: RemovedFrom[] = [
      { name: 'A', outcome: 'removed', messages: 0, savedIn: '/a' },
      { name: 'B', outcome: 'unknown', savedIn: '/b', error: { code: 'timeout', message: 'No answer.' } },
    ];
    assert.equal(
      whatWent({ kind: 'messages' }, { streams, seconds: 1 }),
      'Deleted 0 messages of A. No answer. What was there is in /a and /b.',
    );
  });
});
