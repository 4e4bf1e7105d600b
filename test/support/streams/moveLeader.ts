import assert from 'node:assert/strict';
import type { ClusterInfo, NatsConnection } from 'nats';
import { eventually } from '../eventually';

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
  await eventually(async () => {
    const { leader, replicas = [] } = await readGroup();
    if (leader !== before.leader) return;
    // On 2.15.2, a step-down during the catch-up after a restore can leave the stream without a leader.
    const isCaughtUp = replicas.every(({ current, offline }) => current || offline);
    assert.ok(isCaughtUp, `the replicas of ${name} are not current`);
    await request('LEADER.STEPDOWN');
    assert.fail(`${before.leader} still leads ${name}`);
  });
}
