import assert from 'node:assert/strict';
import { SuspendDetector } from '../../../../src/engine/nats/stream/suspendDetector';

describe('suspension detection', () => {
  it('reports how long the computer was suspended, and ignores short or explicitly skipped delays', () => {
    let now = 0;
    const detector = new SuspendDetector(() => now);
    now += 500;
    assert.deepEqual([detector.check(), detector.longestSuspensionSeconds], [false, 0]);
    now += 30_000;
    detector.skipElapsed();
    assert.deepEqual([detector.check(), detector.longestSuspensionSeconds], [false, 0]);
    now += 45_000;
    assert.deepEqual([detector.check(), detector.longestSuspensionSeconds], [true, 45]);
    now += 500;
    assert.deepEqual([detector.check(), detector.longestSuspensionSeconds], [false, 45]);
  });
});
