import { toBackupError } from '../../../errors';
import type { ClusterInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { numberOf } from '../../../nats/api/replies';
import { inParallel } from '../../../util/async/inParallel';
import { poll } from '../../../util/async/retry';
import { listNeededConsumers, type PlannedUpload } from '../plan/restorePlan';

export const groupPollIntervalMs = 250;
/** Time without progress after which a replica is no longer waited for. A server retries a stalled catch-up within it. */
export const replicaStallTimeoutMs = 45_000;

/** The Raft group of a stream or a consumer, and its configured size. */
export interface Group {
  /** Text that names a consumer at the start of a difference. */
  prefix: string;
  cluster: ClusterInfo | undefined;
  size: number;
}

/**
 * Returns the group of the stream, followed by those of the consumers that it needs. A listing would wait 4 seconds for a consumer
 * that a client tried to create during the upload, which stays assigned without ever responding.
 */
export async function readGroups(api: JetStreamApi, upload: PlannedUpload, replicas: number): Promise<Group[]> {
  const { name: stream } = upload.config;
  const own = { prefix: '', cluster: (await api.streamInfo(stream)).cluster, size: replicas };
  if (!hasQuorum(own)) return [own];
  const consumers = await inParallel(listNeededConsumers(upload), maxConcurrentApiRequests, async ({ name }) => {
    const prefix = `consumer ${name}: `;
    try {
      // The comparison reports a missing consumer.
      const found = await api.findConsumer(stream, name);
      return found
        ? [{ prefix, cluster: found.cluster, size: numberOf(found.config['num_replicas']) || replicas }]
        : [];
    } catch (error) {
      return toBackupError(error).code === 'permissionDenied' ? [] : [{ prefix, cluster: undefined, size: replicas }];
    }
  });
  return [own, ...consumers.flat()];
}

/** Returns the groups of the consumers. The stream's own replicas need not have caught up, but it must have a quorum. */
export async function readConsumerGroups(api: JetStreamApi, upload: PlannedUpload, replicas: number): Promise<Group[]> {
  const [own, ...consumers] = await readGroups(api, upload, replicas);
  return own && !hasQuorum(own) ? [own] : consumers;
}

/** Returns whether all groups get their replicas in time. */
export async function awaitGroups(read: () => Promise<Group[]>, signal?: AbortSignal): Promise<boolean> {
  const deadline = performance.now() + replicaStallTimeoutMs;
  const check = () =>
    read().then(
      (groups) => groups.every(hasAllReplicas),
      () => false,
    );
  return await poll(check, {
    delayMs: groupPollIntervalMs,
    isDone: (isReady) => isReady || signal?.aborted === true || performance.now() > deadline,
  });
}

export function countCurrentReplicas({ cluster }: Group): number {
  return cluster?.leader === undefined ? 0 : 1 + cluster.replicas.filter(({ current }) => current).length;
}

export function hasQuorum(group: Group): boolean {
  return countCurrentReplicas(group) > group.size / 2;
}

/** Returns whether every replica is current, except on the servers that are offline. */
export function hasAllReplicas(group: Group): boolean {
  const offline = group.cluster?.replicas.filter((replica) => replica.offline && !replica.current) ?? [];
  return hasQuorum(group) && countCurrentReplicas(group) + offline.length >= group.size;
}

export function isSettled(group: Group): boolean {
  return hasAllReplicas(group) && group.cluster?.change === undefined;
}
