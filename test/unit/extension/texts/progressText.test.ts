import assert from 'node:assert/strict';
import type { RunProgress } from '../../../../src/engine';
import { describeProgress } from '../../../../src/extension/ui/progressText';

describe('describeProgress', () => {
  const createProgress = (phase: RunProgress['phase']): RunProgress => ({
    phase,
    fraction: 0.99,
    streamsDone: 0,
    streamsTotal: 1,
    bytes: 99 * 1024,
    total: 100 * 1024,
    bytesPerSecond: 2048,
    secondsLeft: 1,
    active: ['ORDERS'],
  });

  it('says what a run is waiting for, and how long that usually takes', () => {
    const wait = { reason: 'replicas' as const, seconds: 12, usualSeconds: 25 };
    assert.equal(
      describeProgress({ ...createProgress('recover'), total: 0, active: ['A', 'B', 'C'], wait }),
      'Waiting for the replicas of 3 streams: 12 s, usually up to 25 s',
    );
  });

  it('shows the rate and remaining time only while data is being transferred', () => {
    const commonPrefix = '99 % · 99 KiB of 100 KiB';
    assert.equal(
      describeProgress(createProgress('upload')),
      `${commonPrefix} · 2.0 KiB/s · 1 s left · Uploading ORDERS`,
    );
    assert.equal(
      describeProgress(createProgress('upload'), 12),
      `${commonPrefix} · Uploading ORDERS, no progress for 12 s`,
    );
    assert.equal(
      describeProgress(createProgress('recover')),
      `${commonPrefix} · Waiting for the server to recover ORDERS`,
    );
    assert.equal(
      describeProgress(createProgress('recover'), 600),
      `${commonPrefix} · Waiting for the server to recover ORDERS for 10 min`,
    );
  });

  it('shows the disk flush phase after all streams have finished', () => {
    const flushing = {
      ...createProgress('flush'),
      fraction: 1,
      streamsDone: 10_000,
      streamsTotal: 10_000,
      total: 0,
      active: [],
    };
    assert.equal(describeProgress(flushing, 5), '100 % · 10,000 of 10,000 streams · Writing to disk for 5 s');
  });
});
