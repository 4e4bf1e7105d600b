import type { JsonObject } from '../../model';
import { parseReplyInSlices } from '../../util/json/jsonInSlices';
import { stringifyJson } from '../../util/json/losslessJson';
import { toNatsError } from '../connection/requestErrors';
import type { ReceivedMessage, ServerConnection } from '../connection/serverConnection';
import { isApiReply } from '../connection/serverRequest';
import { parseSubject } from '../connection/subject';
import { objectOf } from './replies';

/** Maximum time to collect replies. A timeout is needed because the number of servers is unknown. */
const replyTimeoutMs = 5000;
/** Time to wait for further replies after all known online servers have replied. */
const lateReplyGraceMs = 250;

/** Yields the servers' replies to one request. Ends shortly after `isComplete` returns true, or after 5 seconds. */
export async function* collectReplies(
  connection: ServerConnection,
  subject: string,
  body: JsonObject,
  isComplete: () => boolean,
): AsyncGenerator<JsonObject, void> {
  const operation = 'Querying the JetStream state of the servers';
  const queuedMessages: ReceivedMessage[] = [];
  let wake: () => void = () => undefined;
  let failure: unknown;
  const fail = (error: unknown) => {
    failure ??= error;
    wake();
  };
  const inbox = connection.newInbox();
  const unsubscribe = connection.subscribe(inbox, (error, message) => {
    if (error !== null) return fail(error);
    queuedMessages.push(message);
    wake();
  });
  const removeRejectionListener = connection.onPermissionError(fail);
  void connection.closed.then((reason) => fail(reason ?? connection.lostReason));
  const deadline = performance.now() + replyTimeoutMs;
  try {
    connection.publish(parseSubject(subject), stringifyJson(body), inbox);
    for (;;) {
      const message = queuedMessages.shift();
      if (message !== undefined) {
        // No responders, so this is not the system account.
        if (message.status?.code === 503) return;
        if (isApiReply(message.data)) yield objectOf(await parseReplyInSlices(Buffer.from(message.data)));
        continue;
      }
      if (failure !== undefined) throw toNatsError(failure, operation, connection.lostReason);
      const remainingMs = Math.min(deadline - performance.now(), isComplete() ? lateReplyGraceMs : replyTimeoutMs);
      const hasTimedOut = remainingMs <= 0 || !(await waitForWake(remainingMs, (resolve) => (wake = resolve)));
      if (hasTimedOut && queuedMessages.length === 0) return;
    }
  } finally {
    removeRejectionListener();
    if (connection.lostReason === undefined) unsubscribe();
  }
}

async function waitForWake(milliseconds: number, onWake: (wake: () => void) => void): Promise<boolean> {
  return await new Promise((resolve) => {
    const timer = setTimeout(() => resolve(false), milliseconds);
    onWake(() => {
      clearTimeout(timer);
      resolve(true);
    });
  });
}
