import { BackupError } from '../../errors';
import type { ConnectionSettings } from '../../model';

/**
 * Creates the error for a snapshot from another account whose data does not arrive. The API is exported and imported,
 * but the data goes to an inbox and the acknowledgments go to separate subjects.
 */
export function missingExportsError(
  stream: string,
  { apiPrefix, inboxPrefix = '_INBOX' }: ConnectionSettings,
): BackupError {
  const cause = `the snapshot data did not arrive in full, because the JetStream API ${apiPrefix} is imported from another account`;
  const advice =
    `That account must also export the stream "${inboxPrefix}.>" and the service "$JS.SNAPSHOT.ACK.>", and this ` +
    'account must import both. Alternatively, use a context with a user of the exporting account.';
  return new BackupError('notSupported', `Stream ${stream}: ${cause}. ${advice}`);
}
