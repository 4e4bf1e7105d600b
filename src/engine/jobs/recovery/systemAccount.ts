import { messageOf } from '../../errors';
import type { ConnectionSettings } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { readServerReports, type ServerReport } from '../../nats/api/serverReports';
import { connectServer } from '../../nats/connection/connect';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { throwIfAborted } from '../../util/abort';
import { verifyPairing, type SystemPairing } from './systemPairing';

/** Server reports received through a system context. The report lists are empty if that context cannot be used. */
export interface SystemAccount extends SystemPairing {
  /** Queries all servers again. */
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
    const pairing = await verifyPairing(api, openConnection, (account) => readServerReports(openConnection, account));
    const rereadReports = () => readServerReports(openConnection, pairing.account);
    return { ...pairing, rereadReports, notKnown: [], close: () => openConnection.close() };
  } catch (error) {
    await connection?.close();
    throwIfAborted(signal, 'The assessment');
    return createUnavailableSystemAccount(messageOf(error));
  }
}

function createUnavailableSystemAccount(reason: string): SystemAccount {
  return {
    reports: [],
    own: [],
    account: undefined,
    rereadReports: () => Promise.resolve([]),
    notKnown: [
      `${reason} The state of the meta group, the servers without a replica, and the contents of each replica are unknown.`,
    ],
    close: () => Promise.resolve(),
  };
}
