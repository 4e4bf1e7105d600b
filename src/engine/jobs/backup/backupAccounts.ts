import { isCancelled, toPlainError, type PlainError } from '../../errors';
import type { RunEvent } from '../../progress';
import type { AccountBackup, BackupResult } from '../../results';
import { follow, type Told } from '../run/follow';
import { runEvents } from '../run/runEvents';
import { backup } from './backup';
import type { BackupRequest } from './backupRequest';

/**
 * Backs up one account after the other, each into a set of its own, as one run with one result. An account that cannot be
 * backed up does not stop the others: it stands in the result with its error. A cancel ends the whole run.
 */
export function backupAccounts(
  requests: readonly BackupRequest[],
  signal: AbortSignal,
): AsyncGenerator<RunEvent<BackupResult>, void> {
  return runEvents(async (emit) => {
    const begin = performance.now();
    const streams: BackupResult['streams'] = [];
    const accounts: AccountBackup[] = [];
    for (const request of requests) {
      const { context } = request.settings;
      try {
        const result = await follow(backup(request, signal), (event) => emit(ofAccount(context, event)));
        streams.push(...result.streams.map((stream) => ({ ...stream, context })));
        const { directory, resets, missingStreams } = result;
        accounts.push({
          context,
          ...(directory && { directory }),
          ...(resets && { resets }),
          ...(missingStreams && { missingStreams }),
        });
      } catch (thrown) {
        const error = ofContext(context, toPlainError(thrown));
        accounts.push({ context, error });
        if (!isCancelled(thrown)) emit({ kind: 'message', level: 'error', text: error.message });
      }
    }
    return { streams, accounts, seconds: (performance.now() - begin) / 1000 };
  });
}

/** Among several accounts an error says which one it is of. */
function ofContext(context: string, error: PlainError): PlainError {
  return error.message.includes(`"${context}"`) ? error : { ...error, message: `${context}: ${error.message}` };
}

/** The same, of one account among several. */
function ofAccount(context: string, event: Told): Told {
  if (event.kind === 'message') return { ...event, text: `${context}: ${event.text}` };
  const active = event.progress.active.map((stream) => `${stream} of ${context}`);
  return { ...event, progress: { ...event.progress, active } };
}
