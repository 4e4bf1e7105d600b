import { BackupError } from '../../errors';
import { isReservationDryRun } from '../../nats/api/dryRun';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { appendSubjectTokens, parseSubjectPrefixes } from '../../nats/connection/subject';
import { stopCreatorAdvice } from '../server/emptyStreams';

/**
 * Runs `work`, and throws afterward if a client has tried to create the stream in that time. Many applications do so when
 * a publish fails. Such a client would take the name after the deletion, so that the restore and the rollback both fail.
 * Detects nothing if the user may not subscribe to API requests.
 */
export async function watchForCreators<T>(
  { connection }: JetStreamApi,
  stream: string,
  work: () => Promise<T>,
): Promise<T> {
  const prefix = appendSubjectTokens(parseSubjectPrefixes(connection.settings).api, 'STREAM', 'CREATE');
  let hasCreator = false;
  const unsubscribe = connection.subscribeIfAllowed(prefix, (error, { subject, data }) => {
    hasCreator ||= error === null && subject === `${prefix}.${stream}` && !isReservationDryRun(data);
  });
  const result = await work().finally(unsubscribe);
  if (!hasCreator) return result;
  const text = `Stream ${stream} was not replaced, because a client tried to create it during the pause and would take its name before the restore.`;
  throw new BackupError('changedMeanwhile', `${text} ${stopCreatorAdvice}`);
}
