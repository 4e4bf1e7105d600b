import assert from 'node:assert/strict';
import { estimateNewBytes, type StreamRead } from '../../../../src/engine/jobs/backup/increments/backUpThroughConsumer';
import { toStreamState } from '../../../../src/engine/nats/api/replies';

describe('the bytes in flight for the increment of an unchanged stream', () => {
  const messages = 5000;
  const bytes = 2_000_000;
  const estimateWithGaps = (gaps: number) => {
    const state = toStreamState({ messages, bytes, first_seq: 1, last_seq: messages + gaps });
    return estimateNewBytes({ backup: { info: { state } }, parent: { lastSeq: state.lastSeq } } as StreamRead);
  };

  it('are zero if the server can list the gaps', () => {
    assert.equal(estimateWithGaps(1000), 0);
  });

  it('include every message and its delivery if the stream must be scanned', () => {
    assert.equal(estimateWithGaps(100_000), bytes + 125 * messages);
  });
});
