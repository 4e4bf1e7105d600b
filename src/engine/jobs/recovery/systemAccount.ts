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
  again: () => Promise<ServerReport[]>;
  notKnown: string[];
  close: () => Promise<void>;
}

/**
 * Queries all servers through the system context. If that fails, or if it reaches other servers than `api`, none of its
 * replies are returned and `notKnown` has the reason.
 *
 * @throws BackupError `cancelled`
 */
export async function querySystemAccount(
  api: JetStreamApi,
  settings: ConnectionSettings | undefined,
  signal: AbortSignal,
): Promise<SystemAccount> {
  if (settings === undefined) return unavailable('No system account context was specified.');
  let connection: ServerConnection | undefined;
  try {
    const open = await connectServer(settings, { purpose: 'shared', signal });
    connection = open;
    const pairing = await verifyPairing(api, open, (account) => readServerReports(open, account));
    const again = () => readServerReports(open, pairing.account);
    return { ...pairing, again, notKnown: [], close: () => open.close() };
  } catch (error) {
    await connection?.close();
    throwIfAborted(signal, 'The assessment');
    return unavailable(messageOf(error));
  }
}

function unavailable(reason: string): SystemAccount {
  return {
    reports: [],
    own: [],
    account: undefined,
    again: () => Promise.resolve([]),
    notKnown: [
      `${reason} The state of the meta group, the servers without a replica, and the contents of each replica are unknown.`,
    ],
    close: () => Promise.resolve(),
  };
}
