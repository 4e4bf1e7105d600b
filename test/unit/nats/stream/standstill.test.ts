import assert from 'node:assert/strict';
import { Standstill } from '../../../../src/engine/nats/stream/standstill';

describe('suspension detection', () => {
  it('reports how long the computer slept and ignores other delays', () => {
    let now = 0;
    const standstill = new Standstill(() => now);
    now += 500;
    assert.deepEqual([standstill.look(), standstill.seconds], [false, 0]);
    now += 30_000;
    standstill.forget();
    assert.deepEqual([standstill.look(), standstill.seconds], [false, 0]);
    now += 45_000;
    assert.deepEqual([standstill.look(), standstill.seconds], [true, 45]);
    now += 500;
    assert.deepEqual([standstill.look(), standstill.seconds], [false, 45]);
  });
});
