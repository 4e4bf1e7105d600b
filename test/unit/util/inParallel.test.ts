import assert from 'node:assert/strict';
import { inParallel } from '../../../src/engine/util/inParallel';

describe('inParallel', () => {
  it('respects the concurrency limit and returns results in order', async () => {
    let running = 0;
    let most = 0;
    const answers = await inParallel([5, 1, 4, 2, 3], 2, async (item) => {
      most = Math.max(most, ++running);
      for (let turn = 0; turn < item; turn++) await Promise.resolve();
      running--;
      return item * 10;
    });
    assert.deepEqual(answers, [50, 10, 40, 20, 30]);
    assert.equal(most, 2);
  });

  it('yields to the event loop even if no item waits for I/O', async () => {
    let hadTurn = false;
    setImmediate(() => (hadTurn = true));
    const seen = await inParallel([1, 2, 3, 4], 2, () => Promise.resolve(hadTurn));
    assert.deepEqual(seen, [false, false, true, true]);
  });

  it('starts no new items after a failure and throws once the running items have settled', async () => {
    const begun: number[] = [];
    let ended = 0;
    const work = inParallel([0, 1, 2, 3], 2, async (item) => {
      begun.push(item);
      await Promise.resolve();
      if (item === 0) throw new Error('first');
      await new Promise(setImmediate);
      ended++;
    });
    await assert.rejects(work, { message: 'first' });
    assert.deepEqual([begun, ended], [[0, 1], 1]);
  });
});
