import { setImmediate } from 'node:timers/promises';
import { toNatsError } from '../connection/requestErrors';
import type { ServerConnection } from '../connection/serverConnection';
import { withoutDomain, type Subject } from '../connection/subject';

/**
 * Returns the subjects to which the user may not publish. The connected server reports a denial before it answers a ping, so no reply
 * is awaited.
 *
 * @param send Sends a message that has no effect. Default: one without a body.
 * @throws BackupError `cancelled`, `connectionLost`
 */
export async function listDeniedSubjects(
  connection: ServerConnection,
  subjects: readonly Subject[],
  send = (subject: Subject): void => connection.publish(subject, '', connection.newInbox()),
): Promise<string[]> {
  const denied = new Set<string>();
  const stopListening = connection.onPermissionError((_, subject) => denied.add(subject));
  try {
    for (const subject of subjects) send(subject);
    await connection.flush();
    // The errors have arrived, but the client passes them on through an asynchronous iterator.
    await setImmediate();
  } catch (error) {
    throw toNatsError(error, 'Checking the permissions', connection.lostReason);
  } finally {
    stopListening();
  }
  return subjects.flatMap((subject) => [subject, withoutDomain(subject)].find((each) => denied.has(each)) ?? []);
}
