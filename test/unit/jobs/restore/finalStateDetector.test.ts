import assert from 'node:assert/strict';
import { FinalStateDetector } from '../../../../src/engine/jobs/restore/upload/attempts/finalStateDetector';
import type { StreamState } from '../../../../src/engine/model';

describe('detecting the final stream state after a restore loses its connection', () => {
  const state = (messages: number) => ({ messages, bytes: messages * 40, lastSeq: BigInt(messages) }) as StreamState;

  /** Counts the polls until the state is final. The given states are used in order, and the last one repeats. */
  function countPollsUntilFinal(
    summary: ConstructorParameters<typeof FinalStateDetector>[0],
    ...states: (StreamState | undefined)[]
  ) {
    const detector = new FinalStateDetector(summary);
    for (let count = 1; ; count += 1)
      if (detector.recordAndCheckFinal(states[Math.min(count, states.length) - 1])) return count;
  }

  it("treats the state as final once the server's 5-second timeout has passed", () => {
    assert.equal(countPollsUntilFinal({ format: 'v2', uncompressedBytes: 2 ** 40 }, undefined), 16);
    assert.equal(countPollsUntilFinal({ format: 'v1', uncompressedBytes: 1000 }, undefined), 16);
  });

  it('waits longer while messages arrive or a large stream may still be recovering', () => {
    const growing = Array.from({ length: 30 }, (_, count) => state(count));
    assert.equal(countPollsUntilFinal({ format: 'v2', uncompressedBytes: 1000 }, ...growing), 45);
    assert.equal(countPollsUntilFinal({ format: 'v1', uncompressedBytes: 100 * 1024 * 1024 }, undefined), 26);
  });
});
