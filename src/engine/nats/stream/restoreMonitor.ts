import { ContextError } from '../../errors';
import type { ServerConnection } from '../connection/serverConnection';
import { parseSubject, appendSubjectTokens } from '../connection/subject';

/** Reports the streams for which a restore chunk has been seen since monitoring started. */
interface RestoreMonitor {
  isInProgress(stream: string): boolean;
  /**
   * Checks that the subscriptions to restore chunks were permitted.
   *
   * @throws BackupError `permissionDenied` if the user may not subscribe, in which case `isInProgress` is meaningless.
   */
  assertSubscribed(): void;
  stop(): void;
}

/**
 * Monitors restores of the given streams. Any client that restores a stream publishes its chunks to subjects that other
 * clients of the account can also subscribe to.
 */
export function listenForRestores(connection: ServerConnection, streams: readonly string[]): RestoreMonitor {
  const activeStreams = new Set<string>();
  let permissionError: Error | undefined;
  const unsubscribers = streams.map((stream) => {
    const subject = appendSubjectTokens(parseSubject('$JS.SNAPSHOT.RESTORE'), stream);
    const unsubscribe = connection.subscribeToChildSubjects(subject, (error) => {
      if (error !== null) permissionError = error;
      else activeStreams.add(stream);
      // Unsubscribe immediately: one chunk is enough, and chunks are large.
      unsubscribe();
    });
    return unsubscribe;
  });
  const removeErrorListener = connection.onPermissionError((error) => (permissionError = error));
  return {
    isInProgress: (stream) => activeStreams.has(stream),
    assertSubscribed: () => {
      if (permissionError === undefined) return;
      const text =
        'cannot detect whether a restore is in progress. ' +
        'Ask for permission to subscribe to $JS.SNAPSHOT.RESTORE.>';
      throw new ContextError('permissionDenied', connection.settings.context, `${text}.`, { cause: permissionError });
    },
    stop: () => {
      removeErrorListener();
      for (const unsubscribe of unsubscribers) unsubscribe();
    },
  };
}
