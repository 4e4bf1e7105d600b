import type { VerificationLog } from '../../catalog/verificationLog';

export interface VerifyRequest {
  /** Absolute path of a set, a stream's folder, an account backup from the NATS CLI, or a standalone archive. */
  source: string;
  /** Maximum number of archives read concurrently, at least 1. */
  parallel: number;
  workerFile: string;
  /** Receives the outcome for a set. Pass one to keep results that a read-only location cannot store. */
  verifications?: VerificationLog;
}
