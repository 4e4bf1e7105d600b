import assert from 'node:assert/strict';
import { findVanishedMessages, vanishedMessagesError } from '../../../../src/engine/jobs/backup/vanishedMessages';
import type { StreamState } from '../../../../src/engine/model';

function buildState(firstSeq: number, lastSeq: number, messages: number, messageSize = 100): StreamState {
  return {
    messages,
    bytes: messages * messageSize,
    firstSeq: BigInt(firstSeq),
    lastSeq: BigInt(lastSeq),
    firstTime: '',
    lastTime: '',
    consumerCount: 0,
    numDeleted: 0,
  };
}

/** Evaluates the snapshot of a stream that had the sequences 1 to 1,000. */
function evaluate(saved: number, longestGap: number, after: StreamState, config: object = {}, messageSize?: number) {
  const summary = { messages: saved, lastSeq: 1000n, longestGap };
  const before = buildState(1, 1000, 1000, messageSize);
  const vanished = findVanishedMessages({ name: 'S', ...config }, summary, before, after);
  if (vanished === undefined) return 'normal';
  return vanishedMessagesError('S', vanished) === undefined ? 'warning' : 'incomplete';
}

describe('findVanishedMessages', () => {
  it('makes a backup incomplete if a long run leaves the middle of the stream', () => {
    assert.equal(evaluate(900, 100, buildState(1, 1000, 900)), 'incomplete');
    assert.equal(evaluate(900, 100, buildState(51, 1200, 1050), { max_age: 1e9 }), 'incomplete');
    assert.equal(evaluate(980, 20, buildState(1, 1000, 980), {}, 100_000), 'incomplete');
  });

  it('only warns about a short run or scattered messages', () => {
    assert.equal(evaluate(901, 99, buildState(1, 1000, 901)), 'warning');
    assert.equal(evaluate(500, 1, buildState(1, 1000, 500)), 'warning');
    assert.equal(evaluate(999, 1, buildState(1, 1000, 999), {}, 2_000_000), 'warning');
  });

  it('ignores a gap in the archive that the removal of the oldest messages explains', () => {
    assert.equal(evaluate(300, 700, buildState(801, 1000, 200)), 'normal');
    assert.equal(evaluate(300, 700, buildState(1001, 1000, 0)), 'normal');
  });

  it('ignores messages that were removed after the snapshot had read them', () => {
    assert.equal(evaluate(1000, 0, buildState(1, 1000, 500)), 'normal');
  });

  it('ignores the sequences that a mirror has skipped, but not the loss of its earlier messages', () => {
    const config = { name: 'S', mirror: { name: 'ORIGIN' } };
    const countVanished = (messages: number) =>
      findVanishedMessages(
        config,
        { messages, lastSeq: 2000n, longestGap: 999 },
        buildState(1, 1000, 1000),
        buildState(1, 2000, messages),
      )?.count;
    assert.deepEqual([1001, 501].map(countVanished), [undefined, 499]);
  });

  for (const config of [{ retention: 'interest' }, { max_msgs_per_subject: 1 }, { allow_msg_ttl: true }]) {
    it(`only warns about a long run in a stream with ${JSON.stringify(config)}`, () => {
      assert.equal(evaluate(500, 500, buildState(1, 1000, 500), config), 'warning');
      assert.equal(evaluate(500, 1, buildState(1, 1000, 500), config), 'normal');
    });
  }
});
