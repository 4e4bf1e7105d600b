import { BackupError } from '../../errors';
import type { ConnectionSettings } from '../../model';

/**
 * Creates the error for a snapshot from another account whose data does not arrive. The API is exported and imported,
 * but the data goes to an inbox and the acknowledgments go to separate subjects.
 */
export function missingExports(stream: string, { apiPrefix, inboxPrefix = '_INBOX' }: ConnectionSettings): BackupError {
  const cause = `the JetStream API ${apiPrefix} is imported from another account, and the data of the snapshot does not come through whole`;
  const next =
    `That account must export the stream "${inboxPrefix}.>" and the service "$JS.SNAPSHOT.ACK.>" too, and this one import ` +
    `both. Or back up with a context for a user of that account.`;
  return new BackupError('notSupported', `Stream ${stream}: ${cause}. ${next}`);
}
