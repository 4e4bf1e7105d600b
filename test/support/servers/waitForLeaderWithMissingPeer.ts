import assert from 'node:assert/strict';
import type { NatsConnection, StreamInfo } from 'nats';
import { eventually } from '../eventually';

/**
 * Waits until two of a stream's three servers have elected a leader that reports the third replica as missing. This
 * happens seconds after a restore fails on the third server. A reply alone is not enough, because a leaderless group
 * also replies.
 */
export async function waitForLeaderWithMissingPeer(nc: NatsConnection, stream: string): Promise<void> {
  await eventually(async () => {
    const reply = await nc.request(`$JS.API.STREAM.INFO.${stream}`, '', { timeout: 1000 });
    const { leader, replicas = [] } = reply.json<StreamInfo>().cluster ?? {};
    const missingPeers = replicas.filter(({ current, active }) => !current && (active === 0 || active > 10e9));
    assert.ok(leader && replicas.length === 2 && missingPeers.length === 1, reply.string());
  });
}
