import type { Diagnosis } from './diagnoseFailure';

/** Time in milliseconds for which a run repeats its requests to a service that is unavailable. */
const outageTimeoutMs = 30_000;

/** The last error of a request, and the service that it was sent to. */
interface FinalFailure {
  error: unknown;
  service: string;
}

/**
 * Decides how long one run waits for one bucket. The limit applies to all of the run's requests together, so that the
 * steps after a failure do not each wait again.
 */
export class RunPatience {
  private hasReachedService = false;
  /** Time of the first failure since the last success, on the `performance.now()` clock. */
  private failingSince: number | undefined;
  private silence: { failure: FinalFailure; time: number } | undefined;

  /** @param ended Aborted once the run is canceled or has ended. */
  constructor(private readonly ended: AbortSignal) {}

  recordSuccess(): void {
    this.hasReachedService = true;
    this.failingSince = this.silence = undefined;
  }

  /** Records a request that has failed because the proxy is silent. */
  recordSilentProxy(failure: FinalFailure): void {
    this.silence = { failure, time: performance.now() };
  }

  /** Returns a recent failure of that kind. The next requests fail with it, instead of each waiting for the proxy again. */
  findRecentSilence(): FinalFailure | undefined {
    return this.silence && performance.now() - this.silence.time < outageTimeoutMs ? this.silence.failure : undefined;
  }

  /**
   * Records a failed attempt, and returns whether to repeat it regardless of the number of attempts.
   *
   * @param firstFailureTime Time of the request's first failure, which limits its wait while other requests succeed.
   */
  shouldWait({ outage }: Diagnosis, firstFailureTime: number): boolean {
    this.hasReachedService ||= outage === 'reported';
    if (outage === undefined || !this.hasReachedService || this.ended.aborted) return false;
    const now = performance.now();
    this.failingSince ??= now;
    return now - Math.min(this.failingSince, firstFailureTime) < outageTimeoutMs;
  }
}
