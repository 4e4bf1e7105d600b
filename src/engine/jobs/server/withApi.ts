import { toBackupError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { Emit } from '../../progress';
import { retry } from '../../util/async/retry';
import { assertSameServer, type KnownServer } from './knownServer';
import { isOutage, outageTimeoutsMs } from './outages';
import { ServerWatch } from './serverWatch';

/** The server that an operation works on. */
export interface ServerTarget {
  settings: ConnectionSettings;
  /** Time to wait for an unreachable server to return, in milliseconds. Intended for tests. */
  serverAwayMs?: number;
  /** The server that the operation was planned for. The connection of every step is checked against it. */
  server?: KnownServer;
}

/**
 * Runs `work` on a connection of its own.
 *
 * @throws BackupError `changedMeanwhile`, without running `work`, if the connection does not reach the planned server.
 */
export async function withApi<T>(
  target: ServerTarget,
  signal: AbortSignal,
  work: (api: JetStreamApi) => Promise<T>,
): Promise<T> {
  const watch = await ServerWatch.connect(target, signal, { changes: true });
  try {
    const api = await JetStreamApi.open(watch.connection);
    if (target.server !== undefined) await assertSameServer({ server: target.server }, api);
    return await work(api);
  } finally {
    await watch.close();
  }
}

const retryDelayMs = 500;

/** Runs a step of a swap. A plain restore that has started repeats it after a short outage, as it repeats its open uploads. */
export function continueAfterOutage<T>(target: ServerTarget, emit: Emit, work: () => Promise<T>): Promise<T> {
  const { server, serverAwayMs = outageTimeoutsMs.nextStream } = target;
  if (!server?.evidence?.plainRestore?.hasStarted) return work();
  return retryWhileUnavailable({ serverAwayMs }, 'The restore will continue', emit, work);
}

/**
 * Runs an essential operation, and retries it while the server is temporarily unavailable.
 *
 * @param description Description of the operation, phrased so that "as soon as the server responds" completes the sentence.
 * @throws BackupError from the last attempt.
 */
export async function retryWhileUnavailable<T>(
  { serverAwayMs = outageTimeoutsMs.essentialStep }: Pick<ServerTarget, 'serverAwayMs'>,
  description: string,
  emit: Emit,
  work: () => Promise<T>,
): Promise<T> {
  let firstFailureAt: number | undefined;
  const shouldRetry = (thrown: unknown) => {
    const error = toBackupError(thrown);
    const now = performance.now();
    if (!isOutage(error) || now - (firstFailureAt ?? now) > serverAwayMs) return false;
    if (firstFailureAt === undefined) {
      emit({
        kind: 'message',
        level: 'warning',
        text: `${description} as soon as the server responds. ${error.message}`,
        isOutage: true,
      });
    }
    firstFailureAt ??= now;
    return true;
  };
  return await retry(work, { delayMs: retryDelayMs, shouldRetry }).catch((error: unknown) =>
    Promise.reject(toBackupError(error)),
  );
}
