import assert from 'node:assert/strict';
import { hasRoomForCopies, suggestLimits } from '../../../../src/engine/jobs/restore/plan/hasRoomForCopies';

describe("the estimate of a follower's room for its copies", () => {
  const mirror = { name: 'ORIGIN' };
  const config = { name: 'A', retention: 'interest' as const, mirror, num_replicas: 3, max_bytes: 100_000_000 };
  const small = { messages: 100, bytes: 4000 };
  const hasRoom = (changes: object, origin?: { messages: number; bytes: number }) =>
    hasRoomForCopies(
      { ...config, ...changes },
      new Map([['A', { messages: 40, bytes: 1600 }], ...(origin ? [['ORIGIN', origin] as const] : [])]),
    );

  it('passes only if every limit is far out of reach', () => {
    assert.equal(hasRoom({}, small), true);
    assert.equal(hasRoom({}, { ...small, bytes: 50_000_000 }), false);
    assert.equal(hasRoom({ max_msgs: 1000 }, small), false);
  });

  it('fails if the size of an origin is unknown', () => {
    assert.equal(hasRoom({ mirror: { ...mirror, external: { api: 'other' } } }, small), false);
    assert.equal(hasRoom({}), false);
  });

  it('suggests round limits that pass, and raises only those in reach', () => {
    const sizes = new Map(Object.entries({ A: small, ORIGIN: { messages: 70_000, bytes: 4e6 } }));
    const tight = { ...config, max_msgs: 100, max_msgs_per_subject: 5 };
    assert.deepEqual(suggestLimits(tight, sizes), { max_msgs: 200_000 });
    assert.equal(hasRoomForCopies({ ...tight, ...suggestLimits(tight, sizes) }, sizes), true);
  });

  it('suggests no limit at all if the size of an origin is unknown', () => {
    const external = { ...config, max_msgs_per_subject: 5, mirror: { ...mirror, external: { api: 'other' } } };
    assert.deepEqual(suggestLimits(external, new Map()), { max_bytes: -1, max_msgs_per_subject: -1 });
    assert.deepEqual(suggestLimits(config, new Map([['A', small]])), { max_bytes: -1 });
  });
});
