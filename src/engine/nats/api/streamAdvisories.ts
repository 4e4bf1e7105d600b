import type { ServerConnection } from '../connection/serverConnection';
import { parseSubject } from '../connection/subject';

const streamAdvisoryPrefix = parseSubject('$JS.EVENT.ADVISORY.STREAM');

/**
 * Calls `onAdvisory` when an advisory reports that a stream of the account was created, updated, deleted or restored, or
 * changed or lost its leader. Published messages do not trigger it. It is never called if the user lacks permission to
 * subscribe, or if JetStream is imported from another account.
 *
 * @returns A function that unsubscribes.
 */
export function subscribeToStreamAdvisories(connection: ServerConnection, onAdvisory: () => void): () => void {
  return connection.subscribeIfAllowed(streamAdvisoryPrefix, (error) => {
    if (error === null) onAdvisory();
  });
}
