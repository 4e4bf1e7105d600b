import assert from 'node:assert/strict';
import { inParallel } from '../../../src/engine/util/async/inParallel';

describe('inParallel', () => {
  it('respects the concurrency limit and returns results in order', async () => {
    let running = 0;
    let maxRunning = 0;
    const results = await inParallel([5, 1, 4, 2, 3], 2, async (item) => {
      maxRunning = Math.max(maxRunning, ++running);
      for (let tick = 0; tick < item; tick++) await Promise.resolve();
      running--;
      return item * 10;
    });
    assert.deepEqual(results, [50, 10, 40, 20, 30]);
    assert.equal(maxRunning, 2);
  });

  it('yields to the event loop even if no item waits for I/O', async () => {
    let hasYielded = false;
    setImmediate(() => (hasYielded = true));
    const seen = await inParallel([1, 2, 3, 4], 2, () => Promise.resolve(hasYielded));
    assert.deepEqual(seen, [false, false, true, true]);
  });

  it('starts no new items after a failure and throws once the running items have settled', async () => {
    const started: number[] = [];
    let ended = 0;
    const work = inParallel([0, 1, 2, 3], 2, async (item) => {
      started.push(item);
      await Promise.resolve();
      if (item === 0) throw new Error('first');
      await new Promise(setImmediate);
      ended++;
    });
    await assert.rejects(work, { message: 'first' });
    assert.deepEqual([started, ended], [[0, 1], 1]);
  });
});
