/**
 * A server that was down during the restore of an interest stream replays the stream's log before it has the consumers, and drops
 * the messages that seem to have no interest. Its replica still counts as current.
 */
import type { ReplicaInfo, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { isUnresponsiveReplica, surveyServers } from '../../../nats/cluster/replicaHealth';
import { poll } from '../../../util/async/retry';
import { joinNames } from '../../../util/text/format';

/** Time in which a new replica on a running server contacts its leader. It allows for two late heartbeats. */
const firstContactTimeoutMs = 3000;

const checkAdvice =
  'Once it is back, assess the account with a system context before it leads the stream or a consumer: see "Heal a short replica" in the manual.';

/** Returns a function that gives a plan's warnings for a stream. Only the existing streams can reveal a server's name. */
export function createDownServerWarner(existing: readonly StreamInfo[]): (config: StreamConfig) => string[] {
  const names = new Set(surveyServers(existing, seemsDown).down.keys());
  return (config) => {
    if (names.size === 0 || !isReplicatedInterest(config)) return [];
    const risk = `If it gets a replica of ${config.name}, that replica can lack new messages.`;
    return [`${describeServers([...names])} ${risk} ${checkAdvice}`];
  };
}

/** Returns the advice for a restored interest stream that has a replica on a server that is down. Never throws. */
export async function checkInterestReplicas(api: JetStreamApi, config: StreamConfig): Promise<string[]> {
  if (!isReplicatedInterest(config)) return [];
  const deadline = performance.now() + firstContactTimeoutMs;
  const read = async () => (await api.streamInfo(config.name)).cluster?.replicas.filter(seemsDown) ?? [];
  const down = await poll(read, {
    delayMs: 250,
    isDone: (replicas) => replicas.every(({ offline }) => offline) || performance.now() > deadline,
  }).catch(() => []);
  const risk = `Its replica of ${config.name} can lack new messages, which the consumers then skip.`;
  return down.length === 0 ? [] : [`${describeServers(down.map(({ name }) => name))} ${risk} ${checkAdvice}`];
}

function isReplicatedInterest({ retention, num_replicas: replicas = 1 }: StreamConfig): boolean {
  return retention === 'interest' && replicas > 1;
}

function seemsDown(replica: ReplicaInfo): boolean {
  return replica.offline || isUnresponsiveReplica(replica);
}

function describeServers(names: readonly string[]): string {
  return `${names.length === 1 ? 'Server' : 'Each of the servers'} ${joinNames(names)} is offline or not responding.`;
}
