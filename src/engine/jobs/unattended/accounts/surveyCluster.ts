import { BackupError } from '../../../errors';
import type { AccountIdentity, ConnectionSettings, StreamInfo } from '../../../model';
import { readAccounts, readServers } from '../../../nats/cluster/readServerReports';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { connectServer } from '../../../nats/connection/connect';
import { listRoutes } from '../../../nats/connection/listRoutes';
import { raceWithAbort } from '../../../util/async/abort';
import { joinNames } from '../../../util/text/format';

/** An account in one JetStream domain. */
export interface ClusterAccount extends Required<AccountIdentity> {
  domain: string;
  /** The replicas on the responding servers, by the name of their stream. */
  streams: ReadonlyMap<string, StreamInfo[]>;
}

export interface ClusterSurvey {
  servers: ServerReport[];
  accounts: ClusterAccount[];
  /** The addresses of the system context. */
  addresses: string[];
  /** JetStream domain of the connected server. Empty if it has none. */
  connectedDomain: string;
  /** The sentence about the responding servers whose streams are unknown, if there are any. */
  gap: string | undefined;
}

/**
 * Reads the streams of all accounts through the system account.
 *
 * @param select Chooses the servers to read.
 * @throws BackupError if no server responds, or the run is canceled.
 */
export async function surveyCluster(
  settings: ConnectionSettings,
  select: (servers: readonly ServerReport[], connectedDomain: string) => ServerReport[],
  signal: AbortSignal,
): Promise<ClusterSurvey> {
  const connection = await connectServer(settings, { purpose: 'shared', signal });
  const { domain: connectedDomain = '' } = connection.info;
  const read = async () => {
    const all = await readServers(connection);
    if (all.length === 0) {
      const text = `No server replies to context "${settings.context}". Check that its user belongs to the system account.`;
      throw new BackupError('invalidOption', text, { option: 'systemContext' });
    }
    return await readAccounts(connection, select(all, connectedDomain), { streams: true, account: undefined });
  };
  const servers = await raceWithAbort(read(), signal, 'The check').finally(() => connection.close());
  const addresses = listRoutes(settings);
  return { servers, accounts: listAccounts(servers), addresses, connectedDomain, gap: describeGap(servers) };
}

function listAccounts(servers: readonly ServerReport[]): ClusterAccount[] {
  const parts = servers.flatMap(({ domain, accounts }) => accounts.map((account) => ({ ...account, domain })));
  return [...Map.groupBy(parts, ({ id, domain }) => `${domain} ${id}`).values()].flatMap((group) => {
    const replicas = group.flatMap(({ streams }) => streams);
    return group[0] === undefined ? [] : { ...group[0], streams: Map.groupBy(replicas, ({ config }) => config.name) };
  });
}

function describeGap(servers: readonly ServerReport[]): string | undefined {
  const omitted = servers.filter(({ streamsOmitted }) => streamsOmitted !== undefined);
  if (omitted.length === 0) return undefined;
  const names = joinNames(omitted.map(({ name }) => name).sort());
  return omitted.some(({ streamsOmitted }) => streamsOmitted === 'behindLeaf')
    ? `A leaf node connection leads to ${names}. Connect the system context directly to that cluster.`
    : `The request for the streams on ${names} timed out.`;
}
