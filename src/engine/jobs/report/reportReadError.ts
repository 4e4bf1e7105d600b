import { isDamageCode } from '../../catalog/verificationLog';
import { toPlainError } from '../../errors';
import { reportError, type RunReport } from './report';

/** Builds the report for an error of a command that reads a backup, which is `damaged` if the backup is the cause. */
export function reportReadError(error: unknown): RunReport {
  const report = reportError(error);
  const { code } = toPlainError(error);
  return isDamageCode(code) || code === 'objectDamaged' ? { ...report, status: 'damaged' } : report;
}
