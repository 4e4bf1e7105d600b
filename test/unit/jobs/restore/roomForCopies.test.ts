import assert from 'node:assert/strict';
import {
  hasRoomForCopies,
  listStreamSizes,
  suggestLimits,
} from '../../../../src/engine/jobs/restore/plan/hasRoomForCopies';
import type { PlannedStream } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { StreamConfig, StreamInfo } from '../../../../src/engine/model';

describe("the estimate of a follower's room for its copies", () => {
  const mirror = { name: 'ORIGIN' };
  const external = { ...mirror, external: { api: 'other' } };
  const small = { messages: 100, bytes: 4000 };
  const large = { messages: 70_000, bytes: 50e6 };

  /** @param restored The other streams of the run, which have small backups. */
  function estimate(changes: object, origin?: object, ...restored: StreamConfig[]) {
    const config = { name: 'A', mirror, max_bytes: 100e6, ...changes };
    const existing = origin ? [{ config: mirror, state: origin } as StreamInfo] : [];
    const planned = [config, ...restored].map((each) => ({
      action: 'restore',
      upload: { config: each, summary: small },
    }));
    const sizes = listStreamSizes(existing, planned as PlannedStream[]);
    return { hasRoom: hasRoomForCopies(config, sizes), limits: suggestLimits(config, sizes) };
  }

  it('passes only if every limit is far out of reach', () => {
    assert.equal(estimate({}, small).hasRoom, true);
    assert.equal(estimate({}, large).hasRoom, false);
    assert.equal(estimate({ max_msgs: 1000 }, small).hasRoom, false);
  });

  it('includes what a restored origin will copy', () => {
    const chained = { mirror: { name: 'B' } };
    assert.equal(estimate(chained, small, { name: 'B', mirror }).hasRoom, true);
    assert.equal(estimate(chained, large, { name: 'B', mirror }).hasRoom, false);
    assert.equal(estimate(chained, small, { name: 'B', mirror: external }).hasRoom, false);
  });

  it('suggests round limits that pass, and raises only those in reach', () => {
    const tight = { max_msgs: 100, max_bytes: 1e9, max_msgs_per_subject: 5 };
    const { limits } = estimate(tight, large);
    assert.deepEqual(limits, { max_msgs: 200_000 });
    assert.equal(estimate({ ...tight, ...limits }, large).hasRoom, true);
  });

  it('fails if the size of an origin is unknown, and suggests no limit at all', () => {
    assert.deepEqual(estimate({ mirror: external, max_msgs_per_subject: 5 }, small), {
      hasRoom: false,
      limits: { max_bytes: -1, max_msgs_per_subject: -1 },
    });
    assert.deepEqual(estimate({}), { hasRoom: false, limits: { max_bytes: -1 } });
  });
});
