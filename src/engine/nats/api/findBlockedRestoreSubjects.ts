import { poll } from '../../util/async/retry';
import { generateUnusedName } from '../connection/readOnly';
import { toNatsError } from '../connection/requestErrors';
import type { ServerConnection } from '../connection/serverConnection';
import { parseSubject } from '../connection/subject';
import { requestExpectingRejection } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';
import { listDeniedSubjects } from './listDeniedSubjects';

/** Number of restore requests without responders that show a filter on the route instead of a short outage. */
const maxAttempts = 3;
const attemptDelayMs = 100;

/** The subjects that a restore needs, but cannot use. */
interface BlockedSubjects {
  subjects: string[];
  /** `denied`: the user may not publish to them. `withheld`: they reach no server, although other requests do. */
  cause: 'denied' | 'withheld';
}

/**
 * Returns the subjects that the restore of a stream provably cannot use. Changes nothing. It cannot detect a route that withholds
 * only the chunks, because they have a receiver only during a restore, and a trial restore leaves a stream in a cluster.
 *
 * @throws BackupError `cancelled`, `connectionLost`
 */
export async function findBlockedRestoreSubjects(
  { connection }: JetStreamApi,
  stream: string,
): Promise<BlockedSubjects | undefined> {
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

/** Sends an empty restore request, which every server rejects, and an empty chunk for an upload that does not exist. */
async function sendEmptyRestore(connection: ServerConnection, stream: string): Promise<BlockedSubjects | undefined> {
  const operation = `Checking the permissions to restore stream ${stream}`;
  const request = connection.apiSubject('STREAM', 'RESTORE', stream);
  const uploadPrefix = `$JS.SNAPSHOT.RESTORE.${stream}`;
  const chunk = parseSubject(`${uploadPrefix}.${generateUnusedName()}`);
  let withheld: BlockedSubjects | undefined;
  // The connected server also reports "no responders" before it answers a ping.
  const denied = await listDeniedSubjects(connection, [request, chunk], (subject) => {
    if (subject === chunk) return connection.publish(chunk, '', connection.newInbox());
    connection.request(request).catch((error: unknown) => {
      if (toNatsError(error, operation).code === 'jetStreamNotEnabled')
        withheld = { subjects: [request], cause: 'withheld' };
    });
  });
  const subjects = denied.map((each) => (each === chunk ? `${uploadPrefix}.>` : each));
  return subjects.length > 0 ? { subjects, cause: 'denied' } : withheld;
}

/** Returns whether a server replies to a request for a stream's information, even with an error. */
async function isInfoAnswered(connection: ServerConnection, stream: string): Promise<boolean> {
  return await requestExpectingRejection(connection, ['STREAM', 'INFO', stream], `Reading stream ${stream}`, {}).then(
    () => true,
    () => false,
  );
}
