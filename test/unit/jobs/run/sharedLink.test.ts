import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { SharedLink } from '../../../../src/engine/jobs/run/sharedLink';

describe('the in-flight limit for small streams', () => {
  const most = { streams: 64, bytes: 4_000_000 };

  /**
   * Simulates transfers over a network. Each finishes after the previous ones, and no sooner than a 40 ms round trip.
   */
  async function carry(sizes: readonly number[], bytesPerSecond: (at: number) => number) {
    let now = 0;
    const link = new SharedLink(most, () => now);
    const onTheWay: { size: number; since: number; arrive: () => void }[] = [];
    const all = sizes.map((size) =>
      link.carry(
        size,
        () => new Promise<void>((arrive) => onTheWay.push({ size, since: now, arrive })),
        () => size,
      ),
    );
    const seen = { streams: 0, bytes: 0, longestMs: 0 };
    for (await setImmediate(); onTheWay[0] !== undefined; await setImmediate()) {
      const { size, since, arrive } = onTheWay[0];
      now = Math.max(now + (size * 1000) / bytesPerSecond(now), since + 40);
      const bytes = onTheWay.reduce((sum, each) => sum + each.size, 0);
      seen.streams = Math.max(seen.streams, onTheWay.length);
      seen.bytes = Math.max(seen.bytes, bytes);
      seen.longestMs = Math.max(seen.longestMs, now - since);
      onTheWay.shift();
      arrive();
    }
    await Promise.all(all);
    return seen;
  }

  const many = (count: number, size: number) => Array.from({ length: count }, () => size);

  it('reaches the stream and byte limits on a fast network', async () => {
    assert.equal((await carry(many(300, 5000), () => 1e8)).streams, most.streams);
    assert.equal((await carry(many(300, 250_000), () => 1e8)).bytes, most.bytes);
  });

  it('keeps transfers below the server timeout on a slow network, even after many tiny streams', async () => {
    for (const bytesPerSecond of [62_500, 125_000, 625_000]) {
      for (const sizes of [many(70, 240_000), many(120, 40_000), [...many(300, 100), ...many(70, 240_000)]]) {
        const { longestMs } = await carry(sizes, () => bytesPerSecond);
        assert.ok(longestMs < 5000, `one took ${longestMs} ms at ${bytesPerSecond} bytes a second`);
      }
    }
  });

  it('adapts when the network slows down', async () => {
    const { longestMs } = await carry(many(200, 100_000), (at) => Math.max(125_000, 2_000_000 - at * 100));
    assert.ok(longestMs < 5000, `one took ${longestMs} ms`);
  });
});
