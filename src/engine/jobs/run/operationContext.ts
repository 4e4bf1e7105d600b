import { toBackupError } from '../../errors';
import type { StreamListing } from '../../model';
import type { Emit, RunProgress } from '../../progress';
import type { Runtime } from '../../transfer/threads/workerPool';
import { neverAborted } from '../../util/async/abort';
import type { Semaphore } from '../../util/async/semaphore';

/**
 * Everything that an operation needs besides its request. Every operation has the form `(request, ctx) => Promise`. The
 * keys are a required member, so that no operation can write plaintext by omitting them.
 */
export interface OperationContext extends Runtime {
  /** Cancels the operation. A canceled operation normally returns a result that says what was done. */
  signal: AbortSignal;
  /** Receives log messages and progress. */
  emit: Emit;
  /** Present while the operation's stream is swapped together with others. */
  wave?: Wave;
}

/** The state that the concurrent swaps of a few small streams share. */
export interface Wave {
  /** The queue that takes the place of the server lock, which is held for the whole wave. */
  serverQueue: Semaphore;
  /**
   * The account's streams directly before the wave. In a cluster, another listing would wait 4 seconds for a stream that is
   * being uploaded, while the others are closed.
   */
  listing: StreamListing;
  /** The records of earlier uploads, so that no swap reads the records of all others while its stream is closed. */
  interruptedUploads: readonly { stream: string; folder: string }[];
}

/** Returns the context for work that must finish even after a cancellation, such as a rollback. */
export function withoutCancellation(ctx: OperationContext): OperationContext {
  return { ...ctx, signal: neverAborted };
}

/** Returns the context for a nested operation whose messages and progress would only confuse the user. */
export function withoutEvents(ctx: OperationContext): OperationContext {
  return { ...ctx, emit: () => undefined };
}

/** Returns the context for a nested operation whose messages the outer operation reports in its own words. */
export function withoutMessages(ctx: OperationContext): OperationContext {
  return { ...ctx, emit: (event) => void (event.kind === 'progress' && ctx.emit(event)) };
}

export function reportProgress({ emit }: Pick<OperationContext, 'emit'>, progress: RunProgress): void {
  emit({ kind: 'progress', progress });
}

/**
 * Runs an operation for a front end. Drops the events of work that the operation has abandoned, such as a write to a hung
 * disk, so that nothing is reported after the result.
 *
 * @throws BackupError for anything that the operation throws
 */
export async function runOperation<Result>(
  ctx: OperationContext,
  start: (ctx: OperationContext) => Promise<Result>,
): Promise<Result> {
  let hasEnded = false;
  const emit: Emit = (event) => {
    // A meter counts a canceled stream as finished. Work that continues, such as a rollback, is still reported.
    const isCanceledWork = ctx.signal.aborted && event.kind === 'progress' && event.progress.active.length === 0;
    if (!hasEnded && !isCanceledWork) ctx.emit(event);
  };
  try {
    return await start({ ...ctx, emit });
  } catch (error) {
    throw toBackupError(error);
  } finally {
    hasEnded = true;
  }
}
