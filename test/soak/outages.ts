import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { eventually } from '../support/eventually';
import { connectTestClient } from '../support/servers/testClient';
import { withClient } from '../support/streams/sampleStreams';
import type { Deployment } from './deployment';

/** Name of the R1 consumer whose server is taken down. */
export const r1ConsumerName = 'SOLO';

/** Converts a server name such as `n2` to its index in the cluster. */
export function indexOfServer(server: string | undefined): number {
  assert.ok(server, 'no leader is elected');
  return Number(server.slice(1)) - 1;
}

/**
 * Creates a durable R1 consumer and returns the index of its server. Avoids the first server, because clients connect
 * to that one.
 */
export async function addR1Consumer(url: string, stream: string): Promise<number> {
  const config = { durable_name: r1ConsumerName, ack_policy: AckPolicy.Explicit, num_replicas: 1 };
  return await withClient(url, async (_, jsm) => {
    // The cluster places consumers at random, so recreate the consumer until it is not on the first server.
    for (;;) {
      const index = indexOfServer((await jsm.consumers.add(stream, config)).cluster?.leader);
      if (index > 0) return index;
      await jsm.consumers.delete(stream, r1ConsumerName);
    }
  });
}

/** Waits until a stream has a leader that replies, and returns the index of its server. */
export async function findLeader(url: string, stream: string): Promise<number> {
  const nc = await connectTestClient({ servers: url });
  try {
    // A request during an election gets no reply, so a long timeout would only delay the next attempt.
    const jsm = await nc.jetstreamManager({ timeout: 2000, checkAPI: false });
    return await eventually(async () => indexOfServer((await jsm.streams.info(stream)).cluster?.leader));
  } finally {
    await nc.close();
  }
}

/**
 * Kills the leader of a stream, after moving it to a server that is neither the first, which clients connect to, nor the
 * meta leader. The JetStream API then keeps replying, and lists the stream as missing until the election ends.
 */
export async function killStreamLeader(deployment: Deployment, stream: string): Promise<void> {
  const index = await eventually(async () => {
    const leader = await findLeader(deployment.url, stream);
    if (leader !== 0 && leader !== deployment.metaLeaderIndex) return leader;
    await withClient(deployment.url, (nc) => nc.request(`$JS.API.STREAM.LEADER.STEPDOWN.${stream}`));
    throw new Error(`server ${leader} still leads ${stream}`);
  });
  await deployment.takeDown(index, false);
}
