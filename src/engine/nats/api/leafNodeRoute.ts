import type { StreamInfo } from '../../model';
import { apiRequest } from './apiRequest';
import { collectReplies } from './collectReplies';
import type { JetStreamApi } from './jetstreamApi';
import { listOf, numberOf, objectOf, textOf } from './replies';

/** Time in milliseconds for which the result of a route check is reused. */
const maxCheckAgeMs = 60_000;
/** The latest route check of each API client, by the name of the stream's cluster. */
const checks = new WeakMap<JetStreamApi, Map<string, { time: number; isDirect: Promise<boolean> }>>();

/**
 * Returns whether replies from a stream's leader may cross a leaf node connection. That is assumed for a stream outside
 * the connected server's cluster, unless the servers report that the route has none, as in a plain supercluster.
 */
export async function mayCrossLeafNode(api: JetStreamApi, info: StreamInfo): Promise<boolean> {
  const { cluster } = info;
  if (cluster === undefined ? api.isHandledLocally : cluster.name === api.server.clusterName) return false;
  const byCluster = checks.get(api) ?? new Map<string, { time: number; isDirect: Promise<boolean> }>();
  checks.set(api, byCluster);
  let check = byCluster.get(cluster?.name ?? '');
  if (check === undefined || performance.now() - check.time > maxCheckAgeMs) {
    const request = cluster === undefined ? isOnConnectedServer(api, info) : hasNoLeafNodes(api, cluster.name);
    // The user may lack permission for these requests, which leaves the route unknown.
    check = { time: performance.now(), isDirect: request.catch(() => false) };
    byCluster.set(cluster?.name ?? '', check);
  }
  return !(await check.isDirect);
}

/** Returns whether the connected server has a standalone stream, for example one of another account (2.10+). */
async function isOnConnectedServer(api: JetStreamApi, { config: { name } }: StreamInfo): Promise<boolean> {
  const reply = await apiRequest(api.connection, ['STREAM', 'INFO', name], `Reading stream ${name}`);
  return objectOf(reply['cluster'])['leader'] === api.server.serverName;
}

/** Returns whether the connected server and a cluster both reply, and no server has a leaf node in the account. */
async function hasNoLeafNodes({ connection, server }: JetStreamApi, cluster: string): Promise<boolean> {
  let hasOwnReply = false;
  let hasClusterReply = false;
  const isComplete = () => hasOwnReply && hasClusterReply;
  const request = { include_unused: true };
  for await (const reply of collectReplies(connection, '$SYS.REQ.ACCOUNT.PING.STATZ', request, isComplete)) {
    const [statistics] = listOf(objectOf(reply['data'])['account_statz']);
    if (statistics === undefined) continue;
    if (numberOf(objectOf(statistics)['leafnodes']) > 0) return false;
    const sender = objectOf(reply['server']);
    hasOwnReply ||= sender['id'] === server.serverId;
    hasClusterReply ||= textOf(sender['cluster']) === cluster;
  }
  return isComplete();
}
