import { BackupError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { countOf } from '../../../util/text/format';

/**
 * Returns an error if a stream needs more replicas than the connected cluster has servers. An account can infer the
 * number of servers only from the client URLs that the cluster advertises. The check is therefore skipped if the URLs
 * are absent or contradict the listing, or if another cluster may host the stream. `probePlacement` covers those cases.
 *
 * @param streams All listed streams of the account.
 */
export function checkClusterSize(
  { name, num_replicas: replicas = 1, placement }: StreamConfig,
  { server: { advertisedUrls, clusterName }, isHandledLocally: isLocal }: JetStreamApi,
  streams: readonly StreamInfo[],
): BackupError | undefined {
  if (advertisedUrls === undefined || !isLocal || replicas <= advertisedUrls) return undefined;
  const clusters = [placement?.cluster, ...streams.map(({ cluster }) => cluster?.name)];
  if (clusters.some((each) => each !== undefined && each !== '' && each !== clusterName)) return undefined;
  const peers = streams.flatMap(({ cluster }) => [
    cluster?.leader,
    ...(cluster?.replicas ?? []).map((each) => each.name),
  ]);
  const servers = new Set(peers.filter((peer) => peer !== undefined));
  // Servers behind a load balancer all advertise the same URL.
  if (advertisedUrls < Math.max(2, servers.size)) return undefined;
  const text =
    `Stream ${name} needs ${countOf(replicas, 'replica')}, but cluster ${clusterName} has only ` +
    `${countOf(advertisedUrls, 'server')} online. Restore it with fewer replicas, or specify a larger cluster.`;
  return new BackupError('serverError', text, { option: 'replicas', serverCode: serverCodes.noPeers });
}
