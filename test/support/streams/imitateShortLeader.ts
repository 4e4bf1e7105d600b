import assert from 'node:assert/strict';
import type { ClusterInfo } from 'nats';
import { eventually } from '../eventually';
import { startRelay, type Relay } from '../servers/network/relay';
import { createConsumer, publishNumbered, requestApi } from './consumerClients';
import { withClient } from './sampleStreams';

/** The backlog that {@link startShortLeaderRelay} changes, and the one that it reports instead. */
export const backlogs = { real: 10, reported: 60 } as const;

export interface Leaders {
  leader: string;
  consumerLeader: string;
}

/** Creates a stream with three replicas, whose consumer `worker` awaits all messages and is led by another server. */
export async function createSplitQueue(
  url: string,
  name: string,
  messages: number = backlogs.real,
  config: object = {},
): Promise<Leaders> {
  return await withClient(url, async (nc) => {
    const stream = { name, subjects: [`${name}.*`], retention: 'interest', num_replicas: 3, ...config };
    await requestApi(nc, `STREAM.CREATE.${name}`, stream);
    await createConsumer(url, name, 'worker');
    await eventually(() => publishNumbered(url, name, messages));
    const readLeader = async (subject: string) =>
      (await requestApi<{ cluster: ClusterInfo }>(nc, subject)).cluster.leader ?? assert.fail('there is no leader');
    return await eventually(async () => {
      const leader = await readLeader(`STREAM.INFO.${name}`);
      const consumerLeader = await readLeader(`CONSUMER.INFO.${name}.worker`);
      if (consumerLeader !== leader) return { leader, consumerLeader };
      await requestApi(nc, `CONSUMER.LEADER.STEPDOWN.${name}.worker`);
      assert.fail(`${leader} leads both the stream and its consumer`);
    });
  });
}

/**
 * Starts a relay through which consumers report a larger backlog than their stream has. Only a race after the loss of a
 * server creates a real short replica, which takes too long for the quick tier.
 *
 * @param isChanged Returns whether to change a listing. Default: always.
 * @param hold See `RelayOptions.hold`.
 */
export function startShortLeaderRelay(
  url: string,
  {
    isChanged = () => true,
    hold,
  }: { isChanged?: () => boolean; hold?: (traffic: string) => Promise<unknown> | undefined } = {},
): Promise<Relay> {
  return startRelay({
    target: new URL(url).host,
    hold: (bytes) => {
      const traffic = bytes.toString('latin1');
      const found = [...traffic.matchAll(new RegExp(`(?<="num_pending": ?)${backlogs.real}\\b`, 'g'))];
      if (found.length > 0 && traffic.includes('consumer_list_response') && isChanged())
        for (const { index } of found) bytes.write(String(backlogs.reported), index);
      return hold?.(traffic);
    },
  });
}
