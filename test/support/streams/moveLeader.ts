import assert from 'node:assert/strict';
import type { ClusterInfo, NatsConnection } from 'nats';
import { eventually } from '../eventually';

/** Time after which a stalled replica has repeated its catch-up request, which it does every 5 s (`processCatchupSnapshot`). */
const catchUpGraceMs = 6000;

/**
 * Makes another replica the leader, so that its state is the one that clients get. Does nothing if there is only one replica.
 *
 * @param name The name of a stream, or `<stream>.<consumer>`.
 */
export async function moveLeader(nc: NatsConnection, kind: 'STREAM' | 'CONSUMER', name: string): Promise<void> {
  // The timeout is short, because a request during an election gets no reply.
  const request = (action: string) => nc.request(`$JS.API.${kind}.${action}.${name}`, '', { timeout: 2000 });
  const readGroup = async () => {
    const { cluster } = (await request('INFO')).json<{ cluster?: ClusterInfo }>();
    assert.ok(cluster?.leader, `${name} has no leader`);
    return cluster;
  };
  const before = await eventually(readGroup);
  if (before.replicas === undefined) return;
  let nextStepDownTime: number | undefined = 0;
  await eventually(async () => {
    const { leader, replicas = [] } = await readGroup().catch((error: unknown) => {
      nextStepDownTime = undefined;
      throw error;
    });
    if (leader !== before.leader) return;
    // A stalled replica is reported as current but cannot lead, so the same leader is elected again. If that leader stepped
    // down immediately each time, the replica would never catch up.
    nextStepDownTime ??= performance.now() + catchUpGraceMs;
    assert.ok(performance.now() >= nextStepDownTime, `${before.leader} was elected again for ${name}`);
    const isCaughtUp = replicas.every(({ current, offline }) => current || offline);
    assert.ok(isCaughtUp, `the replicas of ${name} are not current`);
    await request('LEADER.STEPDOWN');
    assert.fail(`${before.leader} still leads ${name}`);
  });
}
