import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { InFlightLimiter } from '../../../../src/engine/jobs/run/inFlightLimiter';

describe('the in-flight limit for small streams', () => {
  const limits = { streams: 64, bytes: 4_000_000 };

  /**
   * Simulates transfers over a network. Each finishes after the previous ones, and no sooner than a 40 ms round trip.
   */
  async function simulate(sizes: readonly number[], bytesPerSecond: (at: number) => number) {
    let now = 0;
    const limiter = new InFlightLimiter(limits, () => now);
    const inFlight: { size: number; since: number; arrive: () => void }[] = [];
    const all = sizes.map((size) =>
      limiter.run(
        size,
        () => new Promise<void>((arrive) => inFlight.push({ size, since: now, arrive })),
        () => size,
      ),
    );
    const peaks = { streams: 0, bytes: 0, longestMs: 0 };
    for (await setImmediate(); inFlight[0] !== undefined; await setImmediate()) {
      const { size, since: startedAt, arrive } = inFlight[0];
      now = Math.max(now + (size * 1000) / bytesPerSecond(now), startedAt + 40);
      const bytes = inFlight.reduce((sum, each) => sum + each.size, 0);
      peaks.streams = Math.max(peaks.streams, inFlight.length);
      peaks.bytes = Math.max(peaks.bytes, bytes);
      peaks.longestMs = Math.max(peaks.longestMs, now - startedAt);
      inFlight.shift();
      arrive();
    }
    await Promise.all(all);
    return peaks;
  }

  const repeatSize = (count: number, size: number) => Array.from({ length: count }, () => size);

  it('reaches the stream and byte limits on a fast network', async () => {
    assert.equal((await simulate(repeatSize(300, 5000), () => 1e8)).streams, limits.streams);
    assert.equal((await simulate(repeatSize(300, 250_000), () => 1e8)).bytes, limits.bytes);
  });

  it('keeps transfers below the server timeout on a slow network, even after many tiny streams', async () => {
    for (const bytesPerSecond of [62_500, 125_000, 625_000]) {
      for (const sizes of [
        repeatSize(70, 240_000),
        repeatSize(120, 40_000),
        [...repeatSize(300, 100), ...repeatSize(70, 240_000)],
      ]) {
        const { longestMs } = await simulate(sizes, () => bytesPerSecond);
        assert.ok(longestMs < 5000, `one took ${longestMs} ms at ${bytesPerSecond} bytes a second`);
      }
    }
  });

  it('admits one transfer at a time after a failure', async () => {
    const limiter = new InFlightLimiter(limits, () => 0);
    const run = (transfer: () => Promise<unknown>) => limiter.run(1_000_000, transfer, () => 1_000_000);
    await run(() => Promise.resolve());
    await assert.rejects(run(() => Promise.reject(new Error('The connection was lost.'))));
    let started = 0;
    for (let count = 0; count < 4; count += 1) void run(() => new Promise(() => (started += 1)));
    await setImmediate();
    assert.equal(started, 1);
  });

  it('keeps transfers below the server timeout while the network slows down', async () => {
    const { longestMs } = await simulate(repeatSize(200, 100_000), (at) => Math.max(125_000, 2_000_000 - at * 100));
    assert.ok(longestMs < 5000, `one took ${longestMs} ms`);
  });
});
