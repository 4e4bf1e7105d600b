import type { VerificationLog } from '../../catalog/verificationLog';

export interface VerifyRequest {
  /** Absolute path of a set, a stream's folder, an account folder of the `nats` command line, or a lone archive. */
  source: string;
  /** Archives read at once, from 1. */
  parallel: number;
  workerFile: string;
  /** Receives the outcome for a set. Pass one to keep results that a read-only location cannot store. */
  verifications?: VerificationLog;
}
