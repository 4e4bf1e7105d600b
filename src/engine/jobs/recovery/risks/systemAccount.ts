import { messageOf } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { readAccounts } from '../../../nats/cluster/readServerReports';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { connectServer } from '../../../nats/connection/connect';
import type { ServerConnection } from '../../../nats/connection/serverConnection';
import { throwIfAborted } from '../../../util/async/abort';
import { joinNames } from '../../../util/text/format';
import { type SystemPairing, verifyPairing } from './verifyPairing';

/** Server reports received through a system context. The report lists are empty if that context cannot be used. */
export interface SystemAccount extends SystemPairing {
  /** Queries the servers that hold the context's streams again. */
  rereadReports: () => Promise<ServerReport[]>;
  notKnown: string[];
  close: () => Promise<void>;
}

/**
 * Queries all servers through the system context. If the query fails, or if the system context reaches different
 * servers than `api`, the result has no reports and `notKnown` contains the reason.
 *
 * @throws BackupError `cancelled`
 */
export async function querySystemAccount(
  api: JetStreamApi,
  settings: ConnectionSettings | undefined,
  signal: AbortSignal,
): Promise<SystemAccount> {
  if (settings === undefined) return createUnavailableSystemAccount('No system account context was specified.');
  let connection: ServerConnection | undefined;
  try {
    const openConnection = await connectServer(settings, { purpose: 'shared', signal });
    connection = openConnection;
    const pairing = await verifyPairing(api, openConnection, { streams: true });
    const { own, account } = pairing;
    const rereadReports = () => readAccounts(openConnection, own, { streams: true, account });
    return {
      ...pairing,
      rereadReports,
      notKnown: describeOmittedStreams(own, settings),
      close: () => openConnection.close(),
    };
  } catch (error) {
    await connection?.close();
    throwIfAborted(signal, 'The assessment');
    return createUnavailableSystemAccount(messageOf(error));
  }
}

function describeOmittedStreams(own: readonly ServerReport[], { context }: ConnectionSettings): string[] {
  const reasons: Record<NonNullable<ServerReport['streamsOmitted']>, string> = {
    behindLeaf:
      'were not requested, because a large reply can close a leaf node connection. ' +
      `To see them, connect system context "${context}" directly to that cluster.`,
    noReply: 'are unknown, because the request for them timed out.',
  };
  return Object.entries(reasons).flatMap(([cause, reason]) => {
    const names = own.filter(({ streamsOmitted }) => streamsOmitted === cause).map(({ name }) => name);
    return names.length === 0 ? [] : [`The contents of the replicas on ${joinNames(names.sort())} ${reason}`];
  });
}

function createUnavailableSystemAccount(reason: string): SystemAccount {
  return {
    own: [],
    otherGroups: [],
    account: undefined,
    rereadReports: () => Promise.resolve([]),
    notKnown: [
      `${reason} The members of the meta group, the servers without a replica, and the contents of each replica are unknown.`,
    ],
    close: () => Promise.resolve(),
  };
}
