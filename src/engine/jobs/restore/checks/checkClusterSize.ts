import { BackupError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { countOnlineServers } from '../../../nats/cluster/clusterSize';
import { countOf } from '../../../util/text/format';

/**
 * Returns an error if a stream needs more replicas than the connected cluster has servers. `probePlacement` covers the cases
 * in which their number is unknown.
 *
 * @param streams All listed streams of the account.
 */
export function checkClusterSize(
  config: StreamConfig,
  api: JetStreamApi,
  streams: readonly StreamInfo[],
): BackupError | undefined {
  const { name, num_replicas: replicas = 1 } = config;
  const online = countOnlineServers(api, streams, [config]);
  if (online === undefined || replicas <= online) return undefined;
  const text =
    `Stream ${name} needs ${countOf(replicas, 'replica')}, but cluster ${api.server.clusterName} has only ` +
    `${countOf(online, 'server')} online. Restore it with fewer replicas, or specify a larger cluster.`;
  return new BackupError('serverError', text, { option: 'replicas', serverCode: serverCodes.noPeers });
}
