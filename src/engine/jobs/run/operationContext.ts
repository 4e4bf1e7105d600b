import type { TemporaryValue } from '../../config/fields/temporaryValue';
import { toBackupError } from '../../errors';
import type { StreamListing } from '../../model';
import type { Emit, LogMessage, RunProgress } from '../../progress';
import type { Runtime } from '../../transfer/threads/workerPool';
import { neverAborted } from '../../util/async/abort';
import type { Semaphore } from '../../util/async/semaphore';
import type { PlaintextPolicy } from './plaintextPolicy';
import type { TransferSlot } from './transferSlot';
import { WaitMeter, type StreamWait } from './waitMeter';

/**
 * Everything that an operation needs besides its request. Every operation has the form `(request, ctx) => Promise`. The
 * keys are a required member, so that no operation can write plaintext by omitting them.
 */
export interface OperationContext extends Runtime {
  /** Cancels the operation. A canceled operation normally returns a result that says what was done. */
  signal: AbortSignal;
  /** Receives log messages and progress. */
  emit: Emit;
  /** Default: messages that are kept encrypted are never written unencrypted, and only the target location is checked. */
  plaintextPolicy?: PlaintextPolicy | undefined;
  /** The streams that `assertStaysEncrypted` has passed. Present within {@link runOperation}. */
  plaintextStreams?: Set<string>;
  /** Present while the operation's stream is swapped together with others. */
  wave?: Wave;
  /** Present while the operation's stream shares the network with those of other operations. */
  slot?: TransferSlot;
  /** Present within {@link runOperation}. */
  waits?: WaitMeter;
}

/** The state that concurrent swaps share. */
export interface Wave {
  /** The ID in the records of the swaps. */
  id: string;
  /** The queue that takes the place of the server lock, which is held for the whole wave. */
  serverQueue: Semaphore;
  /** The fences of the swaps. One of them can hold the HA asset that another swap needs. */
  fences: Set<{ shrink(): Promise<boolean> }>;
  /**
   * The account's streams directly before the wave. In a cluster, another listing would wait 4 seconds for a stream that is
   * being uploaded, while the others are closed.
   */
  listing: StreamListing;
  /** The records of earlier uploads, so that no swap reads the records of all others while its stream is closed. */
  interruptedUploads: readonly { stream: string; folder: string; limits?: readonly TemporaryValue[] }[];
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

/** Returns the context for work that meets one outage many times. Logs only its first warning and its first error. */
export function withoutRepeatedOutages(ctx: OperationContext): OperationContext {
  const logged = new Set<LogMessage['level']>();
  const emit: Emit = (event) => {
    if (event.kind === 'message' && event.isOutage === true) {
      if (logged.has(event.level)) return;
      logged.add(event.level);
    }
    ctx.emit(event);
  };
  return { ...ctx, emit };
}

export function reportProgress({ emit }: Pick<OperationContext, 'emit'>, progress: RunProgress): void {
  emit({ kind: 'progress', progress });
}

/** Shows a wait for the server as the operation's progress until `work` has ended. */
export function reportWait<T>({ waits }: OperationContext, wait: StreamWait, work: Promise<T>): Promise<T> {
  return waits?.track(wait, work) ?? work;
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
    if (hasEnded || isCanceledWork) return;
    if (event.kind === 'progress') waits.recordProgress(event.progress);
    ctx.emit(event);
  };
  const waits = new WaitMeter(emit);
  try {
    return await start({ ...ctx, emit, waits, plaintextStreams: new Set() });
  } catch (error) {
    throw toBackupError(error);
  } finally {
    hasEnded = true;
  }
}
