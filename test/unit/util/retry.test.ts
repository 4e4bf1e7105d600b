import assert from 'node:assert/strict';
import { poll, retry } from '../../../src/engine/util/async/retry';

describe('retry', () => {
  const createFailingOperation = (times: number) => {
    let calls = 0;
    return () => (++calls > times ? Promise.resolve(calls) : Promise.reject(new Error(`failure ${calls}`)));
  };

  it('returns the result of the first successful attempt', async () => {
    assert.equal(await retry(createFailingOperation(2), { delayMs: 0, shouldRetry: () => true }), 3);
  });

  it('throws the last error once shouldRetry returns false', async () => {
    await assert.rejects(
      retry(createFailingOperation(9), { delayMs: 0, shouldRetry: (_, attempts) => attempts < 3 }),
      /failure 3/,
    );
  });
});

describe('poll', () => {
  it('returns the first result for which isDone is true', async () => {
    let calls = 0;
    assert.equal(await poll(() => Promise.resolve(++calls), { delayMs: 0, isDone: (count) => count === 3 }), 3);
  });

  it('calls the function once and then fails with the code cancelled if the signal is already aborted', async () => {
    let calls = 0;
    const abort = { signal: AbortSignal.abort(), what: 'The wait' };
    await assert.rejects(
      poll(() => Promise.resolve(++calls), { delayMs: 1, abort, isDone: () => false }),
      { code: 'cancelled' },
    );
    assert.equal(calls, 1);
  });
});
