import assert from 'node:assert/strict';
import type { NatsConnection, StreamInfo } from 'nats';
import { eventually } from '../eventually';

/**
 * Waits until two of a stream's three servers have elected a leader that misses the third, as they do seconds after its restore
 * has failed there. An answer alone is no sign of that: a group that stays without a leader answers too.
 */
export async function untilLedWithoutOne(nc: NatsConnection, stream: string): Promise<void> {
  await eventually(async () => {
    const reply = await nc.request(`$JS.API.STREAM.INFO.${stream}`, '', { timeout: 1000 });
    const { leader, replicas = [] } = reply.json<StreamInfo>().cluster ?? {};
    const missed = replicas.filter(({ current, active }) => !current && (active === 0 || active > 10e9));
    assert.ok(leader && replicas.length === 2 && missed.length === 1, reply.string());
  });
}
