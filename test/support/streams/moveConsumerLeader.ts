import assert from 'node:assert/strict';
import type { NatsConnection } from 'nats';
import { eventually } from '../eventually';

/** Makes another replica the leader of a consumer, so that its position is the one that clients get. */
export async function moveConsumerLeader(nc: NatsConnection, stream: string, consumer: string): Promise<void> {
  // A consumer does not reply during its election.
  const { consumers } = await nc.jetstreamManager({ checkAPI: false, timeout: 1000 });
  const readLeader = () =>
    eventually(async () => (await consumers.info(stream, consumer)).cluster?.leader ?? assert.fail('no leader'));
  const first = await readLeader();
  await eventually(async () => {
    if ((await readLeader()) === first) await nc.request(`$JS.API.CONSUMER.LEADER.STEPDOWN.${stream}.${consumer}`);
    assert.notEqual(await readLeader(), first);
  });
}
