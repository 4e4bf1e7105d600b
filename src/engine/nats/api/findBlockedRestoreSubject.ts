import { setImmediate } from 'node:timers/promises';
import { poll } from '../../util/async/retry';
import { generateUnusedName } from '../connection/readOnly';
import { toNatsError } from '../connection/requestErrors';
import type { ServerConnection } from '../connection/serverConnection';
import { parseSubject, withoutDomain } from '../connection/subject';
import { requestExpectingRejection } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';

/** Number of restore requests without responders that show a filter on the route instead of a short outage. */
const maxAttempts = 3;
const attemptDelayMs = 100;

/** A subject that a restore needs, but cannot use. */
interface BlockedSubject {
  subject: string;
  /** `denied`: the user may not publish to it. `withheld`: it reaches no server, although other requests do. */
  cause: 'denied' | 'withheld';
}

/**
 * Returns a subject that the restore of a stream provably cannot use. Changes nothing. It cannot detect a route that withholds
 * only the chunks, because they have a receiver only during a restore, and a trial restore leaves a stream in a cluster.
 *
 * @throws BackupError `cancelled`, `connectionLost`
 */
export async function findBlockedRestoreSubject(
  { connection }: JetStreamApi,
  stream: string,
): Promise<BlockedSubject | undefined> {
  let attemptsLeft = maxAttempts;
  const probe = async () => {
    const blocked = await sendEmptyRestore(connection, stream);
    return blocked?.cause === 'withheld' && !(await isInfoAnswered(connection, stream)) ? undefined : blocked;
  };
  return await poll(probe, {
    delayMs: attemptDelayMs,
    isDone: (blocked) => blocked?.cause !== 'withheld' || (attemptsLeft -= 1) === 0,
  });
}

/**
 * Sends an empty restore request, which every server rejects, and an empty chunk for an upload that does not exist. The
 * connected server reports a denial or "no responders" before it answers a ping, so the reply itself is not awaited.
 */
async function sendEmptyRestore(connection: ServerConnection, stream: string): Promise<BlockedSubject | undefined> {
  const operation = `Checking the permissions to restore stream ${stream}`;
  const request = connection.apiSubject('STREAM', 'RESTORE', stream);
  const uploadPrefix = `$JS.SNAPSHOT.RESTORE.${stream}`;
  const chunk = parseSubject(`${uploadPrefix}.${generateUnusedName()}`);
  const denied = new Set<string>();
  let withheld: BlockedSubject | undefined;
  const stopListening = connection.onPermissionError((_, subject) => denied.add(subject));
  try {
    connection.request(request).catch((error: unknown) => {
      if (toNatsError(error, operation).code === 'jetStreamNotEnabled')
        withheld = { subject: request, cause: 'withheld' };
    });
    connection.publish(chunk, '', connection.newInbox());
    await connection.flush();
    // The errors have arrived, but the client passes them on through an asynchronous iterator.
    await setImmediate();
  } catch (error) {
    throw toNatsError(error, operation, connection.lostReason);
  } finally {
    stopListening();
  }
  const subject = [request, withoutDomain(request)].find((each) => denied.has(each));
  if (subject !== undefined) return { subject, cause: 'denied' };
  return denied.has(chunk) ? { subject: `${uploadPrefix}.>`, cause: 'denied' } : withheld;
}

/** Returns whether a server replies to a request for a stream's information, even with an error. */
async function isInfoAnswered(connection: ServerConnection, stream: string): Promise<boolean> {
  return await requestExpectingRejection(connection, ['STREAM', 'INFO', stream], `Reading stream ${stream}`, {}).then(
    () => true,
    () => false,
  );
}
