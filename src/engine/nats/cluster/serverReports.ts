import type { AccountInfo, ClusterInfo, JsonObject, StreamInfo } from '../../model';
import { isFenceName } from '../../util/fenceName';
import { listOf, numberOf, objectOf, textOf, toClusterInfo, toStreamInfo } from '../api/replies';

interface MetaGroupSize {
  /** Number of servers in the meta group. */
  size: number;
  /** Number of servers required for a quorum (2.15+). */
  needed?: number;
  /** True while the quorum is lowered below a majority for a few minutes (2.15+). */
  isRescued?: true;
}

interface StorageUsage {
  used: number;
  /** Sum of the `max_bytes` of the server's streams. */
  reserved: number;
  limit: number;
}

/** An account as one server sees it. `storage` and `memory` are the bytes that this server counts for the whole cluster. */
interface AccountReport extends Pick<AccountInfo, 'storage' | 'memory'> {
  /** The public key in operator mode, where `name` is only a display name. */
  id: string;
  name: string;
  /** The server's own replicas. */
  streams: StreamInfo[];
}

/** One server's report on its JetStream state. */
export interface ServerReport {
  name: string;
  id: string;
  version: string;
  cluster?: string;
  domain: string;
  tags: string[];
  /** Used, reserved and maximum file storage in bytes. */
  storage: StorageUsage;
  memory: StorageUsage;
  /** Tag prefix, such as `az:`, whose value must differ between the replicas of a stream. 2.9 does not report it. */
  uniqueTag?: string;
  /** Number of Raft groups on the server, including the meta group, and the `max_ha_assets` limit if there is one. */
  haAssets: { used: number; limit?: number };
  /** Number of accounts that have JetStream on the server. */
  accountCount: number;
  /** Names of the clusters that the server has gateways to. Only requested if the meta group cannot show them. */
  gateways?: string[];
  /** Whether a leaf node connection may lie between this server and the connected one. */
  mayBeBehindLeaf?: boolean;
  /** Why the report has no streams, although they were requested. */
  streamsOmitted?: 'behindLeaf' | 'noReply';
  /**
   * The meta group as this server sees it. Undefined on a standalone server. Up to 2.14 only the leader lists the other
   * peers.
   */
  meta?: ClusterInfo & MetaGroupSize;
  accounts: AccountReport[];
}

/** Parses a JSZ reply. Returns undefined for an error, or if the server does not run JetStream. */
export function toServerReport({ server, data }: JsonObject): ServerReport | undefined {
  const serverInfo = objectOf(server);
  const jetstream = objectOf(data);
  if (data === undefined || jetstream['disabled'] === true) return undefined;
  const config = objectOf(jetstream['config']);
  const group = toClusterInfo(jetstream['meta_cluster']);
  const cluster = textOf(serverInfo['cluster']);
  const name = textOf(serverInfo['name']);
  const uniqueTag = textOf(config['unique_tag']);
  const maxHaAssets = numberOf(objectOf(jetstream['limits'])['max_ha_assets']);
  const toUsage = (kind: 'storage' | 'memory'): StorageUsage => ({
    used: numberOf(jetstream[kind]),
    reserved: numberOf(jetstream[`reserved_${kind}`]),
    limit: numberOf(config[`max_${kind}`]),
  });
  return {
    name,
    id: textOf(serverInfo['id']),
    version: textOf(serverInfo['ver']),
    ...(cluster === '' ? {} : { cluster }),
    domain: textOf(config['domain']),
    tags: listOf(serverInfo['tags']).map(textOf),
    storage: toUsage('storage'),
    memory: toUsage('memory'),
    ...(uniqueTag === '' ? {} : { uniqueTag }),
    haAssets: { used: numberOf(jetstream['ha_assets']), ...(maxHaAssets > 0 && { limit: maxHaAssets }) },
    accountCount: numberOf(jetstream['accounts']),
    ...(group && {
      meta: { ...includeReportingServer(group, name), ...toMetaSize(objectOf(jetstream['meta_cluster'])) },
    }),
    accounts: listOf(jetstream['account_details']).map((each) => {
      const detail = objectOf(each);
      return {
        id: textOf(detail['id']),
        name: textOf(detail['name']),
        storage: numberOf(detail['storage']),
        memory: numberOf(detail['memory']),
        streams: listOf(detail['stream_detail'])
          .map((each) => toLocalStreamInfo(objectOf(each), name))
          .filter(({ config }) => !isFenceName(config.name)),
      };
    }),
  };
}

function toMetaSize({ cluster_size: size, quorum_needed: needed, rescue }: JsonObject): MetaGroupSize {
  return {
    size: numberOf(size),
    ...(needed === undefined ? {} : { needed: numberOf(needed) }),
    ...(rescue === true ? { isRescued: true } : {}),
  };
}

function toLocalStreamInfo(detail: JsonObject, server: string): StreamInfo {
  const stream = toStreamInfo(detail);
  const { cluster, config } = stream;
  const namedStream = { ...stream, config: { ...config, name: textOf(detail['name']) } };
  return cluster === undefined ? namedStream : { ...namedStream, cluster: includeReportingServer(cluster, server) };
}

/**
 * Normalizes a Raft group so that its replicas include the reporting server and exclude the leader. In a group with a
 * leader, the server's own report omits itself instead of the leader.
 */
function includeReportingServer({ leader, replicas, ...rest }: ClusterInfo, server: string): ClusterInfo {
  if (leader === undefined) return { ...rest, replicas };
  // Up to 2.14 only the meta leader lists the other peers.
  if (leader === server || replicas.length === 0) return { ...rest, leader, replicas };
  const ownReplica = { name: server, current: true, offline: false, active: 0, lag: 0 };
  return { ...rest, leader, replicas: [ownReplica, ...replicas.filter(({ name }) => name !== leader)] };
}
