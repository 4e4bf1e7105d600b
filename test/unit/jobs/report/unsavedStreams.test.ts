import assert from 'node:assert/strict';
import { describeUnsavedStreams, type BackupSource, type ManifestStream } from '../../../../src/engine';

describe('the streams that a set lacks', () => {
  const canceled = ['A', 'B', 'C', 'D'].map((name) => ({
    name,
    outcome: 'cancelled',
    error: { code: 'cancelled', message: 'The backup was canceled.' },
  }));
  const streams = [
    ...canceled,
    { name: 'SAVED', outcome: 'backedUp' },
    { name: 'TYPO', outcome: 'failed', error: { code: 'streamNotFound', message: 'It does not exist.' } },
  ] as ManifestStream[];
  const set = { kind: 'set', manifest: { streams } } as BackupSource;

  it('share one sentence if there are many, which omits a stream that did not exist', () => {
    assert.deepEqual(describeUnsavedStreams(set), [
      '4 streams are left out, because the set has no messages of them: A, B, C and D.',
    ]);
  });

  it('omit the streams that are excluded or selected by name', () => {
    assert.deepEqual(describeUnsavedStreams(set, { streams: ['*', 'A'], exclude: ['B', 'C'] }), [
      'Stream D is left out, because the set has no messages of it. The backup was canceled.',
    ]);
  });
});
