import assert from 'node:assert/strict';
import { matchesLeftover } from '../../../../src/engine/jobs/recovery/interrupted/cleanUpRestore';
import { toStreamInfo } from '../../../../src/engine/nats/api/replies';

const created = '2026-12-01T12:00:00Z';
const createStreamInfo = (messages: number, last_seq: number, createdAt = created) =>
  toStreamInfo({ config: { name: 'S' }, created: createdAt, state: { messages, last_seq } });

describe('cleanup of a failed restore', () => {
  it('treats a stream as the leftover only if it is unchanged since it was found', () => {
    const emptyLeftover = { kind: 'empty' as const, created };
    assert.ok(matchesLeftover(emptyLeftover, createStreamInfo(0, 0)));
    assert.ok(!matchesLeftover(emptyLeftover, createStreamInfo(1, 1)));
    assert.ok(!matchesLeftover(emptyLeftover, createStreamInfo(0, 1)), 'it took a message, which was consumed');
    assert.ok(
      !matchesLeftover(emptyLeftover, createStreamInfo(0, 0, '2026-12-01T12:00:01Z')),
      'the stream was recreated',
    );
    assert.ok(matchesLeftover({ kind: 'partial', created, messages: 7 }, createStreamInfo(7, 9)));
    assert.ok(!matchesLeftover({ kind: 'partial', created, messages: 7 }, createStreamInfo(8, 10)));
    assert.ok(matchesLeftover({ kind: 'name' }, undefined));
    assert.ok(!matchesLeftover({ kind: 'name' }, createStreamInfo(0, 0)));
  });
});
