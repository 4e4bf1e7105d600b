import assert from 'node:assert/strict';
import { nextBackup } from '../../../../src/engine/jobs/schedule/nextBackup';

const hour = 3_600_000;
const now = 1000 * hour;

describe('the next scheduled backup', () => {
  it('is due at once after a long sleep, and then a whole interval later', () => {
    assert.ok(nextBackup(6, now - 100 * hour, { ended: now - 100 * hour, failures: 0 }, now).due < now);
    assert.equal(nextBackup(6, now, { ended: now, failures: 0 }, now).due, now + 6 * hour);
  });

  it('follows an attempt that left no set after a pause, which doubles up to the interval', () => {
    const pause = (failures: number) => (nextBackup(6, undefined, { ended: now, failures }, now).due - now) / hour;
    assert.deepEqual([0, 1, 2, 3, 6, 5000].map(pause), [0.25, 0.25, 0.5, 1, 6, 6]);
  });

  it('follows an incomplete set early only once', () => {
    const due = (incomplete: number) => nextBackup(6, undefined, { ended: now, failures: 0, incomplete }, now).due;
    assert.deepEqual([1, 2].map(due), [now + hour / 4, now + 6 * hour]);
  });

  it('forgets a failure once there is a newer set', () => {
    assert.deepEqual(nextBackup(6, now, { ended: now - 1, failures: 3 }, now), { due: now + 6 * hour });
  });

  it('is not put off by an attempt in the future', () => {
    assert.deepEqual(nextBackup(6, undefined, { ended: 2 * now, failures: 1 }, now), { due: 0 });
  });
});
