import type { StreamConfig, StreamInfo } from '../../model';
import type { JetStreamApi } from '../api/jetstreamApi';
import { findReachableServers } from './contextAccount';
import { isKnownToBeDown, surveyServers } from './replicaHealth';

type Placed = Pick<StreamConfig, 'num_replicas' | 'placement'>;

/**
 * Infers the number of online servers from the client URLs that the cluster advertises. Returns undefined if the URLs are
 * absent or contradict the listing, or if another cluster may host the planned streams.
 *
 * @param streams All listed streams of the account.
 */
export function countOnlineServers(
  { server: { advertisedUrls, clusterName }, isHandledLocally }: JetStreamApi,
  streams: readonly StreamInfo[],
  planned: readonly Placed[],
): number | undefined {
  if (advertisedUrls === undefined || !isHandledLocally) return undefined;
  const clusters = [
    ...planned.map(({ placement }) => placement?.cluster),
    ...streams.map(({ cluster }) => cluster?.name),
  ];
  if (clusters.some((each) => each !== undefined && each !== '' && each !== clusterName)) return undefined;
  const { running, down } = surveyServers(streams, isKnownToBeDown);
  // Servers behind a load balancer all advertise the same URL, and a server that is down advertises none.
  return advertisedUrls < Math.max(2, running.size + down.size) ? undefined : advertisedUrls;
}

/**
 * Returns the highest replica count that the cluster appears to have servers for. Returns undefined if that is unknown, or if it is
 * enough for the planned streams, which then costs no request.
 *
 * @param streams All listed streams of the account.
 */
export async function findMaxReplicas(
  api: JetStreamApi,
  streams: readonly StreamInfo[],
  planned: readonly Placed[],
): Promise<number | undefined> {
  const advertised = api.clustered ? countOnlineServers(api, streams, planned) : undefined;
  if (advertised === undefined) return undefined;
  if (!planned.some(({ num_replicas: replicas = 1 }) => replicas > toMaxReplicas(advertised))) return undefined;
  const reachable = await findReachableServers(api.connection, api.server.domain ?? '');
  // The URLs alone prove nothing, because several servers can share one.
  if (reachable.length === 0 || reachable.some(({ cluster }) => cluster !== api.server.clusterName)) return undefined;
  return toMaxReplicas(Math.max(advertised, reachable.length));
}

/** A cluster also places replicas on a server that is down, which no stream may reveal. An even count suggests such a server. */
function toMaxReplicas(onlineServers: number): number {
  return onlineServers % 2 === 0 ? onlineServers + 1 : onlineServers;
}
