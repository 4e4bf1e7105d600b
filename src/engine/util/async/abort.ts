import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { BackupError } from '../../errors';

/** The signal for work that must finish even after a cancellation, such as a rollback. */
export const neverAborted: AbortSignal = new AbortController().signal;
setMaxListeners(0, neverAborted);

/**
 * Throws if the signal is aborted. `operation` names the canceled operation in the error message.
 *
 * @throws BackupError `cancelled`
 */
export function throwIfAborted(signal: AbortSignal | undefined, operation: string): void {
  if (signal?.aborted) throw new BackupError('cancelled', `${operation} was canceled.`);
}

/**
 * Calls `listener` once when the signal is aborted, or immediately if it already is. Returns a function that removes
 * the listener.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal === undefined) return () => undefined;
  if (signal.aborted) {
    listener();
    return () => undefined;
  }
  // Disable the listener leak warning: the signal of a run has one listener per stream in progress.
  setMaxListeners(0, signal);
  signal.addEventListener('abort', listener, { once: true });
  return () => signal.removeEventListener('abort', listener);
}

/**
 * Settles like `work`, or rejects immediately on abort. The work itself is not stopped.
 *
 * @throws BackupError `cancelled`
 */
export async function raceWithAbort<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
  operation: string,
): Promise<T> {
  let stopListening: () => void = () => undefined;
  const aborted = new Promise<never>((_, reject) => {
    stopListening = onAbort(signal, () => reject(new BackupError('cancelled', `${operation} was canceled.`)));
  });
  try {
    return await Promise.race([work, aborted]);
  } finally {
    stopListening();
  }
}

/** Interval of the probe that detects a hung resource after an abort. A canceled run on a hung disk ends within 2 s. */
const probeIntervalMs = 1000;
/** The probe's timeout is counted in steps, so that a stall of this process costs one step and is not taken for a hang. */
const probeStepMs = 100;
const maxProbeSteps = 6;

/**
 * Settles like `work`, unless the work is stuck on a hung resource after an abort. In that case the work is abandoned
 * and `fallback` provides the result. Work that is merely slow is awaited, because its own result is the accurate one.
 *
 * @param probe Liveness probe that settles quickly unless the resource hangs.
 */
export async function abandonIfHungAfterAbort<T>(
  work: Promise<T>,
  signal: AbortSignal,
  probe: () => Promise<unknown>,
  fallback: () => T,
): Promise<T> {
  let isFinished = false;
  let stopListening: () => void = () => undefined;
  const hangDetected = new Promise<'hangs'>((resolve) => {
    stopListening = onAbort(signal, () => {
      void (async () => {
        do await delay(probeIntervalMs, undefined, { ref: false });
        while (!isFinished && (await isResponding(probe())));
        resolve('hangs');
      })();
    });
  });
  try {
    const outcome = await Promise.race([work.then((result) => ({ result })), hangDetected]);
    return outcome === 'hangs' ? fallback() : outcome.result;
  } finally {
    isFinished = true;
    stopListening();
  }
}

async function isResponding(probe: Promise<unknown>): Promise<boolean> {
  for (let step = 0; step < maxProbeSteps; step += 1) if (await settledWithin(probe, probeStepMs)) return true;
  return false;
}

/**
 * Settles like `work`, or rejects with the error that `timeout` creates if `work` is still pending after
 * `milliseconds`. The work itself is not stopped.
 */
export async function withTimeout<T>(work: Promise<T>, milliseconds: number, timeout: () => Error): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timedOut = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(timeout()), milliseconds);
  });
  try {
    return await Promise.race([work, timedOut]);
  } finally {
    clearTimeout(timer);
  }
}

/** Waits up to `milliseconds` for `work` to resolve or reject, and returns whether it did. */
export async function settledWithin(work: Promise<unknown>, milliseconds: number): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<false>((resolve) => {
    timer = setTimeout(() => resolve(false), milliseconds);
  });
  const settled = work.then(
    () => true,
    () => true,
  );
  try {
    return await Promise.race([settled, timeout]);
  } finally {
    clearTimeout(timer);
  }
}

/** Waits for work that never throws. After an abort, waits at most `graceMs` milliseconds. */
export async function waitUnlessAborted(work: Promise<void>, signal: AbortSignal, graceMs: number): Promise<void> {
  await raceWithAbort(work, signal, 'The work').catch(() => settledWithin(work, graceMs));
}
