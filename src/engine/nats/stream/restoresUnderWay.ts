import { BackupError } from '../../errors';
import type { ServerConnection } from '../connection/serverConnection';
import { parseSubject, subjectBelow } from '../connection/subject';

/** Reports the streams for which a restore chunk has been seen since monitoring started. */
export interface RestoresUnderWay {
  isUnderWay(stream: string): boolean;
  /** @throws BackupError `permissionDenied` if the user may not subscribe, in which case the results are meaningless */
  assertHeard(): void;
  stop(): void;
}

/**
 * Monitors restores of the given streams. Any client that restores a stream publishes its chunks to subjects that other
 * clients of the account can also subscribe to.
 */
export function listenForRestores(connection: ServerConnection, streams: readonly string[]): RestoresUnderWay {
  const heard = new Set<string>();
  let refusal: Error | undefined;
  const ends = streams.map((stream) => {
    const subject = subjectBelow(parseSubject('$JS.SNAPSHOT.RESTORE'), stream);
    const end = connection.subscribeBelow(subject, (error) => {
      if (error !== null) refusal = error;
      else heard.add(stream);
      // Unsubscribe immediately: one chunk is enough, and chunks are large.
      end();
    });
    return end;
  });
  const forgetRefusals = connection.onRefused((error) => (refusal = error));
  return {
    isUnderWay: (stream) => heard.has(stream),
    assertHeard: () => {
      if (refusal === undefined) return;
      const text =
        `Context "${connection.settings.context}": cannot detect whether a restore is in progress. ` +
        'Ask for permission to subscribe to $JS.SNAPSHOT.RESTORE.>';
      throw new BackupError('permissionDenied', `${text}.`, { cause: refusal });
    },
    stop: () => {
      forgetRefusals();
      for (const end of ends) end();
    },
  };
}
