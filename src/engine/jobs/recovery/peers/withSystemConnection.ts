import type { ConnectionSettings } from '../../../model';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { ServerConnection } from '../../../nats/connection/serverConnection';
import { connectForRun } from '../../server/connectForRun';
import { verifyPairing, type SystemPairing } from '../risks/verifyPairing';

/** Connection settings of a context and of the system account context for the same servers. */
export interface PairedSettings {
  settings: ConnectionSettings;
  systemSettings: ConnectionSettings;
}

/**
 * Runs `body` with a connection to the system account, after verifying that this connection reaches the same servers as
 * `settings`. Every request that changes a cluster through the system account must be sent this way.
 *
 * @throws BackupError if either context cannot connect; `invalidOption` if the pairing cannot be verified.
 */
export async function withSystemConnection<T>(
  { settings, systemSettings }: PairedSettings,
  signal: AbortSignal,
  body: (system: ServerConnection, pairing: SystemPairing) => T | Promise<T>,
): Promise<T> {
  const connection = await connectForRun(settings, signal);
  let system: ServerConnection | undefined;
  try {
    const api = await JetStreamApi.open(connection);
    const systemConnection = (system = await connectForRun(systemSettings, signal));
    return await body(systemConnection, await verifyPairing(api, systemConnection, { streams: false }));
  } finally {
    await Promise.all([connection.close(), system?.close()]);
  }
}
