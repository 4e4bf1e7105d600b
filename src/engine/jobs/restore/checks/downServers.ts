/**
 * A server that was down during the restore of an interest stream replays the stream's log before it has the consumers, and drops
 * the messages that seem to have no interest. Its replica still counts as current.
 */
import { BackupError } from '../../../errors';
import type { ReplicaInfo, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { isKnownToBeDown, isUnresponsiveReplica, surveyServers } from '../../../nats/cluster/replicaHealth';
import { poll } from '../../../util/async/retry';
import { joinNames } from '../../../util/text/format';
import { describeStreamPlacement } from './checkPlacement';

/** Time in which a new replica on a running server contacts its leader. It allows for two late heartbeats. */
const firstContactTimeoutMs = 3000;

/** The servers of a replicated interest stream, as far as a plan can determine them. */
interface ServerForecast {
  /** The servers that the existing streams reveal to be down. */
  down: string[];
  /** Whether enough suitable servers are known to be running. A cluster prefers those. */
  hasEnoughServers: boolean;
}

/** Returns undefined for a stream that a down server cannot harm. Sends no request. */
export function forecastServers(
  { server, isHandledLocally }: JetStreamApi,
  config: StreamConfig,
  existing: readonly StreamInfo[],
): ServerForecast | undefined {
  if (!isReplicatedInterest(config)) return undefined;
  const placement = describeStreamPlacement(config);
  const suitable = existing.filter((each) => placement === '' || describeStreamPlacement(each.config) === placement);
  const { running, down } = surveyServers(suitable, seemsDown);
  // A server can advertise several URLs.
  const advertised = placement === '' && isHandledLocally && down.size === 0 ? (server.advertisedUrls ?? 0) : 0;
  return { down: [...down.keys()], hasEnoughServers: Math.max(running.size, advertised) >= (config.num_replicas ?? 1) };
}

/** Returns the error for a recreation while a server of its stream is down. It must get its configuration, so it cannot leave a replica out. */
export function checkRecreationServers(config: StreamConfig, existing: readonly StreamInfo[]): BackupError | undefined {
  const down =
    existing.find((each) => each.config.name === config.name)?.cluster?.replicas.filter(isKnownToBeDown) ?? [];
  if (down.length === 0 || !isReplicatedInterest(config)) return undefined;
  const servers = describeDownServers(down.map(({ name }) => name));
  const text = `Stream ${config.name} cannot be recreated now, because a replica that is down during the upload can lose messages. ${servers} Start the server, or remove it from the cluster.`;
  return new BackupError('notSupported', text);
}

/** Returns the replicas of a new stream whose servers are down, or none if it cannot be read. Never throws. */
export async function findDownReplicas(api: JetStreamApi, stream: string): Promise<ReplicaInfo[]> {
  const deadline = performance.now() + firstContactTimeoutMs;
  const read = async () => (await api.streamInfo(stream)).cluster?.replicas.filter(seemsDown) ?? [];
  return await poll(read, {
    delayMs: 250,
    isDone: (replicas) => replicas.every(({ offline }) => offline) || performance.now() > deadline,
  }).catch(() => []);
}

export function isReplicatedInterest({ retention, num_replicas: replicas = 1 }: StreamConfig): boolean {
  return retention === 'interest' && replicas > 1;
}

export function describeDownServers(names: readonly string[]): string {
  return `${names.length === 1 ? 'Server' : 'Each of the servers'} ${joinNames(names)} is offline or not responding.`;
}

function seemsDown(replica: ReplicaInfo): boolean {
  return replica.offline || isUnresponsiveReplica(replica);
}
