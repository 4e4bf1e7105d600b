import { toBackupError } from '../../errors';
import type { Emit, RunProgress } from '../../progress';
import type { Runtime } from '../../transfer/threads/workerPool';
import { neverAborted } from '../../util/async/abort';

/**
 * Everything that an operation needs besides its request. Every operation has the form `(request, ctx) => Promise`. The
 * keys are a required member, so that no operation can write plaintext by omitting them.
 */
export interface OperationContext extends Runtime {
  /** Cancels the operation. A canceled operation normally returns a result that says what was done. */
  signal: AbortSignal;
  /** Receives log messages and progress. */
  emit: Emit;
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
  try {
    return await start({ ...ctx, emit: (event) => void (hasEnded || ctx.emit(event)) });
  } catch (error) {
    throw toBackupError(error);
  } finally {
    hasEnded = true;
  }
}
