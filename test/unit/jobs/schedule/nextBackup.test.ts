import assert from 'node:assert/strict';
import { computeNextBackup, predictFollowingBackup } from '../../../../src/engine/jobs/unattended/schedule/nextBackup';

const hour = 3_600_000;
const now = 1000 * hour;

describe('computeNextBackup', () => {
  it('is due immediately if the last backup is older than the interval, and otherwise one interval after that backup', () => {
    assert.ok(
      computeNextBackup({ hours: 6 }, now - 100 * hour, { ended: now - 100 * hour, failures: 0 }, now).due < now,
    );
    assert.equal(computeNextBackup({ hours: 6 }, now, { ended: now, failures: 0 }, now).due, now + 6 * hour);
  });

  it('retries a failed attempt after a delay that doubles with each failure, up to the backup interval', () => {
    const retryDelayHours = (failures: number) =>
      (computeNextBackup({ hours: 6 }, undefined, { ended: now, failures }, now).due - now) / hour;
    assert.deepEqual([0, 1, 2, 3, 6, 5000].map(retryDelayHours), [0.25, 0.25, 0.5, 1, 6, 6]);
  });

  it('schedules an early retry only after the first incomplete backup', () => {
    const due = (incomplete: number) =>
      computeNextBackup({ hours: 6 }, undefined, { ended: now, failures: 0, incomplete }, now).due;
    assert.deepEqual([1, 2].map(due), [now + hour / 4, now + 6 * hour]);
  });

  it('ignores a failure once a newer set exists', () => {
    assert.deepEqual(computeNextBackup({ hours: 6 }, now, { ended: now - 1, failures: 3 }, now), {
      due: now + 6 * hour,
    });
  });

  it('is not postponed by an attempt dated in the future', () => {
    assert.deepEqual(computeNextBackup({ hours: 6 }, undefined, { ended: 2 * now, failures: 1 }, now), { due: 0 });
  });

  it('is 15 minutes after a first run that failed or was incomplete, even if an earlier backup is recent', () => {
    for (const outcome of [{ failures: 1 }, { failures: 0, incomplete: 1 }])
      assert.equal(computeNextBackup({ hours: 24 }, now - hour, { ended: now, ...outcome }, now).due, now + hour / 4);
  });

  it('is announced no earlier than 15 minutes after a run that precedes its time of day', () => {
    const start = new Date(2026, 10, 23, 2, 25).getTime();
    assert.equal(predictFollowingBackup({ hours: 24, timeOfDay: '02:30' }, start), start + hour / 4);
  });

  it('is overdue one hour after it was due, even while a retry is pending', () => {
    const overdueSince = (age: number) =>
      computeNextBackup({ hours: 6 }, now - age * hour, { ended: now, failures: 1 }, now).overdueSince;
    assert.deepEqual([5, 6.5, 8].map(overdueSince), [undefined, undefined, now - 2 * hour]);
  });

  describe('with a time of day', () => {
    const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
    before(() => (process.env['TZ'] = 'Europe/Berlin'));
    after(() => {
      // On Windows, deleting the variable leaves its time zone in effect for all later tests.
      process.env['TZ'] = timeZone;
    });

    const cases: [title: string, hours: number, lastSet: string, due: string][] = [
      ['does not drift by the duration of the backup', 24, '2026-01-05T02:50+01:00', '2026-01-06T02:30+01:00'],
      ['returns to its time after a late backup', 24, '2026-01-05T09:00+01:00', '2026-01-06T02:30+01:00'],
      ['is not postponed by an earlier manual backup', 24, '2026-01-05T01:00+01:00', '2026-01-05T02:30+01:00'],
      ['repeats within a day', 6, '2026-01-05T09:00+01:00', '2026-01-05T14:30+01:00'],
      ['continues after midnight', 6, '2026-01-31T20:31+01:00', '2026-02-01T02:30+01:00'],
      ['also runs before the given time', 2, '2026-01-05T00:10+01:00', '2026-01-05T00:30+01:00'],
      ['keeps its weekday across a clock change', 168, '2026-03-23T02:40+01:00', '2026-03-30T02:30+02:00'],
      ['runs an hour later if the clock skips its time', 24, '2026-03-28T02:31+01:00', '2026-03-29T03:30+02:00'],
      ['returns to its time after the clock skipped it', 24, '2026-03-29T03:31+02:00', '2026-03-30T02:30+02:00'],
      ['runs once if the clock repeats its time', 24, '2026-10-25T02:31+02:00', '2026-10-26T02:30+01:00'],
    ];
    for (const [title, hours, lastSet, due] of cases) {
      it(title, () => {
        const last = Date.parse(lastSet);
        assert.deepEqual(
          new Date(computeNextBackup({ hours, timeOfDay: '02:30' }, last, undefined, last).due),
          new Date(due),
        );
      });
    }

    it('retries no later than the next scheduled time', () => {
      const ended = Date.parse('2026-01-05T20:00+01:00');
      const { due } = computeNextBackup({ hours: 24, timeOfDay: '02:30' }, undefined, { ended, failures: 20 }, ended);
      assert.equal(due, Date.parse('2026-01-06T02:30+01:00'));
    });
  });
});
