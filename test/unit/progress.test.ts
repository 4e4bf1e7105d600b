import assert from 'node:assert/strict';
import { RateLimiter, type Phase } from '../../src/engine/progress';
import { eventually } from '../support/eventually';

describe('RateLimiter', () => {
  it('emits the first value immediately, holds values that follow too soon, and flushes the latest', () => {
    let now = 0;
    const emitted: number[] = [];
    const limiter = new RateLimiter<number>(
      (value) => emitted.push(value),
      100,
      () => now,
    );
    limiter.push(1);
    limiter.push(2);
    limiter.push(3);
    assert.deepEqual(emitted, [1]);
    limiter.flush();
    assert.deepEqual(emitted, [1, 3]);
    now = 250;
    limiter.push(4);
    limiter.flush();
    assert.deepEqual(emitted, [1, 3, 4]);
  });

  it('emits a held value without a flush, so that a long phase is still reported', async () => {
    const emitted: Phase[] = [];
    const limiter = new RateLimiter<Phase>((phase) => emitted.push(phase), 100);
    limiter.push('upload');
    limiter.push('recover');
    await eventually(() => assert.deepEqual(emitted, ['upload', 'recover']));
  });
});
