import { setTimeout as delay } from 'node:timers/promises';
import { toBackupError, type ErrorCode } from '../../errors';
import { serverCodes } from '../../nats/api/apiRequest';
import type { RunEvent } from '../../progress';
import type { RestoreRequest } from '../restore/restorePlan';

/** Time for a server to start again, also one that has much to recover. */
const awayForMs = 60_000;
const pauseMs = 500;

/** What a server that is away, or has just started, is the cause of. */
const passing = new Set<ErrorCode>([
  'connectionRefused',
  'connectionLost',
  'timeout',
  'stalled',
  'jetStreamNotEnabled',
]);

/**
 * Does something that must not be left undone because the server is away for a while.
 *
 * @param what it is, as a sentence that "as soon as the server answers" ends
 * @throws BackupError of the last attempt
 */
export async function untilAnswered<T>(
  { serverAwayMs = awayForMs }: Pick<RestoreRequest, 'serverAwayMs'>,
  what: string,
  emit: (event: RunEvent<never>) => void,
  work: () => Promise<T>,
): Promise<T> {
  let since: number | undefined;
  for (;;) {
    try {
      return await work();
    } catch (thrown) {
      const error = toBackupError(thrown);
      const now = performance.now();
      const isTransient = passing.has(error.code) || error.serverCode === serverCodes.noMetaLeader;
      if (!isTransient || now - (since ?? now) > serverAwayMs) throw error;
      if (since === undefined) {
        emit({ kind: 'message', level: 'warning', text: `${what} as soon as the server answers. ${error.message}` });
      }
      since ??= now;
      await delay(pauseMs);
    }
  }
}
