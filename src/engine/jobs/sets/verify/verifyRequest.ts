import type { VerificationLog } from '../../../catalog/logs/verificationLog';

export interface VerifyRequest {
  /** Absolute path of a set, a stream's folder, an account backup from the NATS CLI, or a standalone archive. */
  source: string;
  /** Maximum number of archives read concurrently, at least 1. */
  parallel: number;
  /**
   * Log that records the verification outcome of a set. Pass a log to keep results in memory if a read-only location
   * cannot store them.
   */
  verifications?: VerificationLog;
}
